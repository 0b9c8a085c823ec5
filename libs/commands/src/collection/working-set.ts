/** Members and scores that a command collects outside the store, to combine or sort them. */
import { ByteWriter, equalBytes, compareBytes } from '#libs/foundation/kernel';
import type { ReplyWriter } from '#libs/protocol/resp';
import type { Keyspace } from '../context/storage-context.js';

const MAX_ELEMENTS = 4 * 1024 * 1024;
const MAX_BYTES = 256 * 1024 * 1024;

export const WORKING_SET_ERROR = `ERR the command would hold more than ${MAX_ELEMENTS} elements or ${MAX_BYTES} bytes`;
export const WORKING_SET_DIFFERENCE = `It is refused if it needs more than ${MAX_ELEMENTS} elements or 256 MiB.`;

/** A list of byte strings with a score each, numbered in the order in which they were added. */
export class WorkingSet {
  readonly scores: number[] = [];
  /** Set when an addition was refused. The command must then reply with {@link WORKING_SET_ERROR}. */
  isOverLimit = false;
  private readonly bytes = new ByteWriter();
  private readonly offsets: number[] = [0];
  /** For {@link intern}: the last member with each hash, and for each member the previous one with its hash. */
  private readonly lastOfHash = new Map<number, number>();
  private readonly previousOfHash: number[] = [];

  /** An unpredictable seed keeps a client from choosing members that collide. */
  constructor(private readonly hashSeed = 0) {}

  get count(): number {
    return this.scores.length;
  }

  get buffer(): Uint8Array {
    return this.bytes.buffer;
  }

  offsetOf(index: number): number {
    return this.offsets[index];
  }

  lengthOf(index: number): number {
    return this.offsets[index + 1] - this.offsets[index];
  }

  /** Appends a member. Returns false if the limit is reached. */
  add(buffer: Uint8Array, offset: number, length: number, score = 0): boolean {
    this.isOverLimit ||= this.count === MAX_ELEMENTS || this.bytes.length + length > MAX_BYTES;
    if (this.isOverLimit) return false;
    this.bytes.bytes(buffer, offset, length);
    this.offsets.push(this.bytes.length);
    this.scores.push(score);
    return true;
  }

  /**
   * Returns a member's number, and adds it with the score NaN if it is new. Returns -1 if the limit is reached. Do not mix
   * it with {@link add}.
   */
  intern(buffer: Uint8Array, offset: number, length: number): number {
    let hash = this.hashSeed;
    for (let i = 0; i < length; i++) {
      hash = Math.imul(hash ^ buffer[offset + i], 0x5bd1e995);
      hash ^= hash >>> 15;
    }
    hash = (hash + length) >> 1;
    const last = this.lastOfHash.get(hash) ?? -1;
    for (let at = last; at >= 0; at = this.previousOfHash[at]) {
      if (this.lengthOf(at) === length && equalBytes(this.buffer, this.offsets[at], buffer, offset, length)) return at;
    }
    if (!this.add(buffer, offset, length, Number.NaN)) return -1;
    this.previousOfHash.push(last);
    this.lastOfHash.set(hash, this.count - 1);
    return this.count - 1;
  }

  compare(a: number, b: number): number {
    const { buffer, offsets } = this;
    return compareBytes(buffer, offsets[a], this.lengthOf(a), buffer, offsets[b], this.lengthOf(b));
  }

  /** Returns the members' numbers in the order of addition. */
  order(): Uint32Array {
    return new Uint32Array(this.count).map((_, index) => index);
  }

  /** Returns the members' numbers ordered by score, then by member. */
  orderByScore(): Uint32Array {
    const { scores } = this;
    return this.order().toSorted((a, b) =>
      scores[a] === scores[b] ? this.compare(a, b) : scores[a] < scores[b] ? -1 : 1,
    );
  }

  reply(reply: ReplyWriter, index: number): void {
    reply.bulk(this.buffer, this.offsets[index], this.lengthOf(index));
  }
}

/** Returns a seed for a working set that uses {@link WorkingSet.intern}. */
export function hashSeedOf(keyspace: Keyspace): number {
  return keyspace.randomBelow(2 ** 30);
}
