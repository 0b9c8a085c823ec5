/** Runs ZRANGE, ZRANGESTORE and the older commands that fix the kind of range and the direction. */
import { errorText } from '#libs/foundation/kernel';
import { integerArgument } from '../arguments/number-arguments.js';
import { argumentIs, type Request } from '../arguments/request.js';
import { beginPair, pairsHeader, replyKey } from '../collection/element-replies.js';
import { storeResult } from '../collection/store-result.js';
import { type Collection, ZSET_TYPE } from '../context/collections.js';
import { fail, failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import type { Outcome } from '../table/command.js';
import { memberRange, type RangeKind } from './member-range.js';

/** The options that a command's name implies. Arguments may set only those that are undefined here. */
export interface RangeForm {
  readonly kind?: RangeKind;
  readonly isReversed?: boolean;
  /** Argument 1 is a destination, and all other arguments come one later. */
  readonly isStore?: boolean;
}

/** The options of the current request. */
const options = { kind: 'rank' as RangeKind, isReversed: false, withScores: false, offset: 0, count: -1 };

export function readRange(context: StorageContext, form: RangeForm): Outcome {
  const { keyspace, reply, request } = context;
  const keyIndex = form.isStore === true ? 2 : 1;
  const error = parseOptions(request, form, keyIndex + 3) ?? parseRange(request, keyIndex);
  if (error !== undefined) return failWith(context, error);
  const set = keyspace.readCollection(keyIndex, ZSET_TYPE);
  if (set === undefined) return fail(context, 'WRONG_TYPE');
  const { kind, isReversed, withScores } = options;
  memberRange.locate(request, set, isReversed);
  if (kind !== 'rank') memberRange.limit(options.offset, options.count, isReversed);
  const { first, count } = memberRange;
  if (form.isStore === true) return storeRange(context, set, first, count);
  if (withScores) pairsHeader(reply, count);
  else reply.arrayHeader(count);
  for (let i = 0; i < count; i++) {
    const member =
      i === 0 ? set.at(isReversed ? first + count - 1 : first)! : (isReversed ? set.previous() : set.next())!;
    if (withScores) beginPair(reply);
    replyKey(reply, member);
    if (withScores) reply.score(member.score);
  }
  return 'done';
}

function storeRange(context: StorageContext, set: Collection, first: number, count: number): Outcome {
  return storeResult(context, {
    keyIndex: 1,
    type: ZSET_TYPE,
    forEach(add) {
      for (let i = 0; i < count; i++) {
        const { keyBuffer, keyOffset, keyLength, score } = (i === 0 ? set.at(first) : set.next())!;
        add(keyBuffer, keyOffset, keyLength, score);
      }
    },
  });
}

/** A reversed range by score or member names its upper bound first. */
function parseRange(request: Request, keyIndex: number): string | undefined {
  const isSwapped = options.isReversed && options.kind !== 'rank';
  return memberRange.parse(request, options.kind, keyIndex + (isSwapped ? 2 : 1), keyIndex + (isSwapped ? 1 : 2));
}

/** Fills {@link options}. Returns the text of an error, or undefined. */
function parseOptions(request: Request, form: RangeForm, first: number): string | undefined {
  let { kind, isReversed } = form;
  options.withScores = false;
  options.offset = 0;
  options.count = -1;
  for (let i = first; i < request.count; i++) {
    if (form.isStore !== true && argumentIs(request, i, 'withscores')) options.withScores = true;
    else if (i + 2 < request.count && argumentIs(request, i, 'limit')) {
      const offset = integerArgument(request, ++i);
      const count = integerArgument(request, ++i);
      if (offset === undefined || count === undefined) return errorText('NOT_AN_INTEGER');
      options.offset = offset;
      options.count = count;
    } else if (isReversed === undefined && argumentIs(request, i, 'rev')) isReversed = true;
    else if (kind === undefined && argumentIs(request, i, 'bylex')) kind = 'lex';
    else if (kind === undefined && argumentIs(request, i, 'byscore')) kind = 'score';
    else return errorText('SYNTAX');
  }
  options.kind = kind ?? 'rank';
  options.isReversed = isReversed ?? false;
  if (options.kind === 'rank' && options.count !== -1) {
    return 'ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX';
  }
  if (kind === 'lex' && options.withScores)
    return 'ERR syntax error, WITHSCORES not supported in combination with BYLEX';
  return undefined;
}
