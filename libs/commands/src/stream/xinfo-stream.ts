/** XINFO STREAM: describes a stream, briefly or in full. */
import { type ReplyData, type ReplyMap, writeData } from '../context/reply-data.js';
import { integerArgument } from '../arguments/number-arguments.js';
import { argumentIs } from '../arguments/request.js';
import { fail, failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { keyRange } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStreamCommand } from './define-stream-command.js';
import { progressFields, type StreamExtent } from './group-progress.js';
import { readStream } from './open-stream.js';
import { Producers } from './producers.js';
import { NODE_ENTRIES } from './redis-nodes.js';
import { subcommandSyntaxText } from './stream-errors.js';
import { idText, type StreamId } from './stream-id.js';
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

function commonFields(stream: Stream, extent: StreamExtent, nowMs: number): ReplyMap {
  const { idempotence } = extent;
  const batches = Math.ceil(extent.length / NODE_ENTRIES);
  const fields = {
    length: extent.length,
    'radix-tree-keys': batches,
    'radix-tree-nodes': batches + 1,
    'last-generated-id': idText(extent.lastId),
    'max-deleted-entry-id': idText(extent.maxDeletedId),
    'entries-added': extent.entriesAdded,
    'recorded-first-entry-id': idText(extent.firstId),
  };
  if (idempotence === undefined) return fields;
  const producers = new Producers(stream, idempotence, nowMs);
  return {
    ...fields,
    'idmp-duration': idempotence.durationSeconds,
    'idmp-maxsize': idempotence.maxMessages,
    'pids-tracked': producers.countProducers(),
    'iids-tracked': producers.countMessages(),
    'iids-added': idempotence.added,
    'iids-duplicates': idempotence.duplicates,
  };
}

function replySummary({ reply, nowMs }: StorageContext, stream: Stream): void {
  const extent = stream.extent();
  const lastId = stream.lastEntryId();
  const entry =
    (id: StreamId): ReplyData =>
    () =>
      stream.replyEntry(reply, id);
  writeData(reply, {
    ...commonFields(stream, extent, nowMs),
    groups: stream.section(GROUPS).count,
    'first-entry': lastId === undefined ? null : entry(extent.firstId),
    'last-entry': lastId === undefined ? null : entry(lastId),
  });
}

function replyFull({ reply, nowMs }: StorageContext, stream: Stream, limit: number): void {
  const extent = stream.extent();
  const groups = stream.groups().map((group) => ({
    name: group.name,
    ...progressFields(extent, group),
    'pel-count': stream.pendingList(group.name).count,
    'nacked-count': stream.section(releasedSection(group.name)).count || undefined,
    pending: pendingData(stream.pendingList(group.name), limit, true),
    consumers: consumersData(stream, group.name, limit),
  }));
  const entries = (): void => void stream.replyEntries(reply, stream.entries(), limit);
  writeData(reply, { ...commonFields(stream, extent, nowMs), entries, groups });
}

function consumersData(stream: Stream, group: string, limit: number): ReplyData {
  return stream.consumers(group).map(({ name, seenAtMs, activeAtMs = -1 }) => {
    const owned = stream.pendingList(group, name);
    const pending = pendingData(owned, limit, false);
    return { name, 'seen-time': seenAtMs, 'active-time': activeAtMs, 'pel-count': owned.count, pending };
  });
}

function pendingData(list: PendingList, limit: number, namesOwners: boolean): ReplyData {
  return list
    .slice(0, limit)
    .map(({ id, consumer, deliveredAtMs, deliveries }) => [
      idText(id),
      ...(namesOwners ? [consumer] : []),
      deliveredAtMs,
      deliveries,
    ]);
}
