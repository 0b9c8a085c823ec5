/**
 * An awaited record belongs to an operation whose reply waits for replicas (QUORUM or ALL). If the primary is replaced
 * before such a record is committed, no client has received a success reply for the operation. A new primary has every
 * committed record, unless its epoch is flagged with MINORITY_EPOCH.
 *
 * The flag is the highest bit of the detail. The detail of shardCleared holds a database number and has no spare bit,
 * so that kind carries the flag in its group byte and uses format 3.
 */
import { assertNever } from '#libs/foundation/kernel';
import { REMOVAL_CAUSES, tableByKind } from './event-kinds.js';
import { type EventBatch, EventReader, type EventRecord } from './event-record.js';
import { hasFlag, RECORD_FLAGS, setFlag } from './record-flags.js';

const AWAITED = 0x80;
const DETAIL_AT = 6;
const READER = new EventReader();

/** Where each kind carries the flag. `detail-if-deleted` leaves out expiry and eviction, which no client asked for. */
const FLAG_LOCATIONS = tableByKind<'detail' | 'detail-if-deleted' | 'group' | 'none'>(
  {
    entrySet: 'detail',
    entryRemoved: 'detail-if-deleted',
    entryExpirySet: 'detail',
    elementsChanged: 'detail',
    collectionRelinked: 'detail',
    entryRangeSet: 'detail',
    shardCleared: 'group',
    // Readers compare the whole detail of a unit with FIRST_UNIT.
    collectionUnit: 'none',
    // The remaining kinds are not changes made by a client.
    entryCreated: 'none',
    entryModified: 'none',
    epochStarted: 'none',
    partitionDropped: 'none',
    snapshotBegun: 'none',
    snapshotEnded: 'none',
    changeNoted: 'none',
    replyKept: 'none',
    transactionAdvanced: 'none',
    deletionMissed: 'none',
    flushNoted: 'none',
  },
  'none',
);

/** Flags the clients' changes from offset `from` to the end of the batch as awaited. */
export function markAwaited({ writer, length }: EventBatch, from: number): void {
  if (length <= from) return;
  const { buffer } = writer;
  READER.open(buffer, from, length - from);
  while (READER.advance()) {
    const { recordOffset: at, kind, detail } = READER;
    const location = FLAG_LOCATIONS[kind];
    switch (location) {
      case 'detail':
        buffer[at + DETAIL_AT] |= AWAITED;
        break;
      case 'detail-if-deleted':
        if (detail === REMOVAL_CAUSES.deleted) buffer[at + DETAIL_AT] |= AWAITED;
        break;
      case 'group':
        setFlag(buffer, at, RECORD_FLAGS.awaited);
        break;
      case 'none':
        break;
      default:
        assertNever(location);
    }
  }
}

/** Whether the record is flagged as awaited, which means that no client got a reply for it before it was committed. */
export function isAwaited(record: EventRecord): boolean {
  if (FLAG_LOCATIONS[record.kind] === 'group') return hasFlag(record, RECORD_FLAGS.awaited);
  return (record.detail & AWAITED) !== 0;
}
