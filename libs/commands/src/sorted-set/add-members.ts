/** Adds scored members for ZADD, ZINCRBY and GEOADD. */
import { parseDouble } from '#libs/protocol/resp';
import type { Request } from '../arguments/request.js';
import { findArgument } from '../collection/collection-arguments.js';
import { hashSeedOf, WORKING_SET_ERROR, WorkingSet } from '../collection/working-set.js';
import { ZSET_TYPE } from '../context/collections.js';
import { fail, failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import type { Outcome } from '../table/command.js';

/** The bits of ZADD's options. */
export const ADD_OPTIONS = { nx: 1, xx: 2, gt: 4, lt: 8, ch: 16, incr: 32 } as const;
const { nx, xx, gt, lt, ch } = ADD_OPTIONS;

/** Returns the score of the member in argument `index`, or undefined if it is not a number. */
export type ScoreReader = (request: Request, index: number) => number | undefined;

/** Reads the score that precedes a member. */
export const precedingScore: ScoreReader = (request, index) =>
  parseDouble(request.buffer, request.offsets[index - 1], request.lengths[index - 1]);

/** Adds the members in every `step`-th argument from `first` on. If a score is invalid, it adds none. */
export function addMembers(
  context: StorageContext,
  options: number,
  first: number,
  step: number,
  scoreOf: ScoreReader,
): Outcome {
  const { keyspace, reply, request } = context;
  const { buffer, offsets, lengths, count } = request;
  const set = keyspace.writeCollection(1, ZSET_TYPE);
  if (set === undefined) {
    for (let i = first; i < count; i += step)
      if (scoreOf(request, i) === undefined) return fail(context, 'NOT_A_FLOAT');
    return fail(context, 'WRONG_TYPE');
  }
  const isConditional = (options & (nx | xx | gt | lt)) !== 0;
  // A member can appear twice, and its second condition must see the first score.
  const pending = isConditional && first + step < count ? new WorkingSet(hashSeedOf(keyspace)) : undefined;
  const mutation = keyspace.mutation(1, ZSET_TYPE);
  for (let i = first; i < count; i += step) {
    const parsed = scoreOf(request, i);
    if (parsed === undefined) return fail(context, 'NOT_A_FLOAT');
    const score = parsed + 0;
    if (isConditional) {
      const at = pending?.intern(buffer, offsets[i], lengths[i]) ?? 0;
      if (at < 0) return failWith(context, WORKING_SET_ERROR);
      const earlier = pending?.scores[at] ?? Number.NaN;
      if (!isAllowed(options, Number.isNaN(earlier) ? findArgument(set, request, i)?.score : earlier, score)) continue;
      if (pending !== undefined) pending.scores[at] = score;
    }
    mutation.putMember(buffer, offsets[i], lengths[i], score);
  }
  if (keyspace.mutate(mutation)) reply.integer(mutation.added + (options & ch ? mutation.replaced : 0));
  return 'done';
}

/** Adds to the score of the member in argument `index`. Replies with the new score, or nil if a condition fails. */
export function incrementMember(context: StorageContext, options: number, index: number): Outcome {
  const { keyspace, reply, request } = context;
  const increment = precedingScore(request, index);
  if (increment === undefined) return fail(context, 'NOT_A_FLOAT');
  const set = keyspace.writeCollection(1, ZSET_TYPE);
  if (set === undefined) return fail(context, 'WRONG_TYPE');
  const current = findArgument(set, request, index)?.score;
  const score = (current ?? 0) + increment;
  if (Number.isNaN(score) && !(options & nx)) return failWith(context, 'ERR resulting score is not a number (NaN)');
  if (!isAllowed(options, current, score)) {
    reply.nullBulk();
    return 'done';
  }
  const mutation = keyspace.mutation(1, ZSET_TYPE);
  mutation.putMember(request.buffer, request.offsets[index], request.lengths[index], score);
  mutation.notify('zincr');
  if (keyspace.mutate(mutation)) reply.score(score);
  return 'done';
}

function isAllowed(options: number, current: number | undefined, score: number): boolean {
  if (current === undefined) return !(options & xx);
  if (options & nx) return false;
  return !(options & gt && score <= current) && !(options & lt && score >= current);
}
