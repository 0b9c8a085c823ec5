import fc from 'fast-check';
import { ALL_DATABASES, ByteWriter, utf8Bytes } from '#libs/foundation/kernel';
import { EntryView } from '../records/entry-view.js';
import { PREFETCH_KEYS, PrefetchBatch } from './prefetch-batch.js';
import { encodeEntryBody } from '../records/record.js';
import { ABSENT } from '../records/entry-ref.js';
import { StoreEngine } from '../store-engine.js';

const PARTITIONS = 4;
const DATABASES = 2;
const MIB = 1024 * 1024;

interface Key {
  readonly partition: number;
  readonly database: number;
  readonly text: string;
}

const keys = fc.record({
  partition: fc.nat(PARTITIONS - 1),
  database: fc.nat(DATABASES - 1),
  text: fc.oneof(fc.string({ maxLength: 3 }), fc.string({ minLength: 130, maxLength: 140 })),
});

function store(engine: StoreEngine, { partition, database, text }: Key, valueBytes: number): void {
  const writer = new ByteWriter();
  const key = utf8Bytes(text);
  const value = new Uint8Array(valueBytes).fill(1);
  const length = encodeEntryBody(writer, database, 0, 0, key, 0, key.length, value, 0, value.length);
  engine.applySet(partition, 1, writer.buffer, 0, length);
}

/** Returns the length of the key's value, or -1 if it is absent. */
function find(engine: StoreEngine, { partition, database, text }: Key): number {
  const key = utf8Bytes(text);
  const ref = engine.find(partition, database, key, 0, key.length);
  if (ref === ABSENT) return -1;
  const view = new EntryView();
  engine.read(ref, view);
  return view.valueLength;
}

function prefetch(engine: StoreEngine, wanted: readonly Key[]): void {
  const batch = new PrefetchBatch();
  const buffer = new ByteWriter();
  for (const { partition, database, text } of wanted) {
    const key = utf8Bytes(text);
    batch.add(partition, database, buffer.length, key.length);
    buffer.bytes(key);
  }
  engine.prefetch(batch, buffer.buffer);
}

