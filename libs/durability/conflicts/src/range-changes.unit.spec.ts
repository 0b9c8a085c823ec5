import { encodeEntryBody, EntryHeader, VALUE_TYPE } from '#libs/data/engine';
import { EVENT_KINDS, EventBatch, writeRangeChange } from '#libs/data/events';
import { latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import { OurChanges, settle, TheirChanges } from './index.js';

const KEY = latin1Bytes('k');
const CURRENT = { type: VALUE_TYPE.STRING, value: latin1Bytes('ours'), expiresAtMs: 0 };

/** A whole value, or bytes at an index. */
type Write = string | readonly [start: number, bytes: string];

function add(side: OurChanges | TheirChanges, writes: readonly Write[], wallMs: number): void {
  const batch = new EventBatch();
  for (const [i, write] of writes.entries()) {
    const isWhole = typeof write === 'string';
    batch.begin(isWhole ? EVENT_KINDS.entrySet : EVENT_KINDS.entryRangeSet, 0, 0, 0, i + 1);
    if (isWhole) encodeEntryBody(batch.writer, 0, VALUE_TYPE.STRING, 0, KEY, 0, 1, latin1Bytes(write), 0, write.length);
    else {
      const entry = Object.assign(new EntryHeader(), { keyLength: 1 });
      writeRangeChange(batch.writer, KEY, entry, { previousLength: 4, start: write[0], bytes: latin1Bytes(write[1]) });
    }
    batch.end();
  }
  side.add(batch.writer.buffer, 0, batch.length, wallMs, 0);
  side.end();
}

it.each<[string, Write[], Write[], string, string]>([
  ['applies their ranges to their value', ['abcd', [1, 'X'], [5, 'Y']], [], 'adopted', 'aXcd\0Y'],
  ['applies their range to our value if we have not changed it', [[1, 'X']], [], 'adopted', 'oXrs'],
  ['drops their later range if we have, and their value is unknown', [[1, 'X']], ['ours'], 'dropped', 'ours'],
  ['counts our later range as the last write', ['abcd'], [[1, 'X']], 'ours', 'ours'],
])('conflict resolution %s', (_, theirWrites, ourWrites, outcome, value) => {
  const theirs = new TheirChanges();
  add(theirs, theirWrites, 1_000);
  const ours = new OurChanges(theirs.byName);
  add(ours, ourWrites, outcome === 'ours' ? 2_000 : 500);
  const [[name, change]] = theirs.byName;
  const settled = settle('last-writer-wins', ours.byName.get(name), change, CURRENT);
  expect([settled.outcome, latin1Text(settled.entry!.value, 0, settled.entry!.value.length)]).toEqual([outcome, value]);
});
