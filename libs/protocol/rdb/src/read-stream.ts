/**
 * Reads streams: the nodes with the entries, the header and the groups.
 *
 * | version | since     | adds                                                                  |
 * | ------- | --------- | --------------------------------------------------------------------- |
 * | 1       | Redis 5   |                                                                       |
 * | 2       | Redis 7.0 | first id, greatest deleted id, entries added, a group's entries read  |
 * | 3       | Redis 7.2 | a consumer's active time                                              |
 * | 4       | Redis 8.6 | the state of idempotent producers                                     |
 * | 5       | Redis 8.8 | a group's pending entries that XNACK has released                     |
 *
 * A node is a base id and a listpack. The listpack starts with the numbers of live and deleted entries, the number of
 * shared fields, those fields and 0. Each entry has flags, its id as two differences from the base id, either one value
 * per shared field or a count and its own fields and values, and finally the number of items that it has used.
 */
import { INT64_MAX } from '#libs/foundation/kernel';
import { ByteCursor } from './byte-cursor.js';
import { ByteStrings } from './byte-strings.js';
import { check, ENTRY_FLAGS, ENTRY_HEAD_ITEMS } from './format.js';
import { type Int64, wrappingSum } from './int64.js';
import { integerOf, type Items } from './items.js';
import { ListpackItems } from './listpack.js';
import { readProducers } from './producers.js';
import type { RdbReader } from './rdb-reader.js';
import { readGroups } from './read-groups.js';
import { compareIds, RAW_ID_BYTES, readId, readRawId, ZERO_ID } from './stream-id.js';
import type { RdbEntry, RdbId, RdbStream } from './value.js';

export function readStream(input: RdbReader, version: number): RdbStream {
  const nodes = new NodeReader(input);
  for (let left = input.count(); left > 0; left--) nodes.read();
  const { entries, strings } = nodes;
  // Redis loads streams whose counters disagree with their entries, so the entries decide.
  input.unsigned();
  const statedLastId = readId(input);
  const lastEntryId = entries.at(-1)?.id ?? ZERO_ID;
  const lastId = compareIds(lastEntryId, statedLastId) > 0 ? lastEntryId : statedLastId;
  let maxDeletedId = ZERO_ID;
  let entriesAdded: Int64 = entries.length;
  if (version >= 2) {
    // The id of the first entry follows from the entries.
    readId(input);
    maxDeletedId = readId(input);
    entriesAdded = input.unsigned();
  }
  check(entriesAdded <= INT64_MAX, 'the count of added entries is out of range');
  if (entriesAdded < entries.length) entriesAdded = entries.length;
  const groups = readGroups(input, version, { entries, lastId });
  const producers = version >= 4 ? readProducers(input) : undefined;
  return {
    type: 'stream',
    entries,
    strings,
    lastId,
    maxDeletedId,
    entriesAdded,
    groups,
    ...(version < 2 && { lacksCounters: true }),
    ...(producers && { producers }),
  };
}

/** Collects the live entries of consecutive nodes. */
class NodeReader {
  readonly entries: RdbEntry[] = [];
  readonly strings = new ByteStrings();

  constructor(private readonly input: RdbReader) {}

  read(): void {
    const { input } = this;
    const key = input.string();
    check(key.length === RAW_ID_BYTES, 'the key of a stream node is not an id');
    const baseId = readRawId(new ByteCursor(key));
    const items = new ListpackItems(input.string());
    // The numbers of live and deleted entries follow from the entries' flags.
    integerOf(items.next());
    integerOf(items.next());
    const shared = new ByteStrings();
    for (let left = nextCount(items); left > 0; left--) shared.add(input.admit(items.next()));
    check(items.next() === 0, 'the shared fields of a stream node do not end');
    while (items.hasNext()) this.readEntry(items, baseId, shared);
  }

  private readEntry(items: Items, baseId: RdbId, shared: ByteStrings): void {
    const { input, entries, strings } = this;
    const flags = nextCount(items);
    check(flags <= (ENTRY_FLAGS.deleted | ENTRY_FLAGS.sameFields), 'a stream entry has unknown flags');
    const ms = wrappingSum(baseId.ms, integerOf(items.next()));
    const id = { ms, sequence: wrappingSum(baseId.sequence, integerOf(items.next())) };
    const isLive = (flags & ENTRY_FLAGS.deleted) === 0;
    const isShared = (flags & ENTRY_FLAGS.sameFields) !== 0;
    const fieldCount = isShared ? shared.count : nextCount(items);
    check(fieldCount > 0, 'a stream entry has no fields');
    const start = strings.count;
    for (let i = 0; i < fieldCount; i++) {
      const field = isShared ? shared.at(i) : items.next();
      const value = items.next();
      if (!isLive) continue;
      strings.add(input.admit(field));
      strings.add(input.admit(value));
    }
    const itemCount = ENTRY_HEAD_ITEMS + (isShared ? fieldCount : 1 + 2 * fieldCount);
    check(items.next() === itemCount, 'a stream entry has a wrong count of items');
    if (!isLive) return;
    check(compareIds(entries.at(-1)?.id ?? ZERO_ID, id) < 0, 'the ids of a stream do not ascend');
    input.countElement();
    entries.push({ id, start, end: strings.count });
  }
}

/** A loop over the count must consume an item per step, so that it ends with the listpack at the latest. */
function nextCount(items: Items): number {
  const count = integerOf(items.next());
  check(typeof count === 'number' && count >= 0, 'a count in a stream node is out of range');
  return count;
}
