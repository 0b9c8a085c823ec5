/** INCREX: adds to a number within bounds, and sets its expiry in the same step. */
import { errorText, latin1Bytes } from '#libs/foundation/kernel';
import { argumentIs, type Request } from '../arguments/request.js';
import { fail, failWith } from '../context/replies.js';
import { ABSENT, type EntryRef, KEEP_TTL, NO_EXPIRY, type StorageContext } from '../context/storage-context.js';
import { expirationDoc, KEY, oneOf, word } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { type Arithmetic, type BoundedIncrement, boundedSum, FLOATS, INTEGERS } from './bounded-sums.js';
import {
  expiryOfOptions,
  expiryOptionAt,
  failExpiry,
  GETEX_OPTIONS,
  isExpiryError,
  OPTION,
  TIMES,
} from './string-options.js';
import { stringValue } from './string-value.js';

export const increx = defineStorageCommand({
  id: 328,
  name: 'increx',
  arity: -2,
  route: 'key',
  flags: ['write', 'denyoom', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'access', 'update']],
  notifications: { stored: 'incrby', storedBy: eventName },
  group: 'string',
  since: '8.8.0',
  summary:
    'Adds to the number in a key and can set its expiry. Returns the new value and the applied increment. A result beyond a bound changes nothing, unless SATURATE is given. ENX keeps an existing expiry.',
  complexity: 'O(1)',
  arguments: [
    KEY,
    oneOf(
      'increment',
      [
        { name: 'float', type: 'double', token: 'BYFLOAT' },
        { name: 'integer', type: 'integer', token: 'BYINT' },
      ],
      { optional: true },
    ),
    word('SATURATE', { optional: true }),
    { name: 'lowerbound', type: 'string', token: 'LBOUND', optional: true },
    { name: 'upperbound', type: 'string', token: 'UBOUND', optional: true },
    expirationDoc(word('PERSIST')),
    word('ENX', { optional: true }),
  ],
  execute,
});

/** Each option may be given once. An index is 0 if its option is absent. */
class Options {
  isFloat = false;
  incrementIndex = 0;
  lowerIndex = 0;
  upperIndex = 0;
  saturates = false;
  /** As `expiryOptionAt` returns it. */
  expiry = 0;
  keepsExistingExpiry = false;
  /** False if an option is invalid. The fields then describe the options before it. */
  readonly isValid: boolean;

  constructor(request: Request) {
    let index = 2;
    while (index > 0 && index < request.count) {
      index = this.read(request, index);
      if (this.keepsExistingExpiry && (this.expiry & OPTION.persist) !== 0) index = 0;
    }
    this.isValid = index === request.count;
  }

  /** Returns the index after the option, or 0 if it is invalid. */
  private read(request: Request, index: number): number {
    const expiry = this.expiry === 0 ? expiryOptionAt(request, index) : 0;
    if ((expiry & GETEX_OPTIONS) !== 0) {
      this.expiry = expiry;
      return index + ((expiry & TIMES) === 0 ? 1 : 2);
    }
    if (!this.saturates && argumentIs(request, index, 'saturate')) this.saturates = true;
    else if (!this.keepsExistingExpiry && argumentIs(request, index, 'enx')) this.keepsExistingExpiry = true;
    else return index + 1 < request.count && this.readNumberOption(request, index) ? index + 2 : 0;
    return index + 1;
  }

  private readNumberOption(request: Request, index: number): boolean {
    const isFloat = argumentIs(request, index, 'byfloat');
    if (this.incrementIndex === 0 && (isFloat || argumentIs(request, index, 'byint'))) {
      this.incrementIndex = index + 1;
      this.isFloat = isFloat;
    } else if (this.lowerIndex === 0 && argumentIs(request, index, 'lbound')) this.lowerIndex = index + 1;
    else if (this.upperIndex === 0 && argumentIs(request, index, 'ubound')) this.upperIndex = index + 1;
    else return false;
    return true;
  }
}

function eventName(request: Request): string {
  return new Options(request).isFloat ? 'incrbyfloat' : 'incrby';
}

function execute(context: StorageContext): Outcome {
  const options = new Options(context.request);
  // The default increment is an integer.
  return options.isFloat ? increment(context, options, FLOATS, FLOATS.zero) : increment(context, options, INTEGERS, 1);
}

