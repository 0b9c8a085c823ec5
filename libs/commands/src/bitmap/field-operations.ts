/** Parses the operations of BITFIELD and BITFIELD_RO. */
import { errorText } from '#libs/foundation/kernel';
import { parseInt64, parseInteger } from '#libs/protocol/resp';
import { argumentIs, type Request } from '../arguments/request.js';
import { BIT_OFFSET_ERROR, bitOffsetArgument } from './bit-arguments.js';

/** Bounds the objects that one command holds. */
const MAX_OPERATIONS = 262_144;
const TYPE_ERROR = 'ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.';
const ACTIONS = ['get', 'set', 'incrby'] as const;
const OVERFLOWS = ['wrap', 'sat', 'fail'] as const;
const LETTER_I = 0x69;
const LETTER_U = 0x75;

export interface FieldOperation {
  readonly action: (typeof ACTIONS)[number];
  readonly isSigned: boolean;
  readonly bits: number;
  /** The offset of the field's most significant bit. */
  readonly offset: number;
  /** The value of SET or the increment of INCRBY. */
  readonly operand: bigint;
  readonly overflow: (typeof OVERFLOWS)[number];
}

/** Returns the request's operations, or the text of an error. */
export function parseOperations(request: Request): readonly FieldOperation[] | string {
  const operations: FieldOperation[] = [];
  let overflow: FieldOperation['overflow'] | undefined = 'wrap';
  for (let at = 2; at < request.count;) {
    if (argumentIs(request, at, 'overflow') && at + 1 < request.count) {
      overflow = OVERFLOWS.find((name) => argumentIs(request, at + 1, name));
      if (overflow === undefined) return 'ERR Invalid OVERFLOW type specified';
      at += 2;
      continue;
    }
    const operation = parseOperation(request, at, overflow);
    if (typeof operation === 'string') return operation;
    if (operations.push(operation) > MAX_OPERATIONS) return `ERR BITFIELD accepts at most ${MAX_OPERATIONS} operations`;
    at += operation.action === 'get' ? 3 : 4;
  }
  return operations;
}

function parseOperation(request: Request, at: number, overflow: FieldOperation['overflow']): FieldOperation | string {
  const { buffer, offsets, lengths } = request;
  const action = ACTIONS.find((name) => argumentIs(request, at, name));
  if (action === undefined || at + (action === 'get' ? 3 : 4) > request.count) return errorText('SYNTAX');
  const letter = lengths[at + 1] > 1 ? buffer[offsets[at + 1]] : 0;
  if (letter !== LETTER_I && letter !== LETTER_U) return TYPE_ERROR;
  const isSigned = letter === LETTER_I;
  const bits = parseInteger(buffer, offsets[at + 1] + 1, lengths[at + 1] - 1);
  if (bits === undefined || bits < 1 || bits > (isSigned ? 64 : 63)) return TYPE_ERROR;
  const offset = bitOffsetArgument(request, at + 2, bits);
  if (offset === undefined) return BIT_OFFSET_ERROR;
  const operand = action === 'get' ? 0n : parseInt64(buffer, offsets[at + 3], lengths[at + 3]);
  if (operand === undefined) return errorText('NOT_AN_INTEGER');
  return { action, isSigned, bits, offset, operand, overflow };
}

export function isWrite(operation: FieldOperation): boolean {
  return operation.action !== 'get';
}
