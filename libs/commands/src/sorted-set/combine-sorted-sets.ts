/** Runs ZUNION, ZINTER and ZDIFF, their STORE forms, and ZINTERCARD. */
import { errorText } from '#libs/foundation/kernel';
import { parseDouble } from '#libs/protocol/resp';
import { integerArgument } from '../arguments/number-arguments.js';
import { argumentIs, type Request } from '../arguments/request.js';
import { countArgument, NEGATIVE_LIMIT } from '../collection/collection-arguments.js';
import {
  type Aggregate,
  type Combination,
  combine,
  type CombineSite,
  replyIntersectionSize,
  openSources,
  type Source,
  storeMembers,
} from '../collection/combine.js';
import { combining } from '../collection/combine-across.js';
import { beginPair, pairsHeader } from '../collection/element-replies.js';
import { ZSET_TYPE } from '../context/collections.js';
import { fail, failWith } from '../context/replies.js';
import type { Outcome } from '../table/command.js';

/** How the command uses the result. */
export type CombinedOutput = 'reply' | 'store' | 'count';

interface Options {
  aggregate: Aggregate;
  withScores: boolean;
  limit: number;
}

interface Form {
  readonly name: string;
  readonly combination: Combination;
  readonly output: CombinedOutput;
}

const AGGREGATES: readonly Aggregate[] = ['sum', 'min', 'max', 'count'];

/** Returns the handler and the cross-partition form of the command's row. */
export function combiningSortedSets(form: Form): ReturnType<typeof combining> {
  return combining(form.combination, (site) => combineSortedSets(site, form));
}

function combineSortedSets(site: CombineSite, form: Form): Outcome {
  const { reply, request } = site;
  const first = form.output === 'store' ? 3 : 2;
  const keyCount = integerArgument(request, first - 1);
  if (keyCount === undefined) return fail(site, 'NOT_AN_INTEGER');
  if (keyCount < 1) return failWith(site, `ERR at least 1 input key is needed for '${form.name}' command`);
  if (first + keyCount > request.count) return fail(site, 'SYNTAX');
  const sources = openSources(site, first, first + keyCount, ZSET_TYPE);
  if (typeof sources === 'string') return failWith(site, sources);
  const options = parseOptions(request, first + keyCount, form, sources);
  if (typeof options === 'string') return failWith(site, options);
  if (form.output === 'count') return replyIntersectionSize(site, sources, options.limit);
  const members = combine(site, form.combination, sources, options.aggregate);
  if (typeof members === 'string') return failWith(site, members);
  if (form.output === 'store') return storeMembers(site, ZSET_TYPE, members);
  if (options.withScores) pairsHeader(reply, members.count);
  else reply.arrayHeader(members.count);
  for (const index of members.orderByScore()) {
    if (options.withScores) beginPair(reply);
    members.reply(reply, index);
    if (options.withScores) reply.score(members.scores[index]);
  }
  return 'done';
}

/** Sets the weights of the sources. Returns the other options, or the text of an error. */
function parseOptions(
  request: Request,
  first: number,
  { combination, output }: Form,
  sources: Source[],
): Options | string {
  const options: Options = { aggregate: 'sum', withScores: false, limit: 0 };
  const isScored = combination !== 'difference' && output !== 'count';
  for (let i = first; i < request.count; i++) {
    const left = request.count - i - 1;
    if (isScored && left >= sources.length && argumentIs(request, i, 'weights')) {
      for (const source of sources) {
        const weight = parseDouble(request.buffer, request.offsets[++i], request.lengths[i]);
        if (weight === undefined) return 'ERR weight value is not a float';
        source.weight = weight;
      }
    } else if (isScored && left > 0 && argumentIs(request, i, 'aggregate')) {
      const index = ++i;
      const aggregate = AGGREGATES.find((name) => argumentIs(request, index, name));
      if (aggregate === undefined) return errorText('SYNTAX');
      options.aggregate = aggregate;
    } else if (output === 'reply' && argumentIs(request, i, 'withscores')) options.withScores = true;
    else if (output === 'count' && left > 0 && argumentIs(request, i, 'limit')) {
      const limit = countArgument(request, ++i);
      if (limit === undefined) return NEGATIVE_LIMIT;
      options.limit = limit;
    } else return errorText('SYNTAX');
  }
  return options;
}
