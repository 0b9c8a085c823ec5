/**
 * Loads the memory that the lookups of a batch of keys will read into the CPU cache. A lookup is a chain of dependent
 * reads (index page, record), each of which may miss the cache and TLB at about 200 ns. The chains of different keys
 * are independent, and an out-of-order core overlaps many misses if their instructions are close together. Each link of
 * the chain is therefore a small loop over all keys, and computing the locations is separate from loading them. This is
 * "group prefetching" (Chen, Ailamaki, Gibbons, Mowry: "Improving hash join performance through prefetching", ICDE
 * 2004) with plain loads, because JavaScript has no prefetch instruction.
 *
 * The store does not change. The first record with each key's tag is kept as a guess, so that the key's lookup can skip the search.
 */
import type { Arena } from '../memory/arena.js';
import type { KeyHasher } from './key-hash.js';
import { PREFETCH_KEYS, type PrefetchBatch } from './prefetch-batch.js';
import { PrefetchPlaces } from './prefetch-places.js';
import type { RecordLog } from '../records/record-log.js';
import { SHARD_WORDS } from '../records/shard-state.js';
import type { SlotIndex } from './slot-index.js';

/** Three bytes are loaded at this distance, which covers a record of up to 127 bytes wherever it starts. */
const LINE_BYTES = 63;

export class Prefetcher {
  /** A combination of the loaded values. It is observable, so the compiler cannot eliminate the loads. */
  trace = 0;

  /** By key of the last batch: its shard, or -1 if no record has its tag, and the address and reference of that record. */
  readonly shards = new Int32Array(PREFETCH_KEYS);
  readonly addresses = new Int32Array(PREFETCH_KEYS);
  readonly refs = new Float64Array(PREFETCH_KEYS);
  private readonly hashes = new Int32Array(PREFETCH_KEYS);
  private readonly places = new PrefetchPlaces();

  constructor(
    private readonly arena: Arena,
    private readonly hasher: KeyHasher,
    private readonly index: SlotIndex,
    private readonly log: RecordLog,
  ) {}

  prefetch(batch: PrefetchBatch, keyBuffer: Uint8Array): void {
    const { hasher, hashes } = this;
    const { count, databases, keyOffsets, keyLengths } = batch;
    for (let i = 0; i < count; i++) hashes[i] = hasher.hash(databases[i], keyBuffer, keyOffsets[i], keyLengths[i]);
    this.shards.fill(-1, count);
    this.loadSlots(batch);
    this.loadRecords(batch);
  }

  private loadSlots({ count, partitions }: PrefetchBatch): void {
    const { index, hashes, places } = this;
    const { words } = this.arena;
    places.clear();
    for (let i = 0; i < count; i++) index.placeOf(partitions[i] * SHARD_WORDS, hashes[i], places);
    const { segments, positions } = places;
    let trace = 0;
    for (let i = 0; i < places.count; i++) trace ^= words[segments[i]][positions[i]];
    this.trace = trace;
  }

  private loadRecords({ count, partitions }: PrefetchBatch): void {
    const { index, log, hashes, shards, addresses, refs, places } = this;
    const { bytes } = this.arena;
    places.clear();
    for (let i = 0; i < count; i++) {
      const shard = partitions[i] * SHARD_WORDS;
      shards[i] = -1;
      if (!index.seek(shard, hashes[i])) continue;
      const word = index.words[index.base + index.slot];
      if (index.slot < index.count && (word & index.tagMask) === index.target) {
        const address = word & ~index.tagMask;
        shards[i] = shard;
        addresses[i] = address;
        refs[i] = log.placeOf(shard, address, places);
      }
    }
    const { segments, positions } = places;
    let trace = 0;
    for (let i = 0; i < places.count; i++) {
      const segment = bytes[segments[i]];
      const at = positions[i];
      const last = segment.length - 1;
      trace ^= segment[at] ^ segment[Math.min(at + LINE_BYTES, last)] ^ segment[Math.min(at + 2 * LINE_BYTES, last)];
    }
    this.trace ^= trace;
  }
}
