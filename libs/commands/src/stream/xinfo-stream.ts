/** XINFO STREAM: describes a stream, briefly or in full. */
import type { ReplyWriter } from '#libs/protocol/resp';
import { integerArgument } from '../arguments/number-arguments.js';
import { argumentIs } from '../arguments/request.js';
import { fail, failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { keyRange } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStreamCommand } from './define-stream-command.js';
import type { StreamExtent } from './group-progress.js';
import { replyInteger, replyProgress, replyText } from './info-replies.js';
import { readStream } from './open-stream.js';
import { Producers } from './producers.js';
import { NODE_ENTRIES } from './redis-nodes.js';
import { subcommandSyntaxText } from './stream-errors.js';
import { idText, replyId } from './stream-id.js';
import { GROUPS, releasedSection } from './stream-layout.js';
import type { PendingList, Stream } from './stream.js';

export const xinfoStream = defineStreamCommand({
  id: 836,
  name: 'xinfo|stream',
  arity: -3,
  flags: ['readonly'],
  keys: keyRange(2, 2, 1),
  keyAccess: [['RO', 'access']],
  route: 'key',
  group: 'stream',
  since: '5.0.0',
  summary: 'Describes a stream. FULL adds its entries, groups, consumers and pending entries, up to COUNT per list.',
  differences:
    'Streams are B+trees, so `radix-tree-keys` and `radix-tree-nodes` are estimates from the length. Older clients reject ' +
    'unknown fields, so those about idempotent producers appear only after XADD IDMP or XCFGSET, and `nacked-count` only ' +
    'if it is not 0.',
  complexity: 'O(log N) where N is the size of the stream. With FULL, that much per item returned.',
  arguments: [
    KEY,
    {
      name: 'full',
      type: 'block',
      token: 'FULL',
      optional: true,
      arguments: [{ name: 'count', type: 'integer', token: 'COUNT', optional: true }],
    },
  ],
  execute,
});

const DEFAULT_COUNT = 10;
const COMMON_FIELDS = 7;
const PRODUCER_FIELDS = 6;

function execute(context: StorageContext): Outcome {
  const { request } = context;
  const stream = readStream(context, 2);
  if (stream === undefined) return 'done';
  if (!stream.exists) return fail(context, 'NO_SUCH_KEY');
  if (request.count === 3) {
    replySummary(context, stream);
    return 'done';
  }
  const hasCount = request.count === 6 && argumentIs(request, 4, 'count');
  if (!argumentIs(request, 3, 'full') || (request.count > 4 && !hasCount))
    return failWith(context, subcommandSyntaxText(request, 'XINFO'));
  const count = hasCount ? integerArgument(request, 5) : DEFAULT_COUNT;
  if (count === undefined) return fail(context, 'NOT_AN_INTEGER');
  replyFull(context, stream, count < 0 ? DEFAULT_COUNT : count || Infinity);
  return 'done';
}

/** Begins the map. `moreFields` must follow. */
function replyCommonFields(
  { reply, nowMs }: StorageContext,
  stream: Stream,
  extent: StreamExtent,
  moreFields: number,
): void {
  const { idempotence } = extent;
  reply.mapHeader(COMMON_FIELDS + (idempotence === undefined ? 0 : PRODUCER_FIELDS) + moreFields);
  const batches = Math.ceil(extent.length / NODE_ENTRIES);
  replyInteger(reply, 'length', extent.length);
  replyInteger(reply, 'radix-tree-keys', batches);
  replyInteger(reply, 'radix-tree-nodes', batches + 1);
  replyText(reply, 'last-generated-id', idText(extent.lastId));
  replyText(reply, 'max-deleted-entry-id', idText(extent.maxDeletedId));
  replyInteger(reply, 'entries-added', extent.entriesAdded);
  replyText(reply, 'recorded-first-entry-id', idText(extent.firstId));
  if (idempotence === undefined) return;
  const producers = new Producers(stream, idempotence, nowMs);
  replyInteger(reply, 'idmp-duration', idempotence.durationSeconds);
  replyInteger(reply, 'idmp-maxsize', idempotence.maxMessages);
  replyInteger(reply, 'pids-tracked', producers.countProducers());
  replyInteger(reply, 'iids-tracked', producers.countMessages());
  replyInteger(reply, 'iids-added', idempotence.added);
  replyInteger(reply, 'iids-duplicates', idempotence.duplicates);
}

function replySummary(context: StorageContext, stream: Stream): void {
  const { reply } = context;
  const extent = stream.extent();
  const lastId = stream.lastEntryId();
  replyCommonFields(context, stream, extent, 3);
  replyInteger(reply, 'groups', stream.section(GROUPS).count);
  reply.bulkText('first-entry');
  if (lastId === undefined) reply.nullBulk();
  else stream.replyEntry(reply, extent.firstId);
  reply.bulkText('last-entry');
  if (lastId === undefined) reply.nullBulk();
  else stream.replyEntry(reply, lastId);
}

function replyFull(context: StorageContext, stream: Stream, limit: number): void {
  const { reply } = context;
  const extent = stream.extent();
  replyCommonFields(context, stream, extent, 2);
  reply.bulkText('entries');
  stream.replyEntries(reply, stream.entries(), limit);
  const groups = stream.groups();
  reply.bulkText('groups');
  reply.arrayHeader(groups.length);
  for (const group of groups) {
    const pending = stream.pendingList(group.name);
    const released = stream.section(releasedSection(group.name)).count;
    reply.mapHeader(released === 0 ? 7 : 8);
    replyText(reply, 'name', group.name);
    replyProgress(reply, extent, group);
    replyInteger(reply, 'pel-count', pending.count);
    if (released > 0) replyInteger(reply, 'nacked-count', released);
    replyPending(reply, pending, limit, true);
    replyConsumers(reply, stream, group.name, limit);
  }
}

function replyConsumers(reply: ReplyWriter, stream: Stream, group: string, limit: number): void {
  const consumers = stream.consumers(group);
  reply.bulkText('consumers');
  reply.arrayHeader(consumers.length);
  for (const { name, seenAtMs, activeAtMs } of consumers) {
    reply.mapHeader(5);
    replyText(reply, 'name', name);
    replyInteger(reply, 'seen-time', seenAtMs);
    replyInteger(reply, 'active-time', activeAtMs ?? -1);
    const owned = stream.pendingList(group, name);
    replyInteger(reply, 'pel-count', owned.count);
    replyPending(reply, owned, limit, false);
  }
}

/** Writes the field `pending`. */
function replyPending(reply: ReplyWriter, list: PendingList, limit: number, namesOwners: boolean): void {
  const shown = list.slice(0, limit);
  reply.bulkText('pending');
  reply.arrayHeader(shown.length);
  for (const { id, consumer, deliveredAtMs, deliveries } of shown) {
    reply.arrayHeader(namesOwners ? 4 : 3);
    replyId(reply, id);
    if (namesOwners) reply.bulkText(consumer);
    reply.integer(deliveredAtMs);
    reply.integer(deliveries);
  }
}
