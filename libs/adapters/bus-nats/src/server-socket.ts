/**
 * Reads and writes an established connection to a NATS server without allocating memory per message.
 *
 * A plain socket is read into a {@link ReadBuffer} and written through its descriptor. That needs `_handle` and the
 * option `handle`, which Node does not document. If they are missing, and for TLS, the socket's stream is used, which
 * costs one more copy in each direction.
 */
import { writeSync, writevSync } from 'node:fs';
import { Socket, type SocketConstructorOpts } from 'node:net';
import { TLSSocket } from 'node:tls';
import { ReadBuffer, type UnitHandler } from './read-buffer.js';

/** The size of the pooled buffers in which bytes wait for the stream. */
const CHUNK_BYTES = 256 * 1024;
const MAX_SPARE_CHUNKS = 32;
/** Fewer bytes wait in a buffer of their own size, so that a short write does not hold a whole chunk. */
const MIN_POOLED_BYTES = CHUNK_BYTES / 4;

interface WithHandle {
  _handle?: { readonly fd?: number; readonly useUserBuffer?: unknown } | null;
}

export class ServerSocket {
  /** The socket that was passed to the constructor, or its replacement, which emits no data events. */
  readonly socket: Socket;
  /** -1 if all writes must go through the stream. */
  private readonly descriptor: number = -1;
  private readonly spareChunks: Buffer[] = [];

  /**
   * No message may be partly read from `connected`. Its listeners are removed if it is replaced, and otherwise only
   * those for data. `afterRead` follows the units of each read.
   */
  constructor(
    connected: Socket,
    onUnit: UnitHandler,
    private readonly afterRead: () => void,
  ) {
    const input = new ReadBuffer(onUnit);
    const donor = connected as unknown as WithHandle;
    const handle = connected instanceof TLSSocket || connected.writableLength > 0 ? undefined : donor._handle;
    if (typeof handle?.useUserBuffer !== 'function') {
      connected.removeAllListeners('data');
      this.socket = connected.on('data', (chunk: Buffer) => this.read(input, chunk));
      return;
    }
    connected.removeAllListeners();
    donor._handle = null;
    let given: Uint8Array | undefined;
    const onread = {
      // Node keeps its buffer unless it gets another.
      buffer: () => (input.space() === given ? undefined : (given = input.space())),
      callback: (length: number) => this.read(input, length),
    };
    this.socket = new Socket({ handle, onread } as unknown as SocketConstructorOpts);
    this.descriptor = handle.fd ?? -1;
  }

  /** Writes the pieces in order, and copies what the kernel does not take at once. The caller can reuse them. */
  write(pieces: readonly Uint8Array[], totalBytes: number): void {
    // A socket is marked as destroyed before its descriptor is closed, so a reused descriptor is never written to.
    if (this.socket.destroyed) return;
    const taken = this.descriptor < 0 || this.socket.writableLength > 0 ? 0 : this.writeNow(pieces);
    if (taken < totalBytes) this.writeToStream(pieces, taken, totalBytes - taken);
  }

  /** After a protocol error, the client library reconnects. */
  private read(input: ReadBuffer, received: number | Buffer): boolean {
    try {
      if (typeof received === 'number') input.onRead(received);
      else input.onChunk(received);
    } catch (error) {
      this.socket.destroy(error as Error);
    }
    this.afterRead();
    return true;
  }

  /** Returns 0 after any error. The stream then waits until the socket is writable, or reports the failure. */
  private writeNow(pieces: readonly Uint8Array[]): number {
    try {
      if (pieces.length > 1) return writevSync(this.descriptor, pieces);
      return writeSync(this.descriptor, pieces[0], 0, pieces[0].length);
    } catch {
      return 0;
    }
  }

  private writeToStream(pieces: readonly Uint8Array[], skippedBytes: number, bytes: number): void {
    let index = 0;
    let offset = skippedBytes;
    for (let left = bytes; left > 0; left -= CHUNK_BYTES) {
      const length = Math.min(left, CHUNK_BYTES);
      const chunk = this.takeChunk(length);
      for (let filled = 0; filled < length;) {
        while (offset >= pieces[index].length) offset -= pieces[index++].length;
        const piece = pieces[index].subarray(offset, offset + length - filled);
        chunk.set(piece, filled);
        filled += piece.length;
        offset += piece.length;
      }
      this.socket.write(chunk.subarray(0, length), () => this.giveBack(chunk));
    }
  }

  private takeChunk(length: number): Buffer {
    if (length < MIN_POOLED_BYTES) return Buffer.allocUnsafe(length);
    return this.spareChunks.pop() ?? Buffer.allocUnsafe(CHUNK_BYTES);
  }

  private giveBack(chunk: Buffer): void {
    if (chunk.length === CHUNK_BYTES && this.spareChunks.length < MAX_SPARE_CHUNKS) this.spareChunks.push(chunk);
  }
}
