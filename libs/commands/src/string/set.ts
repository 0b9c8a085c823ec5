import { errorText } from '#libs/foundation/kernel';
import { expirationDoc, KEY, oneOf, VALUE, word } from '../table/argument-docs.js';
import { type KeyAccess, ONE_KEY } from '../table/command-row.js';
import type { Outcome, StorageCommand } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { dropReply, fail, failWith } from '../context/replies.js';
import { ABSENT, type EntryRef, type StorageContext, STRING_TYPE } from '../context/storage-context.js';
import { argumentIs, type Request } from '../arguments/request.js';
import { compare, COMPARISON_ARGUMENTS, comparisonAt } from './comparison.js';
import { storeValue } from './store-value.js';
import {
  comparisonIndex,
  expiryOfOptions,
  failExpiry,
  isExpiryError,
  OPTION,
  parseStringOptions,
  SET_OPTIONS,
  SYNTAX_ERROR,
  TIMES,
} from './string-options.js';
import { stringValue } from './string-value.js';

/** SET key value [NX | XX | IFEQ v | IFNE v | IFDEQ d | IFDNE d] [GET] [EX s | PX ms | EXAT s | PXAT ms | KEEPTTL]: options in any order. */
export const set: StorageCommand = defineStorageCommand({
  id: 301,
  name: 'set',
  arity: -3,
  route: 'key',
  flags: ['write', 'denyoom'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'access', 'update', 'variable_flags']],
  keyAccessOf,
  notifications: { stored: 'set', setsExpiry: hasExpiryOption },
  overwritesValue: hasNoOptions,
  group: 'string',
  since: '1.0.0',
  summary: 'Sets the string value of a key, whatever its type. Options add a condition or an expiry.',
  complexity: 'O(1)',
  arguments: [
    KEY,
    VALUE,
    oneOf('condition', [word('NX'), word('XX'), ...COMPARISON_ARGUMENTS], { optional: true, since: '2.6.12' }),
    word('GET', { optional: true, since: '6.2.0' }),
    expirationDoc(word('KEEPTTL', { since: '6.0.0' })),
  ],
  execute,
});

const OVERWRITES: readonly KeyAccess[] = ['OW', 'update'];
const COMPARES: readonly KeyAccess[] = ['RW', 'update'];

/** SET returns the old value only with the GET option. As in Redis, a comparison needs no right to read. */
function keyAccessOf(request: Request): readonly KeyAccess[] {
  for (let i = 3; i < request.count; i++) if (argumentIs(request, i, 'get')) return set.keyAccess[0];
  return comparisonIndex(request, 3) === 0 ? OVERWRITES : COMPARES;
}

function hasNoOptions(request: Request): boolean {
  return request.count === 3;
}

function hasExpiryOption(request: Request): boolean {
  return (parseStringOptions(request, 3, SET_OPTIONS) & TIMES) !== 0;
}

function execute(context: StorageContext): Outcome {
  const options = parseStringOptions(context.request, 3, SET_OPTIONS);
  if (options === SYNTAX_ERROR) return fail(context, 'SYNTAX');
  const expiresAtMs = expiryOfOptions(context, options);
  if (isExpiryError(expiresAtMs)) return failExpiry(context, expiresAtMs, 'set');
  if ((options & OPTION.get) !== 0) return setAndGet(context, options, expiresAtMs);
  if ((options & (OPTION.nx | OPTION.xx | OPTION.comparison)) !== 0) {
    const holds = checkCondition(context, options, context.keyspace.lookupForWrite(1));
    if (typeof holds === 'string') return failWith(context, holds);
    if (!holds) {
      context.reply.nullBulk();
      return 'done';
    }
  }
  if (storeValue(context, 1, 2, expiresAtMs)) context.reply.ok();
  return 'done';
}

/** Returns whether the key may be set, or an error text. */
function checkCondition(context: StorageContext, options: number, ref: EntryRef): boolean | string {
  const isAllowed = (options & (ref === ABSENT ? OPTION.xx : OPTION.nx)) === 0;
  if ((options & OPTION.comparison) === 0) return isAllowed;
  const index = comparisonIndex(context.request, 3);
  const comparison = comparisonAt(context.request, index)!;
  if (!isAllowed || ref === ABSENT) return isAllowed && !comparison.wantsEqual;
  const value = stringValue(context, ref);
  return value === undefined ? errorText('WRONG_TYPE') : compare(context, comparison, index + 1, value);
}

/**
 * The old value is written to the reply first, because the change overwrites it. If the change fails, its error
 * replaces that reply.
 */
function setAndGet(context: StorageContext, options: number, expiresAtMs: number): Outcome {
  const { keyspace, reply } = context;
  const start = reply.length;
  const ref = keyspace.lookup(1);
  const holds = checkCondition(context, options, ref);
  if (typeof holds === 'string') return failWith(context, holds);
  if (ref === ABSENT) {
    reply.nullBulk();
  } else {
    const view = keyspace.view(ref);
    if (view.type !== STRING_TYPE) return fail(context, 'WRONG_TYPE');
    reply.bulk(view.buffer, view.valueOffset, view.valueLength);
  }
  if (!holds) return 'done';
  const end = reply.length;
  if (!storeValue(context, 1, 2, expiresAtMs)) dropReply(reply, start, end);
  return 'done';
}

/** GETSET and `SET … GET` are the same. */
export function replaceAndGet(context: StorageContext, expiresAtMs: number): Outcome {
  return setAndGet(context, OPTION.get, expiresAtMs);
}
