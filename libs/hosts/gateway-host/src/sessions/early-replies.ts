/**
 * The replies of one client that wait for an earlier reply, by position. In a cluster most replies of a pipeline do, so
 * they are copied into one buffer and allocate nothing.
 */
import { BOUNDS, BufferPool, copyBytes } from '#libs/foundation/kernel';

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

/** A client keeps a buffer and a ring of these sizes once it has needed them. Larger ones are released when empty. */
const KEPT_BYTES = 1_024;
const KEPT_POSITIONS = 64;
/** Replies are moved together only up to this length, because the output treats a long range as one long reply. */
const MAX_JOINED_BYTES = 256;
const NO_BYTES = new Uint8Array(0);
const NO_RANGES = new Int32Array(0);

export class EarlyReplies {
  count = 0;
  bytes = 0;
  /** The end (plus one, so that 0 means none) and the start of each reply in `buffer`. Positions index it as a ring. */
  private ranges = NO_RANGES;
  private buffer: Uint8Array = NO_BYTES;
  private used = 0;
  /** The late commands, and the replies that the buffer cannot hold. */
  private others: Map<number, Uint8Array | LateCommand> | undefined;

  constructor(private readonly pool: BufferPool) {}

  /** `head` is the position of the first unanswered command. A large reply is not copied. */
  add(head: number, position: number, source: Uint8Array, offset: number, length: number): void {
    const { used } = this;
    if (used + length > BufferPool.MAX_BYTES) {
      const end = offset + length;
      return this.addOther(
        position,
        length > BOUNDS.largeBytes ? source.subarray(offset, end) : source.slice(offset, end),
      );
    }
    if (used + length > this.buffer.length) this.growBuffer(used + length);
    const distance = (position - head) >>> 0;
    if (2 * distance >= this.ranges.length) this.growRanges(head, distance);
    copyBytes(source, offset, this.buffer, used, length);
    const at = (position << 1) & (this.ranges.length - 1);
    this.used = used + length;
    this.ranges[at] = this.used + 1;
    this.ranges[at + 1] = used;
    this.count++;
    this.bytes += length;
  }

  addOther(position: number, reply: Uint8Array | LateCommand): void {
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

  private moveOtherTo(output: ReplyOutput, position: number): boolean {
    const found = this.others?.get(position);
    if (found === undefined) return false;
    this.others?.delete(position);
    this.count--;
    this.bytes -= found.length;
    const reply = 'execute' in found ? found.execute() : found;
    output.append(reply, 0, reply.length);
    return true;
  }

  private rewind(): void {
    this.used = 0;
    if (this.ranges.length > 2 * KEPT_POSITIONS) this.ranges = NO_RANGES;
    if (this.buffer.length <= KEPT_BYTES) return;
    this.pool.giveBack(this.buffer);
    this.buffer = NO_BYTES;
  }

  private growBuffer(needed: number): void {
    const { buffer, pool } = this;
    const grown = needed <= KEPT_BYTES ? new Uint8Array(KEPT_BYTES) : pool.take(needed);
    copyBytes(buffer, 0, grown, 0, this.used);
    if (buffer.length > KEPT_BYTES) pool.giveBack(buffer);
    this.buffer = grown;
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
