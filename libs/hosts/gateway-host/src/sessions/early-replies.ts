/**
 * The replies of one client that wait for an earlier reply, by position. In a cluster most replies of a pipeline do, so
 * they are copied into one buffer and allocate nothing.
 */
import { BOUNDS, BufferPool, copyBytes, copyWords, NO_BYTES, viewFor } from '#libs/foundation/kernel';

/** A command that must not execute until all earlier commands of its client have been answered. */
export interface LateCommand {
  /** The bytes that the command retains. They count towards the client's output limit. */
  readonly length: number;
  /** Executes the command and returns its reply. */
  execute(): Uint8Array;
}

export interface ReplyOutput {
  append(buffer: Uint8Array, offset: number, length: number): void;
}

/** A reply of this length gets a pooled buffer of its own, because a shared one would be copied each time that it grows. */
const OWN_BUFFER_BYTES = 8 * 1024;
/** The shared buffer begins at the size that the client's last one needed, up to this. */
const MAX_FIRST_BYTES = 32 * 1024;
/** A client keeps a ring of this size once it has needed it. A larger one is released when empty. */
const KEPT_POSITIONS = 64;
/** Replies are moved together only up to this length, because the output treats a long range as one long reply. */
const MAX_JOINED_BYTES = 256;
const NO_VIEW: DataView = new DataView(NO_BYTES.buffer);
const NO_RANGES = new Int32Array(0);

interface PooledReply {
  readonly pooled: Uint8Array;
  readonly length: number;
}

type OtherReply = Uint8Array | PooledReply | LateCommand;

export class EarlyReplies {
  count = 0;
  bytes = 0;
  /** The end (plus one, so that 0 means none) and the start of each reply in `buffer`. Positions index it as a ring. */
  private ranges = NO_RANGES;
  private buffer: Uint8Array = NO_BYTES;
  private view = NO_VIEW;
  private used = 0;
  private firstBytes = 0;
  /** The late commands, and the replies that the buffer cannot hold. */
  private others: Map<number, OtherReply> | undefined;

  constructor(private readonly pool: BufferPool) {}

  /** `head` is the position of the first unanswered command. A large reply is not copied. */
  add(head: number, position: number, source: Uint8Array, offset: number, length: number): void {
    const { used } = this;
    if (length >= OWN_BUFFER_BYTES || used + length > BufferPool.MAX_BYTES)
      return this.addOther(position, this.copyOf(source, offset, length));
    if (used + length > this.buffer.length) this.growBuffer(used + length);
    const distance = (position - head) >>> 0;
    if (2 * distance >= this.ranges.length) this.growRanges(head, distance);
    copyWords(source, offset, this.buffer, this.view, used, length);
    const at = (position << 1) & (this.ranges.length - 1);
    this.used = used + length;
    this.ranges[at] = this.used + 1;
    this.ranges[at + 1] = used;
    this.count++;
    this.bytes += length;
  }

  addOther(position: number, reply: OtherReply): void {
    (this.others ??= new Map()).set(position, reply);
    this.count++;
    this.bytes += reply.length;
  }

  /**
   * Moves the reply at the client's head position to the output, with those that follow it both in order and in the buffer.
   * Returns their number, which is 0 if the first has not arrived.
   */
  moveTo(output: ReplyOutput, position: number): number {
    const { ranges } = this;
    const mask = ranges.length - 1;
    let at = (position << 1) & mask;
    if (ranges.length === 0 || ranges[at] === 0) return this.moveOtherTo(output, position) ? 1 : 0;
    const start = ranges[at + 1];
    let end = start;
    let count = 0;
    for (
      ;
      ranges[at] !== 0 && ranges[at + 1] === end && (count === 0 || ranges[at] - start <= MAX_JOINED_BYTES);
      at = (at + 2) & mask, count++
    ) {
      end = ranges[at] - 1;
      ranges[at] = 0;
    }
    this.count -= count;
    this.bytes -= end - start;
    output.append(this.buffer, start, end - start);
    if (this.count === (this.others?.size ?? 0)) this.rewind();
    return count;
  }

  /** Drops the replies, and executes the late commands. */
  clear(): void {
    const others = [...(this.others?.values() ?? [])];
    this.others = undefined;
    this.ranges = NO_RANGES;
    this.count = this.bytes = 0;
    this.rewind();
    for (const each of others) if ('execute' in each) each.execute();
  }

  private copyOf(source: Uint8Array, offset: number, length: number): OtherReply {
    if (length > BOUNDS.largeBytes) return source.subarray(offset, offset + length);
    if (length < OWN_BUFFER_BYTES || length > BufferPool.MAX_BYTES) return source.slice(offset, offset + length);
    const pooled = this.pool.take(length);
    copyBytes(source, offset, pooled, 0, length);
    return { pooled, length };
  }

  private moveOtherTo(output: ReplyOutput, position: number): boolean {
    const found = this.others?.get(position);
    if (found === undefined) return false;
    this.others?.delete(position);
    this.count--;
    this.bytes -= found.length;
    if ('pooled' in found) {
      output.append(found.pooled, 0, found.length);
      this.pool.giveBack(found.pooled);
    } else {
      const reply = 'execute' in found ? found.execute() : found;
      output.append(reply, 0, reply.length);
    }
    return true;
  }

  private rewind(): void {
    this.firstBytes = Math.min(this.used, MAX_FIRST_BYTES);
    this.used = 0;
    if (this.ranges.length > 2 * KEPT_POSITIONS) this.ranges = NO_RANGES;
    this.pool.giveBack(this.buffer);
    this.buffer = NO_BYTES;
    this.view = NO_VIEW;
  }

  private growBuffer(needed: number): void {
    const { buffer, pool } = this;
    const grown = pool.take(Math.max(needed, this.firstBytes));
    copyBytes(buffer, 0, grown, 0, this.used);
    pool.giveBack(buffer);
    this.buffer = grown;
    this.view = viewFor(grown);
  }

  private growRanges(head: number, distance: number): void {
    const old = this.ranges;
    const ranges = new Int32Array(2 * Math.max(KEPT_POSITIONS, 2 ** (32 - Math.clz32(distance))));
    for (let i = 0; 2 * i < old.length; i++) {
      const from = ((head + i) << 1) & (old.length - 1);
      const to = ((head + i) << 1) & (ranges.length - 1);
      ranges[to] = old[from];
      ranges[to + 1] = old[from + 1];
    }
    this.ranges = ranges;
  }
}
