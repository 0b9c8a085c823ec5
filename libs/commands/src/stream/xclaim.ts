/** XCLAIM: changes the owner of pending entries, and drops those whose entry no longer exists. */
import { integerArgument } from '../arguments/number-arguments.js';
import { argumentIs, argumentText, quotedText, type Request } from '../arguments/request.js';
import { failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { claimChanges } from '../feed/claim-changes.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import type { Claim } from './claim-options.js';
import { ConsumerVisit } from './consumer-visit.js';
import { defineStreamCommand } from './define-stream-command.js';
import { incremented, int64Argument } from './int64.js';
import { readStreamForWrite, reopenStream } from './open-stream.js';
import { NAME_TOO_LONG, noKeyOrGroupText } from './stream-errors.js';
import { compareIds, idArgument, idText, INVALID_ID, MIN_ID, type StreamId } from './stream-id.js';
import { isIdleFor, MAX_NAME_BYTES, type Pending } from './stream-layout.js';

export const xclaim = defineStreamCommand(
  {
    id: 827,
    name: 'xclaim',
    arity: -6,
    flags: ['write', 'fast'],
    keys: ONE_KEY,
    keyAccess: [['RW', 'update']],
    route: 'key',
    notifications: { stored: 'xgroup-createconsumer' },
    group: 'stream',
    since: '5.0.0',
    summary: 'Transfers pending entries that have been idle long enough to a consumer, and returns them.',
    complexity: 'O(log N) per id, where N is the size of the stream.',
    arguments: [
      KEY,
      { name: 'group', type: 'string' },
      { name: 'consumer', type: 'string' },
      { name: 'min-idle-time', type: 'string' },
      { name: 'id', type: 'string', multiple: true },
      { name: 'ms', type: 'integer', token: 'IDLE', optional: true },
      { name: 'unix-time-milliseconds', type: 'unix-time', token: 'TIME', optional: true },
      { name: 'count', type: 'integer', token: 'RETRYCOUNT', optional: true },
      { name: 'force', type: 'pure-token', token: 'FORCE', optional: true },
      { name: 'justid', type: 'pure-token', token: 'JUSTID', optional: true },
      { name: 'id', type: 'string', token: 'LASTID', optional: true },
    ],
    tips: ['nondeterministic_output'],
    execute,
  },
  (context) => claimChanges(context, parse(context.request, context.nowMs)),
);

function execute(context: StorageContext): Outcome {
  const { request, reply, nowMs } = context;
  const stream = readStreamForWrite(context, 1);
  if (stream === undefined) return 'done';
  const group = stream.group(argumentText(request, 2));
  if (group === undefined) return failWith(context, noKeyOrGroupText(request, 1, 2));
  const claim = parse(request, nowMs);
  if (typeof claim === 'string') return failWith(context, claim);
  if (request.lengths[3] > MAX_NAME_BYTES) return failWith(context, NAME_TOO_LONG);

  const visit = new ConsumerVisit(context, { stream, keyIndex: 1, group, name: argumentText(request, 3) });
  if (compareIds(claim.lastId, group.lastId) > 0) visit.changes.setGroup({ ...group, lastId: claim.lastId });
  // An id can be given twice, and the stream does not show this command's changes yet.
  const changed = new Map<string, Pending | undefined>();
  const claimed: StreamId[] = [];
  for (const id of claim.ids) {
    const text = idText(id);
    const pending = changed.has(text) ? changed.get(text) : stream.pending(group.name, id);
    if (!stream.hasEntry(id)) {
      if (pending !== undefined) visit.changes.removePending(group, pending);
      changed.set(text, undefined);
    } else if (pending === undefined ? claim.isForced : isIdleFor(pending, claim.minIdleMs, nowMs)) {
      const before = pending?.deliveries ?? 1;
      const counted = claim.isIdOnly ? before : incremented(before);
      const deliveries = claim.deliveries >= 0 ? claim.deliveries : counted;
      const taken = { id, consumer: visit.name, deliveredAtMs: claim.deliveredAtMs, deliveries };
      visit.take(taken, pending);
      changed.set(text, taken);
      claimed.push(id);
    }
  }
  if (visit.commit()) reopenStream(context, 1).replyByIds(reply, claimed, claim.isIdOnly);
  return 'done';
}

function parse(request: Request, nowMs: number): Claim | string {
  const minIdleMs = integerArgument(request, 4);
  if (minIdleMs === undefined) return 'ERR Invalid min-idle-time argument for XCLAIM';
  const claim: Claim = {
    minIdleMs,
    ids: [],
    deliveredAtMs: nowMs,
    deliveries: -1,
    isForced: false,
    isIdOnly: false,
    lastId: MIN_ID,
  };
  let index = 5;
  for (; index < request.count; index++) {
    const id = idArgument(request, index);
    if (id === undefined) break;
    claim.ids.push(id);
  }
  for (; index < request.count; index++) {
    if (argumentIs(request, index, 'force')) claim.isForced = true;
    else if (argumentIs(request, index, 'justid')) claim.isIdOnly = true;
    else {
      const error = readValueOption(request, index++, claim, nowMs);
      if (error !== undefined) return error;
    }
  }
  if (claim.deliveredAtMs < 0 || claim.deliveredAtMs > nowMs) claim.deliveredAtMs = nowMs;
  return claim;
}

/** Reads an option that takes a value into `claim`. Returns an error text if it is invalid. */
function readValueOption(request: Request, index: number, claim: Claim, nowMs: number): string | undefined {
  const name = ['idle', 'time', 'retrycount', 'lastid'].find((word) => argumentIs(request, index, word));
  if (name === undefined || index + 1 === request.count)
    return `ERR Unrecognized XCLAIM option '${quotedText(request, index)}'`;
  if (name === 'lastid') {
    const id = idArgument(request, index + 1);
    if (id === undefined) return INVALID_ID;
    claim.lastId = id;
    return undefined;
  }
  const value = int64Argument(request, index + 1);
  if (value === undefined) return `ERR Invalid ${name.toUpperCase()} option argument for XCLAIM`;
  if (name === 'retrycount') claim.deliveries = value;
  else claim.deliveredAtMs = name === 'idle' ? nowMs - Number(value) : Number(value);
  return undefined;
}
