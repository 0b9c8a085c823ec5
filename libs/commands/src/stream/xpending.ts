/** XPENDING: inspects a group's pending entries. */
import { errorText } from '#libs/foundation/kernel';
import type { ReplyWriter } from '#libs/protocol/resp';
import { integerArgument } from '../arguments/number-arguments.js';
import { argumentIs, argumentText, type Request } from '../arguments/request.js';
import { failWith, moveHeaderBefore } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { listFeedPending } from '../feed/inspect-groups.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import type { PendingFilter } from './claim-options.js';
import { defineStreamCommand } from './define-stream-command.js';
import { readStream } from './open-stream.js';
import { noKeyOrGroupText } from './stream-errors.js';
import { boundArgument, replyId } from './stream-id.js';
import { isIdleFor } from './stream-layout.js';
import type { PendingList, Stream } from './stream.js';

export const xpending = defineStreamCommand(
  {
    id: 826,
    name: 'xpending',
    arity: -3,
    flags: ['readonly'],
    keys: ONE_KEY,
    keyAccess: [['RO', 'access']],
    route: 'key',
    group: 'stream',
    since: '5.0.0',
    summary: 'Summarizes or lists the entries that a consumer group has delivered and that are not acknowledged.',
    complexity:
      'O(log N) per consumer for the summary. Otherwise O(M) where M is the number of pending entries examined.',
    arguments: [
      KEY,
      { name: 'group', type: 'string' },
      {
        name: 'filters',
        type: 'block',
        optional: true,
        arguments: [
          { name: 'min-idle-time', type: 'integer', token: 'IDLE', since: '6.2.0', optional: true },
          { name: 'start', type: 'string' },
          { name: 'end', type: 'string' },
          { name: 'count', type: 'integer' },
          { name: 'consumer', type: 'string', optional: true },
        ],
      },
    ],
    tips: ['nondeterministic_output'],
    execute,
  },
  (context) => listFeedPending(context, parseFilter(context.request)),
);

/** How many pending entries are read at a time while the filter is applied. */
const BATCH_ENTRIES = 256;
/** The idle time that is shown for an entry that XNACK has released. */
const RELEASED_IDLE_MS = -1;

function execute(context: StorageContext): Outcome {
  const { request } = context;
  const filter = parseFilter(request);
  if (typeof filter === 'string') return failWith(context, filter);
  const stream = readStream(context, 1);
  if (stream === undefined) return 'done';
  const group = argumentText(request, 2);
  if (stream.group(group) === undefined) return failWith(context, noKeyOrGroupText(request, 1, 2));
  if (filter === undefined) replySummary(context.reply, stream, group);
  else replyMatches(context, stream.pendingList(group, filter.consumer, filter.start, filter.end), filter);
  return 'done';
}

/** Returns undefined for the summary. */
function parseFilter(request: Request): PendingFilter | string | undefined {
  if (request.count === 3) return undefined;
  if (request.count < 6 || request.count > 9) return errorText('SYNTAX');
  const hasIdle = argumentIs(request, 3, 'idle');
  const minIdleMs = hasIdle ? integerArgument(request, 4) : 0;
  if (minIdleMs === undefined) return errorText('NOT_AN_INTEGER');
  const first = hasIdle ? 5 : 3;
  if (first + 2 >= request.count) return errorText('SYNTAX');
  const count = integerArgument(request, first + 2);
  if (count === undefined) return errorText('NOT_AN_INTEGER');
  const start = boundArgument(request, first, 'start');
  if (typeof start === 'string') return start;
  const end = boundArgument(request, first + 1, 'end');
  if (typeof end === 'string') return end;
  const consumer = first + 3 < request.count ? argumentText(request, first + 3) : undefined;
  return { minIdleMs, start, end, count, consumer };
}

function replySummary(reply: ReplyWriter, stream: Stream, group: string): void {
  const list = stream.pendingList(group);
  reply.arrayHeader(4);
  reply.integer(list.count);
  if (list.count === 0) {
    reply.nullBulk();
    reply.nullBulk();
    return reply.nullArray();
  }
  for (const position of [0, list.count - 1]) replyId(reply, list.slice(position, 1)[0].id);
  const consumers = stream.consumers(group).map(({ name }) => ({ name, count: stream.pendingList(group, name).count }));
  const owners = consumers.filter(({ count }) => count > 0);
  reply.arrayHeader(owners.length);
  for (const { name, count } of owners) {
    reply.arrayHeader(2);
    reply.bulkText(name);
    reply.bulkText(String(count));
  }
}

function replyMatches({ reply, nowMs }: StorageContext, list: PendingList, { minIdleMs, count }: PendingFilter): void {
  const start = reply.length;
  let matches = 0;
  for (let from = 0; from < list.count && matches < count; from += BATCH_ENTRIES) {
    for (const pending of list.slice(from, BATCH_ENTRIES)) {
      if (!isIdleFor(pending, minIdleMs, nowMs)) continue;
      const { id, consumer, deliveredAtMs, deliveries, releaseNumber } = pending;
      reply.arrayHeader(4);
      replyId(reply, id);
      reply.bulkText(consumer);
      reply.integer(releaseNumber === undefined ? Math.max(0, nowMs - deliveredAtMs) : RELEASED_IDLE_MS);
      reply.integer(deliveries);
      if (++matches === count) break;
    }
  }
  const end = reply.length;
  reply.arrayHeader(matches);
  moveHeaderBefore(reply, start, end);
}