describe('prefetching', () => {
  it('changes nothing, whether or not the keys exist', () => {
    const entry = fc.record({
      key: keys,
      valueBytes: fc.oneof(fc.nat(50), fc.nat(1_100), fc.integer({ min: 1_100, max: 3_000 })),
    });
    const segmentBytes = fc.constantFrom(4096, 65_536, MIB);
    fc.assert(
      fc.property(
        fc.array(entry, { maxLength: 60 }),
        fc.array(keys, { maxLength: PREFETCH_KEYS }),
        segmentBytes,
        (stored, wanted, size) => {
          const options = { partitionCount: PARTITIONS, hashSeed: 3, limitBytes: 64 * MIB, segmentBytes: size };
          const engine = new StoreEngine(options);
          for (const { key, valueBytes } of stored) store(engine, key, valueBytes);
          const asked = [...wanted, ...stored.map(({ key }) => key)].slice(0, PREFETCH_KEYS);
          const before = asked.map((key) => find(engine, key));
          const stats = engine.stats();
          prefetch(engine, asked);
          expect(engine.stats()).toEqual(stats);
          expect(asked.map((key) => find(engine, key))).toEqual(before);
        },
      ),
    );
  });

  it('gives the same results whether the expected key is right, wrong or out of date', () => {
    const pool = Array.from({ length: 200 }, (_, i) => ({
      partition: i % 2,
      database: i % 3 === 0 ? 1 : 0,
      text: `k${i >> 2}`,
    }));
    const step = fc.record({
      action: fc.constantFrom('find', 'set', 'set', 'remove', 'prefetch'),
      index: fc.nat(PREFETCH_KEYS - 1),
      isRight: fc.boolean(),
      valueBytes: fc.constantFrom(20, 20, 21, 2_000),
    });
    fc.assert(
      fc.property(fc.array(step, { minLength: 50, maxLength: 200 }), (steps) => {
        const engine = new StoreEngine({ partitionCount: PARTITIONS, hashSeed: 3, limitBytes: MIB });
        const model = new Map(pool.map((key) => [JSON.stringify(key), 20]));
        for (const key of pool) store(engine, key, 20);
        prefetch(engine, pool.slice(0, PREFETCH_KEYS));
        for (const { action, index, isRight, valueBytes } of steps) {
          const key = pool[index];
          const name = JSON.stringify(key);
          const expected = isRight ? index : (index + 1) % PREFETCH_KEYS;
          engine.expectPrefetched(expected, expected + 1);
          if (action === 'prefetch') prefetch(engine, pool.slice(0, PREFETCH_KEYS));
          else if (action === 'find') expect(find(engine, key)).toBe(model.get(name) ?? -1);
          else if (action === 'set') {
            store(engine, key, valueBytes);
            model.set(name, valueBytes);
          } else if (model.delete(name)) {
            const bytes = utf8Bytes(key.text);
            engine.applyRemove(key.partition, engine.find(key.partition, key.database, bytes, 0, bytes.length));
          }
        }
        expect(pool.map((key) => find(engine, key))).toEqual(pool.map((key) => model.get(JSON.stringify(key)) ?? -1));
        expect(engine.stats().entries).toBe(model.size);
      }),
      { numRuns: 40 },
    );
  });

  it('expires the right entries after a lookup that the prefetch has answered', () => {
    const engine = new StoreEngine({ partitionCount: PARTITIONS, hashSeed: 3, limitBytes: 64 * MIB });
    const all = Array.from({ length: 3_000 }, (_, i) => ({ partition: 0, database: 0, text: `key${i}` }));
    const refOf = ({ text }: Key) => engine.find(0, 0, utf8Bytes(text), 0, text.length);
    const soonMs = 1_700_000_000_000;
    for (const key of all) {
      store(engine, key, 100);
      engine.applyExpiry(0, refOf(key), 2, soonMs + 3_600_000);
    }
    const chosen = all.filter((_, i) => i % 300 === 0);
    const lastRef = refOf(all[2_999]);
    prefetch(engine, chosen);
    engine.expectPrefetched(0, chosen.length);
    for (const key of chosen) engine.applyExpiry(0, refOf(key), 3, soonMs);
    engine.applyExpiry(0, lastRef, 3, soonMs);
    for (let i = 0; i < 100; i++)
      engine.collectExpired(soonMs + 60_000, 64, (partition, ref) => engine.applyRemove(partition, ref));
    expect(all.filter((key) => find(engine, key) < 0)).toEqual([...chosen, all[2_999]]);
  });

  it('follows the index and the log while they grow and shrink', () => {
    const engine = new StoreEngine({ partitionCount: PARTITIONS, hashSeed: 3, limitBytes: 64 * MIB });
    const all = Array.from({ length: 6_000 }, (_, i) => ({ partition: i % PARTITIONS, database: 0, text: `key${i}` }));
    for (let i = 0; i < all.length; i += PREFETCH_KEYS) {
      const next = all.slice(i, i + PREFETCH_KEYS);
      prefetch(engine, next);
      for (const key of next) store(engine, key, 20);
    }
    expect(all.every((key) => find(engine, key) === 20)).toBe(true);
    for (let partition = 0; partition < PARTITIONS; partition++) engine.applyClear(partition, ALL_DATABASES);
    prefetch(engine, all.slice(0, PREFETCH_KEYS));
    expect(find(engine, all[0])).toBe(-1);
  });

  it('reports when a batch is full', () => {
    const batch = new PrefetchBatch();
    for (let i = 0; i < PREFETCH_KEYS; i++) {
      expect(batch.isFull).toBe(false);
      batch.add(0, 0, 0, 1);
    }
    expect(batch.isFull).toBe(true);
    batch.clear();
    expect(batch.isFull).toBe(false);
  });
});
