/** Ranges of a sorted set by rank, by score and by member. */
import { errorText, compareBytes } from '#libs/foundation/kernel';
import { integerArgument } from '../arguments/number-arguments.js';
import type { Request } from '../arguments/request.js';
import { rangeLength, rangeStart } from '../collection/collection-arguments.js';
import { parseLooseDouble } from '../collection/loose-double.js';
import { type Collection, ZSET_TYPE } from '../context/collections.js';
import { fail, failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import type { Outcome } from '../table/command.js';

export type RangeKind = 'rank' | 'score' | 'lex';

const OPEN_PARENTHESIS = 0x28;
const OPEN_BRACKET = 0x5b;
const PLUS = 0x2b;
const MINUS = 0x2d;

/** A range that is parsed from a request and then located in a sorted set. One object serves all operations. */
class MemberRange {
  /** After {@link locate}: the lowest rank in the range, and the number of members in it. */
  first = 0;
  count = 0;
  private kind: RangeKind = 'rank';
  private minIndex = 0;
  private maxIndex = 0;
  private min = 0;
  private max = 0;

  /** Returns the text of an error, or undefined. */
  parse(request: Request, kind: RangeKind, minIndex: number, maxIndex: number): string | undefined {
    this.kind = kind;
    this.minIndex = minIndex;
    this.maxIndex = maxIndex;
    if (kind === 'lex') {
      const isValid = isLexBound(request, minIndex) && isLexBound(request, maxIndex);
      return isValid ? undefined : 'ERR min or max not valid string range item';
    }
    const parseBound = kind === 'rank' ? integerArgument : scoreBound;
    const min = parseBound(request, minIndex);
    const max = parseBound(request, maxIndex);
    if (min === undefined || max === undefined) {
      return kind === 'rank' ? errorText('NOT_AN_INTEGER') : 'ERR min or max is not a float';
    }
    this.min = min;
    this.max = max;
    return undefined;
  }

  /** With `isReversed`, the ranks of a range by rank count from the highest score. */
  locate(request: Request, set: Collection, isReversed = false): void {
    const { kind, min, max, minIndex, maxIndex } = this;
    if (kind === 'rank') {
      const start = rangeStart(min, set.count);
      this.count = rangeLength(min, max, set.count);
      this.first = isReversed ? set.count - start - this.count : start;
      return;
    }
    const skipsMin = isExclusive(request, minIndex);
    const includesMax = !isExclusive(request, maxIndex);
    this.first = kind === 'score' ? set.countBelow(min, skipsMin) : countBelowMember(set, request, minIndex, skipsMin);
    const end =
      kind === 'score' ? set.countBelow(max, includesMax) : countBelowMember(set, request, maxIndex, includesMax);
    this.count = Math.max(end - this.first, 0);
  }

  /** Applies LIMIT. A negative offset leaves nothing, and a negative count is no limit. */
  limit(offset: number, count: number, isReversed: boolean): void {
    const skipped = offset < 0 ? this.count : Math.min(offset, this.count);
    const kept = count < 0 ? this.count - skipped : Math.min(count, this.count - skipped);
    this.first += isReversed ? this.count - skipped - kept : skipped;
    this.count = kept;
  }
}

export const memberRange = new MemberRange();

/** Runs ZCOUNT or ZLEXCOUNT. */
export function countRange(context: StorageContext, kind: RangeKind): Outcome {
  const { keyspace, reply, request } = context;
  const error = memberRange.parse(request, kind, 2, 3);
  if (error !== undefined) return failWith(context, error);
  const set = keyspace.readCollection(1, ZSET_TYPE);
  if (set === undefined) return fail(context, 'WRONG_TYPE');
  memberRange.locate(request, set);
  reply.integer(memberRange.count);
  return 'done';
}

/** Runs ZREMRANGEBYRANK, ZREMRANGEBYSCORE or ZREMRANGEBYLEX. */
export function removeRange(context: StorageContext, kind: RangeKind): Outcome {
  const { keyspace, reply, request } = context;
  const error = memberRange.parse(request, kind, 2, 3);
  if (error !== undefined) return failWith(context, error);
  const set = keyspace.writeCollection(1, ZSET_TYPE);
  if (set === undefined) return fail(context, 'WRONG_TYPE');
  keyspace.noteMissedDeletion(1);
  memberRange.locate(request, set);
  const mutation = keyspace.mutation(1, ZSET_TYPE);
  if (memberRange.count > 0) mutation.removeRange(memberRange.first, memberRange.count);
  if (keyspace.mutate(mutation)) reply.integer(mutation.removed);
  return 'done';
}

function isExclusive({ buffer, offsets, lengths }: Request, index: number): boolean {
  return lengths[index] > 0 && buffer[offsets[index]] === OPEN_PARENTHESIS;
}

function scoreBound(request: Request, index: number): number | undefined {
  const skipped = isExclusive(request, index) ? 1 : 0;
  return parseLooseDouble(request.buffer, request.offsets[index] + skipped, request.lengths[index] - skipped);
}

function isLexBound({ buffer, offsets, lengths }: Request, index: number): boolean {
  if (lengths[index] === 0) return false;
  const mark = buffer[offsets[index]];
  return (
    mark === OPEN_PARENTHESIS || mark === OPEN_BRACKET || (lengths[index] === 1 && (mark === PLUS || mark === MINUS))
  );
}

/** A binary search. As in Redis, the result is meaningful only if all members have the same score. */
function countBelowMember(
  set: Collection,
  { buffer, offsets, lengths }: Request,
  index: number,
  isInclusive: boolean,
): number {
  const mark = buffer[offsets[index]];
  if (mark === MINUS) return 0;
  if (mark === PLUS) return set.count;
  let low = 0;
  let high = set.count;
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    const { keyBuffer, keyOffset, keyLength } = set.at(middle)!;
    const order = compareBytes(keyBuffer, keyOffset, keyLength, buffer, offsets[index] + 1, lengths[index] - 1);
    if (order < 0 || (isInclusive && order === 0)) low = middle + 1;
    else high = middle;
  }
  return low;
}
