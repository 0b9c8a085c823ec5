/** XREADGROUP: delivers entries to a consumer. The deliveries from each stream are one change. */
import { argumentText } from '../arguments/request.js';
import { failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { readFeedAsGroup } from '../feed/xreadgroup.js';
import { streamKeys } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { BLOCKING_GROUP_READ } from './blocking-reads.js';
import { ConsumerVisit, MAX_DELIVERIES } from './consumer-visit.js';
import { defineStreamCommand } from './define-stream-command.js';
import { afterReading } from './group-progress.js';
import { idleIds, indexGroup } from './idle-entries.js';
import { incremented } from './int64.js';
import { readStream, reopenStream } from './open-stream.js';
import { replyStreamKey, replyStreamsHeader } from './read-replies.js';
import { parseReadRequest, READ_OPTIONS, type ReadRequest, STREAMS_ARGUMENT } from './read-request.js';
import { NAME_TOO_LONG, noKeyOrGroupText } from './stream-errors.js';
import { compareIds, INVALID_ID, MAX_ID, nextId, parseId, type StreamId } from './stream-id.js';
import { type Group, MAX_NAME_BYTES, type Pending } from './stream-layout.js';
import type { Stream } from './stream.js';
import { readGroupAcross } from './read-across.js';

export const xreadgroup = defineStreamCommand(
  {
    id: 962,
    name: 'xreadgroup',
    arity: -7,
    flags: ['write', 'blocking', 'movablekeys'],
    keys: streamKeys(4),
    keyAccess: [['RO', 'access']],
    route: 'key',
    crossPartition: readGroupAcross,
    notifications: { stored: 'xgroup-createconsumer' },
    group: 'stream',
    since: '5.0.0',
    summary:
      'Delivers new entries of streams or of a change feed to a consumer of a group, or returns its pending entries. CLAIM first takes entries that are released or idle.',
    differences: `Returns at most ${MAX_DELIVERIES} entries per stream. A change feed must be the only key, and does not support CLAIM. CLAIM orders the entries that were delivered in the same millisecond by id.`,
    complexity:
      'O(log N) per entry returned, where N is the length of the stream. The first CLAIM of a group also indexes its pending entries.',
    arguments: [
      {
        name: 'group_consumer',
        type: 'block',
        token: 'GROUP',
        arguments: [
          { name: 'group', type: 'string' },
          { name: 'consumer', type: 'string' },
        ],
      },
      ...READ_OPTIONS,
      { name: 'min-idle-time', type: 'integer', token: 'CLAIM', since: '8.4.0', optional: true },
      { name: 'noack', type: 'pure-token', token: 'NOACK', optional: true },
      STREAMS_ARGUMENT,
    ],
    execute,
    blocking: BLOCKING_GROUP_READ,
  },
  readFeedAsGroup,
);

/** `>` asks for new entries. An id asks for the consumer's pending entries after it. */
type Position = StreamId | 'new';

/** The entries that one stream has delivered. */
interface Batch {
  readonly keyIndex: number;
  /** The claimed entries as they were before the claim. Undefined if the read does not claim. */
  readonly claimed: readonly Pending[] | undefined;
  /** The other entries. */
  readonly ids: readonly StreamId[];
}

function execute(context: StorageContext): Outcome {
  const { request, reply } = context;
  const read = parseReadRequest(request, 'xreadgroup');
  if (typeof read === 'string') return failWith(context, read);
  const positions = checkedPositions(context, read);
  if (positions === undefined) return 'done';
  if (request.lengths[read.groupIndex + 1] > MAX_NAME_BYTES) return failWith(context, NAME_TOO_LONG);

  const start = reply.length;
  const served: Batch[] = [];
  for (const [nth, position] of positions.entries()) {
    const batch = deliver(context, read, read.firstKey + nth, position);
    if (batch === undefined) {
      const runsAgain = reply.length === start;
      if (runsAgain || served.every(isEmpty)) return 'done';
      // Earlier streams have recorded their deliveries, so the client gets those entries instead of the error.
      reply.truncate(start);
      break;
    }
    if (!isEmpty(batch) || position !== 'new') served.push(batch);
  }
  replyStreamsHeader(reply, served.length);
  for (const batch of served) replyBatch(context, batch);
  return 'done';
}

function isEmpty({ claimed, ids }: Batch): boolean {
  return ids.length === 0 && (claimed === undefined || claimed.length === 0);
}

/** With CLAIM, each entry also has its idle time and the number of its earlier deliveries. */
function replyBatch(context: StorageContext, { keyIndex, claimed, ids }: Batch): void {
  const { reply, nowMs } = context;
  replyStreamKey(context, keyIndex);
  const stream = reopenStream(context, keyIndex);
  if (claimed === undefined) return stream.replyByIds(reply, ids, false);
  reply.arrayHeader(claimed.length + ids.length);
  for (const { id, deliveredAtMs, deliveries } of claimed) {
    stream.replyEntry(reply, id, 2);
    reply.integer(Math.max(0, nowMs - deliveredAtMs));
    reply.integer(deliveries);
  }
  for (const id of ids) {
    stream.replyEntry(reply, id, 2);
    reply.integer(0);
    reply.integer(0);
  }
}

/** Checks every key, group and id before anything is delivered. Returns undefined after replying with an error. */
function checkedPositions(
  context: StorageContext,
  { firstKey, streams, groupIndex }: ReadRequest,
): Position[] | undefined {
  const { request, reply } = context;
  const positions: Position[] = [];
  for (let keyIndex = firstKey; keyIndex < firstKey + streams; keyIndex++) {
    const stream = readStream(context, keyIndex);
    if (stream === undefined) return undefined;
    if (stream.group(argumentText(request, groupIndex)) === undefined) {
      reply.error(`${noKeyOrGroupText(request, keyIndex, groupIndex)} in XREADGROUP with GROUP option`);
      return undefined;
    }
    const word = argumentText(request, keyIndex + streams);
    const position = word === '>' ? MAX_ID : parseId(word);
    if (position === undefined) {
      reply.error(invalidPositionText(word));
      return undefined;
    }
    positions.push(compareIds(position, MAX_ID) === 0 ? 'new' : position);
  }
  return positions;
}

/** Records the deliveries from one stream and returns them, or undefined if the change was refused. */
function deliver(context: StorageContext, read: ReadRequest, keyIndex: number, position: Position): Batch | undefined {
  const { request, nowMs } = context;
  const stream = reopenStream(context, keyIndex);
  const group = stream.group(argumentText(request, read.groupIndex));
  // The stream may have been evicted for the deliveries from an earlier one.
  if (group === undefined) return { keyIndex, claimed: undefined, ids: [] };
  const minIdleMs = position === 'new' ? read.minIdleMs : undefined;
  if (minIdleMs !== undefined && !group.isIndexed) {
    return indexGroup(context, stream, keyIndex, group) ? deliver(context, read, keyIndex, position) : undefined;
  }
  const name = argumentText(request, read.groupIndex + 1);
  const visit = new ConsumerVisit(context, { stream, keyIndex, group, name });
  const delivery = { stream, group, visit, nowMs, limit: Math.min(read.count, MAX_DELIVERIES) };
  const claimed = minIdleMs === undefined ? undefined : claimIdle(delivery, minIdleMs);
  const ids =
    position === 'new' ? deliverNew(delivery, read.isAcknowledged, claimed) : deliverAgain(delivery, position);
  return visit.commit() ? { keyIndex, claimed, ids } : undefined;
}

interface Delivery {
  readonly stream: Stream;
  readonly group: Group;
  readonly visit: ConsumerVisit;
  readonly nowMs: number;
  readonly limit: number;
}

/** Returns the claimed entries as they were before. */
function claimIdle({ stream, group, visit, nowMs, limit }: Delivery, minIdleMs: number): Pending[] {
  const claimed = idleIds(stream, group, { minIdleMs, nowMs, limit }).map((id) => stream.pending(group.name, id)!);
  for (const pending of claimed) {
    visit.take({ id: pending.id, deliveredAtMs: nowMs, deliveries: incremented(pending.deliveries) }, pending);
  }
  return claimed;
}

function deliverNew(
  { stream, group, visit, nowMs, limit }: Delivery,
  isAcknowledged: boolean,
  claimed: readonly Pending[] | undefined,
): StreamId[] {
  const { rank, count } = stream.entriesAfter(group.lastId);
  if (count === 0) return [];
  const ids = stream.entryIds({ rank, count: Math.min(count, limit - (claimed?.length ?? 0)) });
  const extent = stream.extent();
  let advanced = group;
  for (const id of ids) {
    advanced = afterReading(extent, advanced, id);
    // The entry can already be pending if XGROUP SETID moved the group back. If it was just claimed, it has the same
    // consumer and time as it gets here, so the changes to the indexes are repeated without harm.
    if (!isAcknowledged) visit.take({ id, deliveredAtMs: nowMs, deliveries: 1 }, stream.pending(group.name, id));
  }
  visit.changes.setGroup(advanced);
  return ids;
}

function deliverAgain({ stream, group, visit, nowMs, limit }: Delivery, after: StreamId): StreamId[] {
  const owned = stream.pendingList(group.name, visit.name, nextId(after)).slice(0, limit);
  for (const pending of owned) {
    if (!stream.hasEntry(pending.id)) continue;
    const again = { ...pending, deliveredAtMs: nowMs, deliveries: incremented(pending.deliveries) };
    visit.changes.setPending(group, again, pending);
  }
  return owned.map(({ id }) => id);
}

function invalidPositionText(word: string): string {
  if (word !== '$' && word !== '+') return INVALID_ID;
  return (
    `ERR The ${word} ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by ` +
    `specifying a proper ID, or use the > ID to get new messages. The ${word} ID would just return an empty result set.`
  );
}
