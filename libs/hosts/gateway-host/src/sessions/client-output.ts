/** The bytes on their way to one client. Those of a turn are collected in a pooled buffer, and written together. */
import { BOUNDS, BufferPool, copyBytes, copyWords, viewFor } from '#libs/foundation/kernel';
import type { ClientSocket } from '#libs/foundation/ports';

/** From this length on, a reply that must wait in the socket gets a buffer of its own size instead of a larger one. */
const OWN_BUFFER_BYTES = 64 * 1024;
/** The first buffer fits the replies to a usual pipeline. */
const FIRST_BUFFER_BYTES = 16 * 1024;
/** While the socket keeps up, this many collected bytes are written at once, when they are still in the processor's cache. */
const EARLY_WRITE_BYTES = 128 * 1024;

export class ClientOutput {
  /** The bytes that have been collected and not written yet. */
  length = 0;
  /** The total bytes written to the socket, up to the last {@link flush}. */
  writtenBytes = 0;
  /** True while all unsent replies belong to one chunk of input, and none is overdue. See partial-outputs.ts. */
  mayWait = false;
  private buffer: Uint8Array | undefined = undefined;
  private view: DataView | undefined = undefined;
  private peak = 0;
  /** The bytes written since the last {@link flush}. */
  private sentBytes = 0;
  /** The length of the last reply that was written from its own buffer, and {@link writtenBytes} after it. */
  private lastLongBytes = 0;
  private lastLongEnd = 0;

  constructor(
    private readonly socket: ClientSocket,
    private readonly pool: BufferPool,
  ) {}

  get capacityBytes(): number {
    return this.buffer?.length ?? 0;
  }

  get peakBytes(): number {
    return Math.max(this.peak, this.length);
  }

  /** The total bytes that the operating system has accepted. */
  get takenBytes(): number {
    return this.writtenBytes + this.sentBytes - this.socket.queuedBytes;
  }

  /** An estimate of the sent part of the reply that the socket is sending. A long reply stays in memory until all of it is sent. */
  get pinnedBytes(): number {
    const { lastLongBytes, socket } = this;
    if (lastLongBytes === 0 || this.takenBytes >= this.lastLongEnd) return 0;
    return Math.ceil(socket.queuedBytes / lastLongBytes) * lastLongBytes - socket.queuedBytes;
  }

  append(source: Uint8Array, offset: number, length: number): void {
    const { buffer } = this;
    if (buffer === undefined || this.length + length > buffer.length) return this.appendBeyond(source, offset, length);
    copyWords(source, offset, buffer, this.view as DataView, this.length, length);
    this.length += length;
  }

  /** Writes the collected bytes to the socket. Returns the number of bytes written since the last flush. */
  flush(): number {
    const bytes = this.sentBytes + this.send();
    this.sentBytes = 0;
    this.writtenBytes += bytes;
    return bytes;
  }

  /** Drops the collected bytes. */
  clear(): void {
    if (this.buffer !== undefined) this.pool.giveBack(this.buffer);
    this.buffer = this.view = undefined;
    this.length = 0;
  }

  /** Appends bytes that do not fit the current buffer. */
  private appendBeyond(source: Uint8Array, from: number, total: number): void {
    if (total > BOUNDS.largeBytes) return this.sendLong(source.subarray(from, from + total));
    const taken = this.writeEarly(source, from, total);
    if (taken === total) return;
    const offset = from + taken;
    const length = total - taken;
    const needed = this.length + length;
    if (length >= OWN_BUFFER_BYTES && (needed > BufferPool.MAX_BYTES || this.socket.queuedBytes > 0)) {
      return this.sendLong(source.slice(offset, offset + length));
    }
    copyBytes(source, offset, this.grow(needed), this.length, length);
    this.length = needed;
  }

  /** Writes before the end of the turn if much has been collected or the range is long. Returns how much of the range has been sent. */
  private writeEarly(source: Uint8Array, offset: number, length: number): number {
    const { socket } = this;
    const isLong = length >= OWN_BUFFER_BYTES;
    if (socket.tryWrite === undefined || (!isLong && this.length + length <= EARLY_WRITE_BYTES)) return 0;
    if (socket.queuedBytes > 0) return 0;
    this.sentBytes += this.send();
    const taken = isLong ? socket.tryWrite(source, offset, length) : 0;
    this.sentBytes += taken;
    return taken;
  }

  private send(): number {
    const { buffer, length } = this;
    if (buffer === undefined) return 0;
    if (length > this.peak) this.peak = length;
    const isTaken = length === 0 || this.socket.write(buffer, length);
    if (isTaken) this.pool.giveBack(buffer);
    this.buffer = this.view = undefined;
    this.length = 0;
    return length;
  }

  /** Writes the collected bytes, then a long reply without copying it. Nothing may reuse the reply's buffer. */
  private sendLong(reply: Uint8Array): void {
    this.sentBytes += this.send() + reply.length;
    this.lastLongBytes = reply.length;
    this.lastLongEnd = this.writtenBytes + this.sentBytes;
    this.socket.write(reply);
  }

  private grow(needed: number): Uint8Array {
    const { buffer, pool } = this;
    const grown = pool.take(Math.max(needed, FIRST_BUFFER_BYTES, 2 * (buffer?.length ?? 0)));
    if (buffer !== undefined) {
      copyBytes(buffer, 0, grown, 0, this.length);
      pool.giveBack(buffer);
    }
    this.buffer = grown;
    this.view = viewFor(grown);
    return grown;
  }
}