function increment<T>(context: StorageContext, options: Options, numbers: Arithmetic<T>, byDefault: T): Outcome {
  const { keyspace, reply, request } = context;
  const step = parseNumbers(request, options, numbers, byDefault);
  if (typeof step === 'string') return failWith(context, step);
  if (options.keepsExistingExpiry && (options.expiry & TIMES) === 0) {
    return failWith(context, 'ERR ENX flag requires an expiration');
  }
  const expiresAtMs = options.expiry === 0 ? KEEP_TTL : expiryOfOptions(context, options.expiry);
  if (isExpiryError(expiresAtMs)) return failExpiry(context, expiresAtMs, 'increx');

  const ref = keyspace.lookupForWrite(1);
  const value = stringValue(context, ref);
  if (value === undefined) return fail(context, 'WRONG_TYPE');
  const current = ref === ABSENT ? numbers.zero : numbers.parse(value.buffer, value.valueOffset, value.valueLength);
  if (current === undefined) return failWith(context, numbers.invalidValue);
  if (!numbers.isInRange(current)) return failWith(context, 'ERR value cannot be Infinity');
  const result = boundedSum(numbers, current, step);
  let applied = numbers.zero;
  if (result !== undefined) {
    applied = numbers.isInRange(result) ? numbers.subtract(result, current) : result;
    if (!numbers.isInRange(applied)) return failWith(context, numbers.excessiveIncrement);
    if (!store(context, ref, numbers.text(result), expiryChange(context, ref, options, expiresAtMs))) return 'done';
  }
  reply.arrayHeader(2);
  numbers.reply(reply, result ?? current);
  numbers.reply(reply, applied);
  return 'done';
}

/** Reports errors in the order of Redis: the increment, the syntax, and then the bounds. */
function parseNumbers<T>(
  request: Request,
  options: Options,
  numbers: Arithmetic<T>,
  byDefault: T,
): BoundedIncrement<T> | string {
  const numberAt = (index: number, absent: T): T | undefined =>
    index === 0 ? absent : numbers.parse(request.buffer, request.offsets[index], request.lengths[index]);
  const step = numberAt(options.incrementIndex, byDefault);
  if (step === undefined) return `ERR Increment ${numbers.invalidArgument}`;
  if (!numbers.isInRange(step)) return 'ERR BYFLOAT increment cannot be Infinity';
  if (!options.isValid) return errorText('SYNTAX');
  const lower = numberAt(options.lowerIndex, numbers.min);
  if (lower === undefined) return `ERR LBOUND ${numbers.invalidArgument}`;
  const upper = numberAt(options.upperIndex, numbers.max);
  if (upper === undefined) return `ERR UBOUND ${numbers.invalidArgument}`;
  if (numbers.isLess(upper, lower)) return "ERR LBOUND can't be greater than UBOUND";
  return { increment: step, lower, upper, saturates: options.saturates };
}

/** Returns the requested expiry, or KEEP_TTL if the request does not change it. */
function expiryChange({ keyspace }: StorageContext, ref: EntryRef, options: Options, expiresAtMs: number): number {
  const hasExpiry = ref !== ABSENT && keyspace.view(ref).expiresAtMs !== NO_EXPIRY;
  return (hasExpiry ? options.keepsExistingExpiry : expiresAtMs === NO_EXPIRY) ? KEEP_TTL : expiresAtMs;
}

/** An expiry in the past deletes the key. Returns false as `setString` does. */
function store({ keyspace, nowMs }: StorageContext, ref: EntryRef, text: string, expiresAtMs: number): boolean {
  if (expiresAtMs > NO_EXPIRY && expiresAtMs <= nowMs) {
    if (ref !== ABSENT) keyspace.remove(1, ref, 'deleted');
    return true;
  }
  const digits = latin1Bytes(text);
  // The value gets a new expiry at once, so that a full store cannot leave a counter without one.
  if (!keyspace.setString(1, digits, 0, digits.length, expiresAtMs === NO_EXPIRY ? KEEP_TTL : expiresAtMs))
    return false;
  if (expiresAtMs === KEEP_TTL) return true;
  // Whether the expiry changes depends on the entry, so an event of its own produces `expire` or `persist`.
  const stored = keyspace.lookupForWrite(1);
  return stored === ABSENT || keyspace.setExpiry(1, stored, expiresAtMs);
}
