/**
 * Records of operations whose replies wait for replicas, as QUORUM and ALL ask for: should this node lose its place before they are
 * committed, nobody was told that they have happened. The highest bit of the detail says so; releases that do not know it
 * overlook it there. The detail of ShardCleared has no room for it, since it says which database: such a record has the bit in its group,
 * and is of format 3.
 */
import { EVENT_KINDS, type EventBatch, EventReader, REMOVAL_CAUSES } from './event-record.js';

const AWAITED = 0x80;
const FORMAT_AT = 4;
const DETAIL_AT = 6;
const GROUP_AT = 7;
/** The first with the mark in the group. */
const FLAGGED_FORMAT = 3;
const READER = new EventReader();

/** Marks what clients have changed in the batch's records from there on; what the node itself has decided stays as it is. */
export function markAwaited({ writer, length, marksFlushes }: EventBatch, from: number): void {
  if (length <= from) return;
  READER.open(writer.buffer, from, length - from);
  while (READER.advance()) {
    const { recordOffset: at, kind } = READER;
    if (isOfClient(READER)) writer.buffer[at + DETAIL_AT] |= AWAITED;
    else if (kind === EVENT_KINDS.shardCleared && marksFlushes) {
      writer.buffer[at + FORMAT_AT] = FLAGGED_FORMAT;
      writer.buffer[at + GROUP_AT] |= AWAITED;
    }
  }
}

/** Whether nobody has been told of the reader's record before it was committed. */
export function isAwaited({ kind, detail, buffer, recordOffset, format }: EventReader): boolean {
  if (format >= FLAGGED_FORMAT) return (buffer[recordOffset + GROUP_AT] & AWAITED) !== 0;
  return (detail & AWAITED) !== 0 && kind !== EVENT_KINDS.shardCleared;
}

function isOfClient({ kind, detail }: EventReader): boolean {
  if (kind === EVENT_KINDS.entryRemoved) return detail === REMOVAL_CAUSES.deleted;
  return kind === EVENT_KINDS.entrySet || kind === EVENT_KINDS.entryExpirySet;
}
