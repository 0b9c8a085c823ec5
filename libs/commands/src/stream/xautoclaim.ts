/** XAUTOCLAIM: claims idle pending entries in the order of their ids. */
import { errorText } from '#libs/foundation/kernel';
import { integerArgument } from '../arguments/number-arguments.js';
import { argumentIs, argumentText, type Request } from '../arguments/request.js';
import { failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { claimIdleChanges } from '../feed/claim-changes.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import type { ClaimScan } from './claim-options.js';
import { ConsumerVisit, MAX_DELIVERIES } from './consumer-visit.js';
import { defineStreamCommand } from './define-stream-command.js';
import { incremented, type Int64, int64Argument } from './int64.js';
import { readStreamForWrite, reopenStream } from './open-stream.js';
import { NAME_TOO_LONG, noKeyOrGroupText } from './stream-errors.js';
import { boundArgument, MIN_ID, replyId, type StreamId } from './stream-id.js';
import { isIdleFor, MAX_NAME_BYTES } from './stream-layout.js';

export const xautoclaim = defineStreamCommand(
  {
    id: 828,
    name: 'xautoclaim',
    arity: -6,
    flags: ['write', 'fast'],
    keys: ONE_KEY,
    keyAccess: [['RW', 'delete']],
    route: 'key',
    notifications: { stored: 'xgroup-createconsumer' },
    group: 'stream',
    since: '6.2.0',
    summary:
      'Scans the pending entries from an id on and transfers the idle ones to a consumer. Returns a cursor, the entries, and the ids of deleted entries.',
    differences: `A COUNT above ${MAX_DELIVERIES} is treated as ${MAX_DELIVERIES}.`,
    complexity: 'O(log N) per pending entry examined, where N is the size of the stream.',
    arguments: [
      KEY,
      { name: 'group', type: 'string' },
      { name: 'consumer', type: 'string' },
      { name: 'min-idle-time', type: 'string' },
      { name: 'start', type: 'string' },
      { name: 'count', type: 'integer', token: 'COUNT', optional: true },
      { name: 'justid', type: 'pure-token', token: 'JUSTID', optional: true },
    ],
    tips: ['nondeterministic_output'],
    execute,
  },
  (context) => claimIdleChanges(context, parse(context.request)),
);

const DEFAULT_COUNT = 100;
/** Redis rejects a greater COUNT. */
const MAX_COUNT = 2 ** 59;
/** The scan ends after examining this many pending entries per requested entry. */
const EXAMINED_PER_CLAIM = 10;

function execute(context: StorageContext): Outcome {
  const { request, reply, nowMs } = context;
  const scan = parse(request);
  if (typeof scan === 'string') return failWith(context, scan);
  const stream = readStreamForWrite(context, 1);
  if (stream === undefined) return 'done';
  const group = stream.group(argumentText(request, 2));
  if (group === undefined) return failWith(context, noKeyOrGroupText(request, 1, 2));
  if (request.lengths[3] > MAX_NAME_BYTES) return failWith(context, NAME_TOO_LONG);

  const visit = new ConsumerVisit(context, { stream, keyIndex: 1, group, name: argumentText(request, 3) });
  const list = stream.pendingList(group.name, undefined, scan.start);
  const claimed: StreamId[] = [];
  const deleted: StreamId[] = [];
  let examined = 0;
  for (const pending of list.slice(0, scan.count * EXAMINED_PER_CLAIM)) {
    const { id } = pending;
    examined++;
    if (!stream.hasEntry(id)) {
      visit.changes.removePending(group, pending);
      deleted.push(id);
    } else if (isIdleFor(pending, scan.minIdleMs, nowMs)) {
      const deliveries = scan.isIdOnly ? pending.deliveries : incremented(pending.deliveries);
      visit.take({ id, deliveredAtMs: nowMs, deliveries }, pending);
      claimed.push(id);
    }
    if (claimed.length + deleted.length === scan.count) break;
  }
  const cursor = list.slice(examined, 1).at(0)?.id ?? MIN_ID;
  if (!visit.commit()) return 'done';
  const changed = reopenStream(context, 1);
  reply.arrayHeader(3);
  replyId(reply, cursor);
  changed.replyByIds(reply, claimed, scan.isIdOnly);
  changed.replyByIds(reply, deleted, true);
  return 'done';
}

function parse(request: Request): ClaimScan | string {
  const minIdleMs = integerArgument(request, 4);
  if (minIdleMs === undefined) return 'ERR Invalid min-idle-time argument for XAUTOCLAIM';
  const start = boundArgument(request, 5, 'start');
  if (typeof start === 'string') return start;
  let count: Int64 | undefined = DEFAULT_COUNT;
  let isIdOnly = false;
  for (let index = 6; index < request.count; index++) {
    if (argumentIs(request, index, 'justid')) {
      isIdOnly = true;
    } else if (index + 1 < request.count && argumentIs(request, index, 'count')) {
      count = int64Argument(request, ++index);
      if (count === undefined || count < 1 || count >= MAX_COUNT) return 'ERR COUNT must be > 0';
    } else {
      return errorText('SYNTAX');
    }
  }
  return { minIdleMs, start, count: Math.min(Number(count), MAX_DELIVERIES), isIdOnly };
}
