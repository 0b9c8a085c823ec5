/** Shards whose index grows faster than their log. */
import { ByteWriter, NO_BYTES, utf8Bytes } from '#libs/foundation/kernel';
import { ABSENT } from '../records/entry-ref.js';
import { encodeEntryBody } from '../records/record.js';
import { SCAN_END } from './shard-walk.js';
import { StoreEngine } from '../store-engine.js';

const MIB = 1024 * 1024;
const KILOBYTE = new Uint8Array(1_000);

const writer = new ByteWriter();

function set(engine: StoreEngine, key: string, value: Uint8Array, database = 0): void {
  const bytes = utf8Bytes(key);
  writer.reset();
  const length = encodeEntryBody(writer, database, 0, 0, bytes, 0, bytes.length, value, 0, value.length);
  expect(engine.applySet(0, 1, writer.buffer, 0, length)).toBe(true);
}

function missing(engine: StoreEngine, prefix: string, count: number): number {
  let lost = 0;
  for (let i = 0; i < count; i++) {
    const bytes = utf8Bytes(`${prefix}${i}`);
    if (engine.find(0, 0, bytes, 0, bytes.length) === ABSENT) lost++;
  }
  return lost;
}

function scanned(engine: StoreEngine): number {
  let seen = 0;
  for (let prefix = 0; prefix !== SCAN_END;) prefix = engine.scan(0, 0, prefix, 1_000, () => seen++);
  return seen;
}

describe('the index of a shard', () => {
  it('finds entries stored after a clear has left a single index page and a long log', () => {
    const engine = new StoreEngine({ partitionCount: 1, hashSeed: 42, limitBytes: 256 * MIB });
    set(engine, 'stays', NO_BYTES, 1);
    for (let i = 0; i < 60_000; i++) set(engine, `long${i}`, KILOBYTE);
    engine.applyClear(0, 0);
    for (let i = 0; i < 60_000; i++) set(engine, `new${i}`, NO_BYTES);
    expect(missing(engine, 'new', 60_000)).toBe(0);
    expect(scanned(engine)).toBe(60_000);
    for (let i = 0; i < 60_000; i++) set(engine, `long${i}`, KILOBYTE);
    expect(missing(engine, 'new', 60_000) + missing(engine, 'long', 60_000)).toBe(0);
    engine.applyClear(0, 0);
    expect(engine.count(0)).toBe(1);
  });
});
