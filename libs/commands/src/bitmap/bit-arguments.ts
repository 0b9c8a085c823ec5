/** Bit offsets and ranges in requests. Bit 0 is the most significant bit of the first byte. */
import { BOUNDS } from '#libs/foundation/kernel';
import { parseInteger } from '#libs/protocol/resp';
import { argumentIs, type Request } from '../arguments/request.js';
import { oneOf, word } from '../table/argument-docs.js';
import type { ArgumentDoc } from '../table/command-row.js';

export const BIT_OFFSET_ERROR = 'ERR bit offset is not an integer or out of range';
const MAX_BIT_OFFSET = BOUNDS.maxConfigurableValueBytes * 8 - 1;
const NUMBER_SIGN = 0x23;

export const OFFSET: ArgumentDoc = { name: 'offset', type: 'integer' };
export const START: ArgumentDoc = { name: 'start', type: 'integer' };
export const END: ArgumentDoc = { name: 'end', type: 'integer' };
export const UNIT: ArgumentDoc = oneOf('index_unit', [word('BYTE'), word('BIT')], { optional: true, since: '7.0.0' });

/** Returns undefined for an invalid offset. Given a `fieldBits`, the form `#n` means the nth field of that width. */
export function bitOffsetArgument(
  { buffer, offsets, lengths }: Request,
  index: number,
  fieldBits = 0,
): number | undefined {
  const prefix = fieldBits > 0 && lengths[index] > 0 && buffer[offsets[index]] === NUMBER_SIGN ? 1 : 0;
  const number = parseInteger(buffer, offsets[index] + prefix, lengths[index] - prefix);
  if (number === undefined) return undefined;
  const offset = prefix === 0 ? number : number * fieldBits;
  return offset >= 0 && offset <= MAX_BIT_OFFSET ? offset : undefined;
}

/** Returns the bits per position: 8 for BYTE or a missing argument, 1 for BIT, and undefined for any other word. */
export function unitArgument(request: Request, index: number): number | undefined {
  if (index >= request.count || argumentIs(request, index, 'byte')) return 8;
  return argumentIs(request, index, 'bit') ? 1 : undefined;
}

/** The bits from `from` to before `to`. Empty if `from >= to`. */
export interface BitRange {
  readonly from: number;
  readonly to: number;
}

/** Clamps inclusive positions to a string of `byteLength` bytes. A negative position counts from the end. */
export function bitRange(start: number, end: number, unitBits: number, byteLength: number): BitRange {
  const count = (byteLength * 8) / unitBits;
  const first = Math.max(start < 0 ? count + start : start, 0);
  const last = Math.min(Math.max(end < 0 ? count + end : end, 0), count - 1);
  return { from: first * unitBits, to: (last + 1) * unitBits };
}
