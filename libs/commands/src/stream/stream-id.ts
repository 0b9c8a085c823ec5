/** Entry ids: two unsigned 64-bit integers, written as `milliseconds-sequence`. */
import type { ReplyWriter } from '#libs/protocol/resp';
import { argumentText, type Request } from '../arguments/request.js';
import { type Int64, narrowed, plus, UINT64_MAX } from './int64.js';

export interface StreamId {
  readonly ms: Int64;
  readonly sequence: Int64;
}

export const MIN_ID: StreamId = { ms: 0, sequence: 0 };
export const MAX_ID: StreamId = { ms: UINT64_MAX, sequence: UINT64_MAX };
export const INVALID_ID = 'ERR Invalid stream ID specified as stream command argument';

const MAX_ID_CHARS = 127;
/** Any number of this many digits is a safe integer. */
const SAFE_DIGITS = 15;
const UNSIGNED = /^[ \t-\r]*\+?\d+$/;

export function compareIds(a: StreamId, b: StreamId): number {
  if (a.ms !== b.ms) return a.ms < b.ms ? -1 : 1;
  if (a.sequence !== b.sequence) return a.sequence < b.sequence ? -1 : 1;
  return 0;
}

export function isMinId({ ms, sequence }: StreamId): boolean {
  return ms === 0 && sequence === 0;
}

export function idText({ ms, sequence }: StreamId): string {
  return `${ms}-${sequence}`;
}

export function replyId(reply: ReplyWriter, id: StreamId): void {
  const { ms, sequence } = id;
  if (typeof ms === 'number' && typeof sequence === 'number') reply.bulkPair(ms, sequence);
  else reply.bulkText(idText(id));
}

/** Returns the smallest greater id, or undefined if there is none. */
export function nextId({ ms, sequence }: StreamId): StreamId | undefined {
  if (typeof sequence === 'number' || sequence !== UINT64_MAX) return { ms, sequence: plus(sequence, 1) };
  return ms === UINT64_MAX ? undefined : { ms: plus(ms, 1), sequence: 0 };
}

/** Returns the greatest smaller id, or undefined if there is none. */
export function previousId({ ms, sequence }: StreamId): StreamId | undefined {
  if (sequence !== 0) return { ms, sequence: plus(sequence, -1) };
  return ms === 0 ? undefined : { ms: plus(ms, -1), sequence: UINT64_MAX };
}

/** Parses `5-1`, or `5` with the default sequence. Returns undefined for anything else. */
export function parseId(text: string, defaultSequence: Int64 = 0): StreamId | undefined {
  if (text.length > MAX_ID_CHARS) return undefined;
  const dash = text.indexOf('-');
  const ms = parseUnsigned(dash < 0 ? text : text.slice(0, dash));
  const sequence = dash < 0 ? defaultSequence : parseUnsigned(text.slice(dash + 1));
  return ms === undefined || sequence === undefined ? undefined : { ms, sequence };
}

/** Like {@link parseId}, but also accepts `-` and `+` for the smallest and the greatest id. */
export function parseIdOrLimit(text: string, defaultSequence: Int64 = 0): StreamId | undefined {
  if (text === '-') return MIN_ID;
  return text === '+' ? MAX_ID : parseId(text, defaultSequence);
}

export function idArgument(request: Request, index: number): StreamId | undefined {
  return parseId(argumentText(request, index));
}

/** Parses the arguments from `first` on as ids, without repetitions. Returns undefined if one is invalid. */
export function distinctIdArguments(request: Request, first: number): StreamId[] | undefined {
  const ids = new Map<string, StreamId>();
  for (let index = first; index < request.count; index++) {
    const id = idArgument(request, index);
    if (id === undefined) return undefined;
    ids.set(idText(id), id);
  }
  return [...ids.values()];
}

/** Parses one end of a range, where `(` excludes the id. Returns the outermost included id, or an error text. */
export function boundArgument(request: Request, index: number, side: 'start' | 'end'): StreamId | string {
  const text = argumentText(request, index);
  const defaultSequence = side === 'start' ? 0 : UINT64_MAX;
  if (!text.startsWith('(')) return parseIdOrLimit(text, defaultSequence) ?? INVALID_ID;
  const excluded = parseId(text.slice(1), defaultSequence);
  if (excluded === undefined) return INVALID_ID;
  return (side === 'start' ? nextId(excluded) : previousId(excluded)) ?? `ERR invalid ${side} ID for the interval`;
}

function parseUnsigned(text: string): Int64 | undefined {
  if (!UNSIGNED.test(text)) return undefined;
  if (text.length <= SAFE_DIGITS) return Number(text);
  const value = BigInt(text);
  return value > UINT64_MAX ? undefined : narrowed(value);
}
