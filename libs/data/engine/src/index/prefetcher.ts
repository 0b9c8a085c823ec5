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
import { type Arena, UNIT_BYTES } from '../memory/arena.js';
import type { KeyHasher } from './key-hash.js';
import { PREFETCH_KEYS, type PrefetchBatch } from './prefetch-batch.js';
import { LINE_BYTES, PrefetchPlaces } from './prefetch-places.js';
import type { RecordLog } from '../records/record-log.js';
import { SHARD_WORDS } from '../records/shard-state.js';
import { isOutside, readAddress, storedLength } from '../records/stored-record.js';
import type { SlotIndex } from './slot-index.js';

/** The bytes of a record that one location loads. */
const LOADED_BYTES = 3 * LINE_BYTES;

export class Prefetcher {
  /** By key of the last batch: its shard, or -1 if no record has its tag, and the address and reference of that record. */
  readonly shards = new Int32Array(PREFETCH_KEYS);
  readonly addresses = new Int32Array(PREFETCH_KEYS);
  readonly refs = new Float64Array(PREFETCH_KEYS);
  private readonly hashes = new Int32Array(PREFETCH_KEYS);
  private readonly places: PrefetchPlaces;

  constructor(
    arena: Arena,
    private readonly hasher: KeyHasher,
    private readonly index: SlotIndex,
    private readonly log: RecordLog,
  ) {
    this.places = new PrefetchPlaces(arena);
  }

  prefetch(batch: PrefetchBatch, keyBuffer: Uint8Array): void {
    const { hasher, hashes } = this;
    const { count, databases, keyOffsets, keyLengths } = batch;
    for (let i = 0; i < count; i++) hashes[i] = hasher.hash(databases[i], keyBuffer, keyOffsets[i], keyLengths[i]);
    this.shards.fill(-1, count);
    this.loadSlots(batch);
    this.loadRecords(batch);
    this.loadLongRecords(batch);
  }

  private loadSlots({ count, partitions }: PrefetchBatch): void {
    const { index, hashes, places } = this;
    for (let i = 0; i < count; i++) index.placeOf(partitions[i] * SHARD_WORDS, hashes[i], places);
    places.load(LINE_BYTES / 2);
  }

  private loadRecords({ count, partitions }: PrefetchBatch): void {
    const { index, log, hashes, shards, addresses, refs, places } = this;
    for (let i = 0; i < count; i++) {
      const shard = partitions[i] * SHARD_WORDS;
      shards[i] = -1;
      if (!index.seek(shard, hashes[i]) || index.slot === index.count) continue;
      const word = index.words[index.base + index.slot];
      if ((word & index.tagMask) !== index.target) continue;
      shards[i] = shard;
      addresses[i] = word & ~index.tagMask;
    }
    // The search mispredicts branches, so the reads of the page tables overlap only in a loop of their own.
    for (let i = 0; i < count; i++) if (shards[i] >= 0) refs[i] = log.placeOf(shards[i], addresses[i], places);
    places.load(LINE_BYTES);
  }

  /** Loads the rest of each long record in the log, and the start of each that has its own block. */
  private loadLongRecords({ count }: PrefetchBatch): void {
    const { log, shards, refs, places } = this;
    for (let i = 0; i < count; i++) {
      if (shards[i] < 0) continue;
      log.open(refs[i]);
      const { bytes, at } = log;
      if (isOutside(bytes[at])) places.add(readAddress(bytes, at), 0);
      // In a short record, each of the two lengths takes one byte.
      else if ((bytes[at + 1] | bytes[at + 2]) >= 0x80) {
        const end = (at % UNIT_BYTES) + storedLength(bytes, at);
        for (let from = LOADED_BYTES; from < end; from += LOADED_BYTES) places.add((refs[i] / UNIT_BYTES) | 0, from);
      }
    }
    places.load(LINE_BYTES);
  }
}
