/**
 * Numbers the parts of the shards' logs that hold linked records. A shard and an address in it need up to 45 bits, and a
 * link has only 39. A link therefore names a 4 MiB chunk of a shard's addresses, which gets its number on first use.
 */
import { assert, grown } from '#libs/foundation/kernel';
import { MAX_ADDRESS_BITS, PAGE_SHIFT, type RecordLog } from './record-log.js';
import { SHARD_WORDS } from './shard-state.js';

export const CHUNK_SHIFT = 22;
export const CHUNK_MASK = (1 << CHUNK_SHIFT) - 1;
/** Enough for one chunk in every shard, and for all the pages that fit the arena. */
const MAX_CHUNKS = 2 ** 17;
const ORDINAL_BITS = MAX_ADDRESS_BITS - CHUNK_SHIFT;
const ORDINAL_MASK = (1 << ORDINAL_BITS) - 1;
const FIRST_CAPACITY = 512;

export class LinkChunks {
  /** By chunk number: its shard, then its ordinal within the shard. Number 0 is not used, so no link is 0. */
  private places: Int32Array = new Int32Array(FIRST_CAPACITY);
  /** By ordinal and shard number: the chunk's number, or 0. */
  private readonly numbers: Int32Array[] = Array.from({ length: ORDINAL_MASK + 1 }, () => new Int32Array(0));
  private count = 1;
  private readonly free: number[] = [];

  constructor(private readonly log: RecordLog) {}

  /** Returns the number of the chunk that contains an address. */
  numberOf(shard: number, address: number): number {
    const numbers = this.numbers[address >>> CHUNK_SHIFT];
    const index = shard / SHARD_WORDS;
    return index < numbers.length && numbers[index] !== 0 ? numbers[index] : this.add(shard, address >>> CHUNK_SHIFT);
  }

  shardOf(chunk: number): number {
    return this.places[chunk] >>> ORDINAL_BITS;
  }

  /** Returns the chunk's first address in its shard. */
  startOf(chunk: number): number {
    return (this.places[chunk] & ORDINAL_MASK) << CHUNK_SHIFT;
  }

  private add(shard: number, ordinal: number): number {
    if (this.free.length === 0 && this.count === this.places.length) this.makeRoom();
    const chunk = this.free.pop() ?? this.count++;
    const index = shard / SHARD_WORDS;
    if (index >= this.numbers[ordinal].length) this.numbers[ordinal] = grown(this.numbers[ordinal], 2 * index + 1);
    this.numbers[ordinal][index] = chunk;
    this.places[chunk] = (shard << ORDINAL_BITS) | ordinal;
    return chunk;
  }

  /** Frees the chunks beyond the ends of their logs, to which no link leads, and adds numbers if those are few. */
  private makeRoom(): void {
    const { free, count } = this;
    for (let chunk = 1; chunk < count; chunk++) {
      const shard = this.shardOf(chunk);
      if (this.startOf(chunk) >>> PAGE_SHIFT < this.log.pageCount(shard)) continue;
      this.numbers[this.places[chunk] & ORDINAL_MASK][shard / SHARD_WORDS] = 0;
      free.push(chunk);
    }
    if (count < MAX_CHUNKS && 2 * free.length < count) this.places = grown(this.places, 2 * count);
    assert(free.length > 0 || count < this.places.length, 'the links have no chunk numbers left');
  }
}
