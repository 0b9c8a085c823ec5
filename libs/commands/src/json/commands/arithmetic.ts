/** JSON.NUMINCRBY, JSON.NUMMULTBY and JSON.NUMPOWBY. The result is an integer if both operands are, and a double otherwise. */
import { INT64_MAX, INT64_MIN } from '#libs/foundation/kernel';
import type { StorageContext } from '../../context/storage-context.js';
import { KEY } from '../../table/argument-docs.js';
import { replaceValue } from '../document/edits.js';
import { type JsonNode, nodeOf } from '../document/node.js';
import { PATH, pathArgument, valueArgument } from '../json-arguments.js';
import { commit, defineJsonWrite, PER_MATCH, rootForWrite } from '../json-command.js';
import { editMatches, lastResult } from '../matches.js';
import { replyListText, replyNumber, replyText } from '../text-replies.js';
import { JsonError } from '../value/json-error.js';
import { encodeFloat, encodeInteger, readNumber, UINT64_MAX } from '../value/numbers.js';
import { detached, type Span } from '../value/span.js';

interface Operation {
  readonly ofDoubles: (a: number, b: number) => number;
  /** Returns undefined if the result is no integer. */
  readonly ofIntegers: (a: bigint, b: bigint) => bigint | undefined;
  /** Whether a result of `ofDoubles` for two integers is exact if it is a safe integer. */
  readonly isExact: boolean;
}

/** Any base except 0, 1 and -1 overflows before this exponent, and those three depend only on its parity. */
const OVERFLOWING_EXPONENT = 64n;

const SUM: Operation = { ofDoubles: (a, b) => a + b, ofIntegers: (a, b) => a + b, isExact: true };
const PRODUCT: Operation = { ofDoubles: (a, b) => a * b, ofIntegers: (a, b) => a * b, isExact: true };
const POWER: Operation = {
  ofDoubles: (a, b) => a ** b,
  ofIntegers: (a, b) => (b < 0n ? undefined : a ** (b > OVERFLOWING_EXPONENT ? OVERFLOWING_EXPONENT + (b % 2n) : b)),
  isExact: false,
};

const ROW = { arity: 4, complexity: PER_MATCH, arguments: [KEY, PATH, { name: 'value', type: 'double' }] } as const;

export const jsonNumincrby = defineJsonWrite({
  ...ROW,
  id: 1428,
  name: 'json.numincrby',
  summary: 'Adds to the numbers at a path, and returns the results.',
  run: (context) => run(context, SUM),
});

export const jsonNummultby = defineJsonWrite({
  ...ROW,
  id: 1429,
  name: 'json.nummultby',
  summary: 'Multiplies the numbers at a path, and returns the results.',
  run: (context) => run(context, PRODUCT),
});

export const jsonNumpowby = defineJsonWrite({
  ...ROW,
  id: 1430,
  name: 'json.numpowby',
  summary: 'Raises the numbers at a path to a power, and returns the results.',
  run: (context) => run(context, POWER),
});

function run(context: StorageContext, operation: Operation): void {
  const { request, reply } = context;
  const root = rootForWrite(context);
  const path = pathArgument(request, 2);
  const operand = nodeOf(valueArgument(context, 3));
  if (!operand.isNumber) throw new JsonError('ERR the value is not a number');
  const results = editMatches(root, path, isNumber, (node) => {
    const result = calculate(operation, node, operand);
    replaceValue(node, result);
    // Many results would keep the scratch memory of all edits alive.
    return nodeOf(path.isStatic ? result : detached(result));
  });
  if (reply.version === 3) {
    reply.arrayHeader(results.length);
    for (const result of results) {
      if (result === undefined) reply.nullBulk();
      else replyNumber(reply, result);
    }
  } else if (path.isLegacy) replyText(reply, lastResult(results, path, 'a number'));
  else replyListText(reply, results);
  commit(context, root.pages);
}

function isNumber(node: JsonNode): boolean {
  return node.isNumber;
}

function calculate({ ofDoubles, ofIntegers, isExact }: Operation, left: JsonNode, right: JsonNode): Span {
  const a = readNumber(left.tag, left);
  const b = readNumber(right.tag, right);
  const double = ofDoubles(Number(a), Number(b));
  if (left.type === 'integer' && right.type === 'integer') {
    const isSafe = isExact && typeof a === 'number' && typeof b === 'number' && Number.isSafeInteger(double);
    if (isSafe) return encodeInteger(double);
    const integer = ofIntegers(BigInt(a), BigInt(b));
    if (integer !== undefined) {
      // As in Redis, two signed integers never give an unsigned one.
      const max = a > INT64_MAX || b > INT64_MAX ? UINT64_MAX : INT64_MAX;
      if (integer < INT64_MIN || integer > max) throw new JsonError('ERR numeric overflow');
      return encodeInteger(integer);
    }
  }
  if (!Number.isFinite(double)) throw new JsonError('ERR result is not a number');
  return encodeFloat(double);
}
