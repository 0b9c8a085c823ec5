import { ErasedKeys } from '#libs/control/cluster';
import { utf8Bytes } from '#libs/foundation/kernel';
import { EventBatch, joinRecords, writeChangeNote, writeTransactionRecord } from '#libs/data/events';
import { eventLines } from './event-lines.js';

it('prints the flags of joined records and the steps of a two-phase commit', () => {
  const batch = new EventBatch();
  const records = new Uint8Array(5);
  writeTransactionRecord(batch, 0, 1, { stage: 'prepared', partition: 0, id: 'a', home: 3, keys: ['k'], records });
  const from = batch.length;
  batch.entryRemoved(0, 0, 2, 'deleted', 0, Uint8Array.of(0x6b), 0, 1);
  writeTransactionRecord(batch, 0, 3, { stage: 'decided', partition: 0, id: 'b', participants: [1, 2] });
  joinRecords(batch, from);
  const range = { buffer: batch.writer.buffer, offset: 0, length: batch.length };
  const lines = [...eventLines(range, { showsValues: false, storeNames: new Map() })];
  expect(lines.map(({ fields }) => fields)).toMatchObject([
    { stage: 'prepared', transaction: '61', home: 3, lockedKeys: 1, recordBytes: 5, inTransaction: undefined },
    { key: 'k', joinedToNext: true, inTransaction: true, lastChange: true },
    { stage: 'decided', participants: [1, 2], joinedToNext: undefined, inTransaction: true, lastChange: undefined },
  ]);
});

it('shows no value of an erased key up to its marker', () => {
  const batch = new EventBatch();
  for (const key of ['u', 'v']) {
    batch.entryRemoved(0, 0, 1, 'deleted', 0, utf8Bytes(key), 0, 1);
    writeChangeNote(batch, 0, 0, 2, undefined, utf8Bytes(`of-${key}`));
  }
  const erased = new Map([[0, new ErasedKeys({ forgetMarkers: [{ database: 0, pattern: 'u', atMs: 100 }] })]]);
  const shownAt = (wallMs: number) => {
    const range = { buffer: batch.writer.buffer, offset: 0, length: batch.length, wallMs };
    const lines = [...eventLines(range, { showsValues: true, storeNames: new Map(), erased })];
    return lines.flatMap(({ fields }) => fields.previous ?? []);
  };
  expect([shownAt(100), shownAt(101)]).toEqual([['of-v'], ['of-u', 'of-v']]);
});
