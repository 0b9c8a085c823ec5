/**
 * Joined records are logged, replicated and applied together or not at all. They belong to one group and one batch, and each one
 * except the last is flagged as joined to the next record of that group. A position is therefore inside a transaction exactly if
 * its record has this flag.
 *
 * Where records are replicated, joined records are adjacent. Only a standalone server has transactions that alternate between
 * partitions; each partition's records are then joined separately.
 */
import { SLOT_COUNT } from '#libs/foundation/kernel';
import { EVENT_KINDS, FIRST_UNIT } from './event-kinds.js';
import { type EventBatch, EventReader, type EventRecord } from './event-record.js';
import { hasFlag, RECORD_FLAGS, setFlag } from './record-flags.js';

/** A transaction's records in one group: the offsets of the latest one and of the latest change. */
interface Chain {
  group: number;
  previousAt: number;
  lastChangeAt: number;
}

const NONE = -1;
const READER = new EventReader();
/** The chains of the current transaction come first. */
const CHAINS: Chain[] = [];
/** By partition, the index of its first chain. A value that points to no chain of that partition is left from earlier. */
const CHAIN_INDEXES = new Int32Array(SLOT_COUNT);

/** One bit for each kind that a change feed reports, apart from the first unit of a collection. */
const CHANGE_KINDS =
  (1 << EVENT_KINDS.entrySet) |
  (1 << EVENT_KINDS.entryRemoved) |
  (1 << EVENT_KINDS.entryExpirySet) |
  (1 << EVENT_KINDS.shardCleared) |
  (1 << EVENT_KINDS.elementsChanged) |
  (1 << EVENT_KINDS.collectionRelinked) |
  (1 << EVENT_KINDS.entryRangeSet);

/**
 * Flags the records from offset `from` to the end of the batch as one transaction. A single record is flagged too, because it may
 * depend on other keys.
 */
export function joinRecords({ writer, length }: EventBatch, from: number): void {
  if (length <= from) return;
  const { buffer } = writer;
  let count = 0;
  READER.open(buffer, from, length - from);
  while (READER.advance()) {
    const { recordOffset, partition } = READER;
    const group = groupKeyOf(READER);
    let index = CHAIN_INDEXES[partition];
    if (index >= count || CHAINS[index].group >>> 8 !== partition) index = count;
    while (index < count && CHAINS[index].group !== group) index++;
    if (index === count) beginChain(count++, partition, group);
    const chain = CHAINS[index];
    if (chain.previousAt !== NONE) setFlag(buffer, chain.previousAt, RECORD_FLAGS.joinedToNext);
    setFlag(buffer, recordOffset, RECORD_FLAGS.transaction);
    chain.previousAt = recordOffset;
    if (isChange(READER)) chain.lastChangeAt = recordOffset;
  }
  for (let i = 0; i < count; i++) flagLastChange(buffer, CHAINS[i]);
}

function beginChain(index: number, partition: number, group: number): void {
  const first = CHAIN_INDEXES[partition];
  if (first >= index || CHAINS[first].group >>> 8 !== partition) CHAIN_INDEXES[partition] = index;
  const chain = (CHAINS[index] ??= { group, previousAt: NONE, lastChangeAt: NONE });
  chain.group = group;
  chain.previousAt = chain.lastChangeAt = NONE;
}

function flagLastChange(buffer: Uint8Array, { lastChangeAt }: Pick<Chain, 'lastChangeAt'>): void {
  if (lastChangeAt !== NONE) setFlag(buffer, lastChangeAt, RECORD_FLAGS.lastChange);
}

/** Makes the feed end a transaction at the last change among these records of one partition, although later ones may be joined to them. */
export function endTransactionIn(buffer: Uint8Array, from: number, to: number): void {
  let lastChangeAt = NONE;
  for (READER.open(buffer, from, to - from); READER.advance();)
    if (isChange(READER)) lastChangeAt = READER.recordOffset;
  flagLastChange(buffer, { lastChangeAt });
}

/** Whether the next record of the same group must stay with this one. */
export function isJoinedToNext(record: EventRecord): boolean {
  return hasFlag(record, RECORD_FLAGS.joinedToNext);
}

/** Whether a transaction or a script wrote the record. The joined records of a plain command do not have this flag. */
export function isInTransaction(record: EventRecord): boolean {
  return hasFlag(record, RECORD_FLAGS.transaction);
}

/** Whether the record is the last change that a feed reports for its transaction in its partition. Other records may follow. */
export function isLastChange(record: EventRecord): boolean {
  return hasFlag(record, RECORD_FLAGS.lastChange);
}

function isChange({ kind, detail }: EventRecord): boolean {
  return kind === EVENT_KINDS.collectionUnit ? detail === FIRST_UNIT : kind < 32 && (CHANGE_KINDS & (1 << kind)) !== 0;
}

function groupKeyOf({ partition, group }: EventRecord): number {
  return (partition << 8) | group;
}
