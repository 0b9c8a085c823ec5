/** MSETEX: sets several keys with one expiry, all or none of them. */
import { errorText, latin1Text } from '#libs/foundation/kernel';
import { integerArgument } from '../arguments/number-arguments.js';
import { argumentIs, type Request } from '../arguments/request.js';
import { failWith } from '../context/replies.js';
import { ABSENT, type StorageContext } from '../context/storage-context.js';
import {
  errorReply,
  integerReply,
  isErrorReply,
  type SpanningRequest,
  type Steps,
} from '../cross-partition/cross-partition-form.js';
import { existenceSteps, runShares } from '../cross-partition/shares.js';
import { expirationDoc, KEY_VALUES, oneOf, word } from '../table/argument-docs.js';
import { numkeysArgument } from '../table/command-keys.js';
import { countedPairs } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { admitPairs } from './store-pairs.js';
import {
  expiryErrorText,
  expiryOfOptions,
  isExpiryError,
  MSETEX_OPTIONS,
  OPTION,
  parseStringOptions,
  SYNTAX_ERROR,
  TIMES,
} from './string-options.js';

export const msetex = defineStorageCommand({
  id: 313,
  name: 'msetex',
  arity: -4,
  route: 'key',
  crossPartition: runAcross,
  flags: ['write', 'denyoom', 'movablekeys'],
  keys: countedPairs(1),
  keyAccess: [['OW', 'update']],
  notifications: { stored: 'set', setsExpiry: hasExpiryOption, isExpiryFirst: true },
  group: 'string',
  since: '8.4.0',
  summary:
    'Sets the string values of several keys with one expiry. With NX or XX, it sets them only if none or all of them exist. Returns 1 if it set them.',
  differences: 'Keys in different partitions can expire a few milliseconds apart.',
  complexity: 'O(N) where N is the number of keys.',
  arguments: [
    { name: 'numkeys', type: 'integer' },
    KEY_VALUES,
    oneOf('condition', [word('NX'), word('XX')], { optional: true }),
    expirationDoc(word('KEEPTTL')),
  ],
  execute,
});

const FIRST_KEY = 2;
const MAX_NUMKEYS = 2 ** 31 - 1;

interface Plan {
  /** The index after the last value. */
  readonly end: number;
  readonly options: number;
  readonly expiresAtMs: number;
}

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  const plan = parse(context);
  if (typeof plan === 'string') return failWith(context, plan);
  const { end, options, expiresAtMs } = plan;
  for (let i = FIRST_KEY; i < end && (options & (OPTION.nx | OPTION.xx)) !== 0; i += 2) {
    if ((options & (keyspace.lookupForWrite(i) === ABSENT ? OPTION.xx : OPTION.nx)) === 0) continue;
    reply.integer(0);
    return 'done';
  }
  if (!admitPairs(context, FIRST_KEY, end, (options & TIMES) !== 0)) return 'done';
  // A large value in the request's own buffer may be stored in place. That would overwrite `numkeys`, which is read again.
  const values = request.buffer.subarray();
  for (let i = FIRST_KEY; i < end; i += 2) {
    if (!keyspace.setString(i, values, request.offsets[i + 1], request.lengths[i + 1], expiresAtMs)) return 'done';
  }
  reply.integer(1);
  return 'done';
}

function parse(context: Pick<StorageContext, 'request' | 'nowMs' | 'aheadMs'>): Plan | string {
  const { request } = context;
  const count = integerArgument(request, 1);
  if (count === undefined || count < 1 || count > MAX_NUMKEYS) return 'ERR invalid numkeys value';
  if (numkeysArgument(request, 1, 2) === undefined) return 'ERR wrong number of key-value pairs';
  const end = FIRST_KEY + 2 * count;
  const options = parseStringOptions(request, end, MSETEX_OPTIONS);
  if (options === SYNTAX_ERROR) return errorText('SYNTAX');
  const expiresAtMs = expiryOfOptions(context, options);
  return isExpiryError(expiresAtMs) ? expiryErrorText(expiresAtMs, 'msetex') : { end, options, expiresAtMs };
}

function hasExpiryOption(request: Request): boolean {
  const end = FIRST_KEY + 2 * (numkeysArgument(request, 1, 2) ?? 0);
  return (parseStringOptions(request, end, MSETEX_OPTIONS) & TIMES) !== 0;
}

/** Checks the condition on all partitions first, so that either every share is stored or none. */
function* runAcross(spanning: SpanningRequest): Steps {
  const { request, words, keys } = spanning;
  // Only the errors matter here. Each node calculates the expiry from its own clock.
  const plan = parse({ request, nowMs: 0, aheadMs: 0 });
  if (typeof plan === 'string') return errorReply(plan);
  if ((plan.options & (OPTION.nx | OPTION.xx)) !== 0) {
    const counts = yield existenceSteps(spanning);
    const error = counts.find(isErrorReply);
    if (error !== undefined) return error;
    const existing = counts.reduce((sum, reply) => sum + Number(latin1Text(reply, 1, reply.length - 3)), 0);
    if (existing !== ((plan.options & OPTION.nx) === 0 ? keys.length : 0)) return integerReply(0);
  }
  // A key can expire after the check, so the shares have no condition.
  const expiry = words.slice(plan.end).filter((_, i) => !isCondition(request, plan.end + i));
  const shares = yield* runShares(spanning, (pairs) => ['msetex', String(pairs.length / 2), ...pairs, ...expiry]);
  return shares.map(({ reply }) => reply).find(isErrorReply) ?? integerReply(1);
}

function isCondition(request: Request, index: number): boolean {
  return argumentIs(request, index, 'nx') || argumentIs(request, index, 'xx');
}
