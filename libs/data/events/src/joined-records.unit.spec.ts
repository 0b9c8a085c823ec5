import fc from 'fast-check';
import { BOUNDS } from '#libs/foundation/kernel';
import {
  EVENT_KINDS,
  EventBatch,
  EventReader,
  type EventRecord,
  FIRST_UNIT,
  isAwaited,
  isInTransaction,
  isJoinedToNext,
  isLastChange,
  joinCommandRecords,
  joinRecords,
  markAwaited,
} from './index.js';

const KEY = new Uint8Array(40).map((_, i) => i);
/** Stores 0 and 1 share a group. */
const FACTORS = Uint8Array.of(8, 8, 3);

function newBatch(): EventBatch {
  const batch = new EventBatch();
  batch.origin = { epochs: new Uint32Array(4).fill(1), groups: FACTORS };
  return batch;
}

function read<T>(batch: EventBatch, describe: (record: EventRecord) => T): T[] {
  const reader = new EventReader();
  reader.open(batch.writer.buffer, 0, batch.length);
  const found: T[] = [];
  while (reader.advance()) found.push(describe(reader));
  return found;
}

function add(batch: EventBatch, kind: number, partition: number, detail = 0): void {
  batch.begin(kind, detail, 0, partition, batch.count + 1);
  batch.end();
}

const flagsOf = (record: EventRecord): string =>
  [isInTransaction(record) && 'transaction', isJoinedToNext(record) && 'joined', isLastChange(record) && 'last']
    .filter(Boolean)
    .join(' ');

describe('the records of a transaction', () => {
  it('are joined per partition, and the last change in each is marked', () => {
    const batch = newBatch();
    add(batch, EVENT_KINDS.entrySet, 0);
    const from = batch.length;
    add(batch, EVENT_KINDS.entrySet, 0);
    add(batch, EVENT_KINDS.collectionUnit, 1, FIRST_UNIT);
    add(batch, EVENT_KINDS.collectionUnit, 1);
    add(batch, EVENT_KINDS.entryExpirySet, 0);
    add(batch, EVENT_KINDS.changeNoted, 0);
    add(batch, EVENT_KINDS.entrySet, 2);
    joinRecords(batch, from);
    expect(read(batch, flagsOf)).toEqual([
      '',
      'transaction joined',
      'transaction joined last',
      'transaction',
      'transaction joined last',
      'transaction',
      'transaction last',
    ]);
    expect(read(batch, ({ format, group }) => `${format} ${group}`)).toEqual(['2 8', ...new Array(6).fill('4 8')]);
  });

  it.each([
    [joinRecords, markAwaited],
    [markAwaited, joinRecords],
  ])('can also be awaited, in either order of marking', (first, second) => {
    const batch = newBatch();
    batch.shardCleared(0, 0, 1, 255);
    batch.entryRemoved(0, 0, 2, 'expired', 0, KEY, 0, 1);
    batch.entryRemoved(0, 0, 3, 'deleted', 0, KEY, 0, 1);
    first(batch, 0);
    second(batch, 0);
    expect(read(batch, (record) => [record.group, isAwaited(record), flagsOf(record)])).toEqual([
      [8, true, 'transaction joined'],
      [8, false, 'transaction joined'],
      [8, true, 'transaction last'],
    ]);
  });
});

describe('the records of a plain command', () => {
  const RECORD = fc.record({ store: fc.nat(2), partition: fc.nat(1), isEvicted: fc.boolean(), bytes: fc.nat(40) });

  it('are adjacent and joined, whatever it has evicted in between', () => {
    fc.assert(
      fc.property(fc.array(RECORD, { maxLength: 12 }), (drawn) => {
        const records = drawn.map((record, i) => ({ ...record, sequence: i + 1 }));
        const batch = newBatch();
        for (const { store, partition, sequence, isEvicted, bytes } of records) {
          batch.entryRemoved(store, partition, sequence, isEvicted ? 'evicted' : 'deleted', 0, KEY, 0, bytes);
        }
        const bodyOf = ({ buffer, bodyOffset, bodyLength }: EventRecord): string =>
          buffer.subarray(bodyOffset, bodyOffset + bodyLength).join();
        const bodies = read(batch, bodyOf);
        joinCommandRecords(batch, 0, 0, 0);

        const own = records.filter(({ store, partition }) => store < 2 && partition === 0);
        const first = own.findIndex(({ isEvicted }) => !isEvicted);
        const joined = first < 0 ? [] : own.slice(first);
        const end = joined.at(-1)?.sequence ?? 0;
        const before = records.slice(0, end).filter((record) => !joined.includes(record));
        const expected = [...before, ...joined, ...records.slice(end)].map((record) => {
          const { sequence } = record;
          return [sequence, bodies[sequence - 1], joined.includes(record) && sequence < end ? 'joined' : ''];
        });
        expect(read(batch, (record) => [record.sequence, bodyOf(record), flagsOf(record)])).toEqual(expected);
      }),
    );
  });

  it('are not joined above the size limit', () => {
    const batch = newBatch();
    batch.writer.reserve(BOUNDS.maxJoinedCommandBytes + 1024);
    batch.begin(EVENT_KINDS.entrySet, 0, 0, 0, 1);
    batch.writer.length += BOUNDS.maxJoinedCommandBytes;
    batch.end();
    batch.entryRemoved(0, 0, 2, 'deleted', 0, KEY, 0, 1);
    joinCommandRecords(batch, 0, 0, 0);
    expect(read(batch, flagsOf)).toEqual(['', '']);
  });
});
