import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { NO_BYTES } from '#libs/foundation/kernel';
import type { ClientSocket } from '#libs/foundation/ports';
import { descriptorOf, writeNow } from './descriptor-writes.js';
import type { ListenerTraffic } from './listener-options.js';

/** How long a client may take to read the remaining output after `end`. */
const END_FLUSH_MS = 60_000;
/** How long a client may take to close its side once everything was sent. */
const LINGER_MS = 1_000;
/**
 * A write up to this size is copied if it cannot complete at once. Otherwise the socket would retain the caller's whole
 * buffer for a few bytes, which no output limit counts.
 */
const MAX_COPIED_BYTES = 4_096;
/** The most that is handed to the stream at once. It reports progress only when a whole write has been sent. */
const PIECE_BYTES = 512 * 1024;

/** The state that all connections of a listener share. */
export interface ListenerState {
  /** The address of the connections that have no IP address. */
  unixPath?: string;
  readonly traffic: ListenerTraffic;
  /** Incremented at every idle sweep. It is a clock that costs nothing to read. */
  tick: number;
}

/**
 * One accepted connection.
 *
 * `write` returns true if nothing refers to the caller's buffer any more. While nothing is queued, a plain socket is written
 * through its descriptor, and only what the kernel does not take goes to the stream, which keeps it until the socket is
 * writable again. TLS completes its writes in a later turn, so small writes are copied and larger ones return false.
 */
export class TcpClientSocket implements ClientSocket {
  readonly remoteAddress: string;
  readonly localAddress: string;
  /** Whether input has arrived and nothing has been written since. */
  awaitingReply = false;
  lastTick: number;
  writtenBytes = 0;
  private readonly isTls: boolean;
  /** -1 if all writes must go through the stream. */
  private readonly descriptor: number;
  /** The bytes that wait until the stream has sent its current write. */
  private readonly backlog: Uint8Array[] = [];
  private backlogBytes = 0;
  private awaitingDrain = false;
  private ending = false;
  private endTimer: NodeJS.Timeout | undefined;

  constructor(
    private readonly socket: Socket,
    private readonly state: ListenerState,
    private readonly onDrain: () => void,
  ) {
    const path = socket.localAddress === undefined ? state.unixPath : undefined;
    this.remoteAddress = addressText(path ?? socket.remoteAddress, socket.remotePort);
    this.localAddress = addressText(path ?? socket.localAddress, socket.localPort);
    this.lastTick = state.tick;
    this.isTls = socket instanceof TLSSocket;
    this.descriptor = this.isTls ? -1 : descriptorOf(socket);
  }

  /** After `end` or `destroy`, and once the client is gone, bytes are dropped, because `onClose` is about to follow. */
  write(bytes: Uint8Array, length = bytes.length): boolean {
    if (this.ending || this.socket.destroyed || length === 0) return true;
    const taken = length <= PIECE_BYTES ? this.tryWrite(bytes, 0, length) : 0;
    if (taken === length) return true;
    this.count(length - taken);
    return this.writeToStream(bytes.subarray(taken, length));
  }

  tryWrite(bytes: Uint8Array, offset: number, length: number): number {
    const { descriptor } = this;
    // A socket is marked as destroyed before its descriptor is closed, so a reused descriptor is never written to.
    if (descriptor < 0 || this.awaitingDrain || this.ending || this.socket.destroyed) return 0;
    const taken = writeNow(descriptor, bytes, offset, length);
    if (taken > 0) this.count(taken);
    return taken;
  }

  private count(bytes: number): void {
    const { state } = this;
    this.awaitingReply = false;
    this.lastTick = state.tick;
    this.writtenBytes += bytes;
    state.traffic.bytesOut += bytes;
  }

  private writeToStream(bytes: Uint8Array): boolean {
    const { socket } = this;
    if (this.awaitingDrain || bytes.length > PIECE_BYTES) return this.enqueue(bytes);
    const isCopied = this.isTls && bytes.length <= MAX_COPIED_BYTES;
    socket.write(isCopied ? Buffer.from(bytes) : bytes);
    if (socket.writableLength === 0) return true;
    this.askForDrain();
    return isCopied;
  }

  private enqueue(bytes: Uint8Array): boolean {
    const isCopied = bytes.length <= MAX_COPIED_BYTES;
    this.backlog.push(isCopied ? Buffer.from(bytes) : bytes);
    this.backlogBytes += bytes.length;
    if (!this.awaitingDrain) this.sendBacklog();
    return isCopied || this.queuedBytes === 0;
  }

  /** Writes pieces of the backlog for as long as the operating system takes them at once. */
  private sendBacklog(): void {
    const { socket, backlog } = this;
    while (backlog.length > 0 && socket.writableLength === 0 && !socket.destroyed) {
      let freeBytes = PIECE_BYTES;
      let wholeCount = 0;
      socket.cork();
      while (freeBytes > 0 && wholeCount < backlog.length) {
        const piece = backlog[wholeCount].subarray(0, freeBytes);
        if (piece.length === backlog[wholeCount].length) wholeCount++;
        else backlog[wholeCount] = backlog[wholeCount].subarray(freeBytes);
        freeBytes -= piece.length;
        socket.write(piece);
      }
      backlog.splice(0, wholeCount);
      this.backlogBytes -= PIECE_BYTES - freeBytes;
      socket.uncork();
    }
    if (socket.writableLength > 0) this.askForDrain();
  }

  get queuedBytes(): number {
    return this.awaitingDrain || this.ending ? this.socket.writableLength + this.backlogBytes : 0;
  }

  pauseReading(): void {
    this.socket.pause();
  }

  resumeReading(): void {
    this.socket.resume();
  }

  /** Further input is read and dropped, because closing with unread input would reset the connection. */
  end(): void {
    if (this.ending || this.socket.destroyed) return;
    this.ending = true;
    for (const bytes of this.backlog.splice(0)) this.socket.write(bytes);
    this.backlogBytes = 0;
    this.socket.resume();
    this.destroyWithin(END_FLUSH_MS);
    this.socket.once('close', () => clearTimeout(this.endTimer));
    this.socket.end(() => {
      if (!this.socket.destroyed) this.destroyWithin(LINGER_MS);
    });
  }

  destroy(): void {
    this.ending = true;
    this.backlog.length = this.backlogBytes = 0;
    this.socket.destroy();
  }

  get isEnding(): boolean {
    return this.ending;
  }

  /**
   * The stream emits 'drain' only after its high-water mark was exceeded. An empty write after the queued bytes always
   * calls back, and costs nothing while there is no backpressure.
   */
  private askForDrain(): void {
    this.awaitingDrain = true;
    this.socket.write(NO_BYTES, this.onFlushed);
  }

  private readonly onFlushed = (error?: Error | null): void => {
    this.awaitingDrain = false;
    if (error || this.socket.destroyed) return;
    if (this.ending) return;
    this.sendBacklog();
    if (this.queuedBytes === 0) this.onDrain();
  };

  private destroyWithin(ms: number): void {
    clearTimeout(this.endTimer);
    this.endTimer = setTimeout(() => this.socket.destroy(), ms).unref();
  }
}

function addressText(address: string | undefined, port: number | undefined): string {
  const host = address === undefined ? 'unknown' : address.includes(':') ? `[${address}]` : address;
  return `${host}:${port ?? 0}`;
}
