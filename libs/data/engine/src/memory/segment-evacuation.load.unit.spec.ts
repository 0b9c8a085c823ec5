import { ByteWriter, latin1Bytes } from '#libs/foundation/kernel';
import { EntryView } from '../records/entry-view.js';
import type { PolicyOptions } from '../eviction/registry.js';
import { encodeEntryBody, VALUE_TYPE } from '../records/record.js';
import { ABSENT } from '../records/entry-ref.js';
import { StoreEngine } from '../store-engine.js';

const MIB = 1024 * 1024;
const PARTITIONS = 64;
const SEGMENT_BYTES = MIB;
/** A sixth of what is used, a quarter of a segment, and up to two segments whose ends have not been written to yet. */
const mostReserved = (usedBytes: number): number => usedBytes * (7 / 6) + 2.25 * SEGMENT_BYTES;

class Store {
  readonly engine: StoreEngine;
  private readonly writer = new ByteWriter();
  private readonly view = new EntryView();

  constructor(limitBytes: number, policy: PolicyOptions = { name: 'sieve' }, segmentBytes = SEGMENT_BYTES) {
    this.engine = new StoreEngine({ partitionCount: PARTITIONS, hashSeed: 1, limitBytes, segmentBytes, policy });
  }

  /** Sets an entry, evicting others if necessary. */
  set(number: number, valueBytes: number, expiresAtMs = 0): void {
    const { writer } = this;
    const key = latin1Bytes(`key:${number}`);
    const value = new Uint8Array(valueBytes).fill(number);
    writer.reset();
    const { length } = value;
    const bytes = encodeEntryBody(writer, 0, VALUE_TYPE.STRING, expiresAtMs, key, 0, key.length, value, 0, length);
    while (!this.engine.applySet(number % PARTITIONS, 1, writer.buffer, 0, bytes)) {
      if (this.evict(8) === 0) throw new Error('nothing to evict');
    }
  }

  evict(entries: number): number {
    return this.engine.evict(entries, 1, (partition, ref) => this.engine.applyRemove(partition, ref));
  }

  /** Shrinks to a limit as a node does: by evicting, cleaning and compacting. */
  lower(limitBytes: number): void {
    const { engine } = this;
    engine.setLimit(limitBytes);
    while (engine.usedBytes > limitBytes) {
      if (this.evict(64) + engine.reclaim(8) === 0) break;
      engine.compact();
    }
    this.settle();
  }

  settle(): void {
    for (let passes = 0; passes < 3; passes++) while (this.engine.compact());
  }

  /** Returns whether an entry exists, and checks that it is unchanged. */
  has(number: number): boolean {
    const key = latin1Bytes(`key:${number}`);
    const ref = this.engine.find(number % PARTITIONS, 0, key, 0, key.length);
    if (ref === ABSENT) return false;
    this.engine.read(ref, this.view);
    const { buffer, valueOffset, valueLength } = this.view;
    for (let at = valueOffset; at < valueOffset + valueLength; at++) {
      if (buffer[at] !== (number & 255)) throw new Error('another value');
    }
    return true;
  }

  remove(number: number): void {
    const key = latin1Bytes(`key:${number}`);
    this.engine.applyRemove(number % PARTITIONS, this.engine.find(number % PARTITIONS, 0, key, 0, key.length));
  }
}

describe('SegmentEvacuation', () => {
  it.each([
    ['short', 100],
    ['long', 3000],
  ])('releases the memory that a store of %s entries no longer uses', (_, valueBytes) => {
    const store = new Store(32 * MIB);
    const count = Math.floor((12 * MIB) / valueBytes);
    for (let i = 0; i < count; i++) store.set(i, valueBytes);
    for (let i = 0; i < count; i++) if (i % 7 !== 0) store.remove(i);
    while (store.engine.reclaim(64) > 0);
    store.settle();
    const { usedBytes, segmentBytes } = store.engine.stats();
    expect(segmentBytes).toBeLessThanOrEqual(mostReserved(usedBytes));
    const { isCompacting, movedBlocks, movedEntries, unmovedEntries } = store.engine.upkeep();
    expect([isCompacting, movedBlocks > 0]).toEqual([false, true]);
    expect(movedEntries + unmovedEntries).toBeGreaterThanOrEqual(count / 7);
    const found = Array.from({ length: count }, (__, i) => i).filter((i) => store.has(i));
    expect(found).toEqual(Array.from({ length: Math.ceil(count / 7) }, (__, i) => 7 * i));
  });

  it.each<PolicyOptions['name']>(['sieve', 's3-fifo', 'lru', 'ttl-only'])(
    'lets a store whose limit was lowered far hold as much as a new one, with the policy %s',
    (name) => {
      const entriesOf = (store: Store): number => {
        for (let i = 1_000_000; i < 1_010_000; i++) store.set(i, 300, 1_800_000_000_000 + i);
        return store.engine.stats().entries;
      };
      const lowered = new Store(24 * MIB, { name });
      for (let i = 0; i < 90_000; i++) lowered.set(i, 300, 1_800_000_000_000 + i);
      lowered.lower(MIB);
      const fresh = new Store(MIB, { name }, MIB / 16);
      const expected = entriesOf(fresh);
      expect(expected).toBeGreaterThan(1000);
      expect(entriesOf(lowered)).toBeGreaterThan(expected * 0.9);
      lowered.settle();
      expect(lowered.engine.stats().segmentBytes).toBeLessThanOrEqual(mostReserved(MIB));
    },
  );
});
