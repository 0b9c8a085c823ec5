/** The TDIGEST commands that estimate. For an empty digest, a value is NaN and a rank is -2, as in Redis. */
import type { ReplyWriter } from '#libs/protocol/resp';
import { integerArgument } from '../../arguments/number-arguments.js';
import type { Request } from '../../arguments/request.js';
import type { StorageContext } from '../../context/storage-context.js';
import { writeFields } from '../../module-types/info-fields.js';
import { argumentsOf } from '../../module-types/row-arguments.js';
import { doubleArgument, OF_HEADER, type SketchRow } from '../base/sketch-command.js';
import { FIELD_BYTES } from '../base/sketch.js';
import type { Centroids } from './centroids.js';
import { BUFFERED, CENTROIDS, COMPRESSION, digest, ERR, MAX, MERGED_WEIGHT, MERGES, MIN } from './digest.js';

const NO_RANK = -2;
const OUTSIDE = -1;

/** What a command takes for each estimate. `parse` returns the number or the text of an error. */
interface Input {
  readonly name: string;
  readonly type: 'double' | 'integer';
  readonly parse: (request: Request, index: number) => number | string;
}

const QUANTILE = doubleInput('quantile', 'quantile', true);
const RANK: Input = {
  name: 'rank',
  type: 'integer',
  parse(request, index) {
    const rank = integerArgument(request, index);
    if (rank === undefined) return `${ERR} error parsing rank`;
    return rank < 0 ? `${ERR} rank needs to be non negative` : rank;
  },
};

export const DIGEST_READS: readonly SketchRow[] = [
  {
    ...OF_HEADER,
    id: 2264,
    name: 'tdigest.min',
    summary: 'Returns the smallest observation of a t-digest.',
    run: ({ reply }) => replyValue(reply, digest.observations === 0 ? NaN : digest.get(MIN)),
  },
  {
    ...OF_HEADER,
    id: 2265,
    name: 'tdigest.max',
    summary: 'Returns the largest observation of a t-digest.',
    run: ({ reply }) => replyValue(reply, digest.observations === 0 ? NaN : digest.get(MAX)),
  },
  {
    id: 2266,
    name: 'tdigest.quantile',
    summary: 'Estimates, for each fraction, the value that this fraction of the observations is below.',
    ...estimating(QUANTILE, 'value', (centroids, quantile) => centroids.valueAt(quantile * centroids.total)),
  },
  {
    id: 2267,
    name: 'tdigest.cdf',
    summary: 'Estimates, for each value, the fraction of the observations below it plus half of those equal to it.',
    ...estimating(
      doubleInput('value', 'cdf'),
      'value',
      (centroids, value) => centroids.positionOf(value) / centroids.total,
    ),
  },
  {
    id: 2268,
    name: 'tdigest.rank',
    summary: 'Estimates, for each value, the observations below it plus half of those equal to it, or -1 below all.',
    ...estimating(doubleInput('value'), 'rank', (centroids, value) =>
      value < digest.get(MIN) ? OUTSIDE : roundHalfDown(centroids.positionOf(value)),
    ),
  },
  {
    id: 2269,
    name: 'tdigest.revrank',
    summary: 'Estimates, for each value, the observations above it plus half of those equal to it, or -1 above all.',
    ...estimating(doubleInput('value'), 'rank', (centroids, value) =>
      value > digest.get(MAX) ? OUTSIDE : roundHalfDown(centroids.total - centroids.positionOf(value)),
    ),
  },
  {
    id: 2270,
    name: 'tdigest.byrank',
    summary: 'Estimates the value with each rank. The smallest observation has the rank 0.',
    ...estimating(RANK, 'value', (centroids, rank) =>
      rank >= centroids.total ? Infinity : centroids.valueAt(rank + 0.5),
    ),
  },
  {
    id: 2271,
    name: 'tdigest.byrevrank',
    summary: 'Estimates the value with each reverse rank. The largest observation has the reverse rank 0.',
    ...estimating(RANK, 'value', (centroids, rank) =>
      rank >= centroids.total ? -Infinity : centroids.valueAt(centroids.total - rank - 0.5),
    ),
  },
  {
    id: 2272,
    name: 'tdigest.trimmed_mean',
    effect: 'read',
    summary: 'Estimates the mean of the observations between two quantiles.',
    complexity: 'O(C log C) where C is the compression.',
    arguments: argumentsOf('double', 'low_cut_quantile', 'high_cut_quantile'),
    run: trimmedMean,
  },
  {
    ...OF_HEADER,
    id: 2273,
    name: 'tdigest.info',
    summary: 'Returns the compression, size and number of observations of a t-digest.',
    differences: 'Reads do not merge the unmerged nodes. The memory usage is that of a full digest.',
    run: ({ reply }) =>
      writeFields(reply, {
        Compression: digest.get(COMPRESSION),
        Capacity: digest.capacity,
        'Merged nodes': digest.get(CENTROIDS),
        'Unmerged nodes': digest.get(BUFFERED),
        'Merged weight': digest.get(MERGED_WEIGHT),
        'Unmerged weight': digest.get(BUFFERED),
        Observations: digest.observations,
        'Total compressions': digest.get(MERGES),
        'Memory usage': digest.header.length + (digest.capacity + digest.get(CENTROIDS)) * FIELD_BYTES,
      }),
  },
];

function doubleInput(name: string, nameInError = name, isFraction = false): Input {
  function parse(request: Request, index: number): number | string {
    const value = doubleArgument(request, index);
    if (Number.isNaN(value)) return `${ERR} error parsing ${nameInError}`;
    return isFraction && (value < 0 || value > 1) ? `${ERR} ${name} should be in [0,1]` : value;
  }
  return { name, type: 'double', parse };
}

/** The fields of a command that replies with one estimate for each argument. */
function estimating(
  { name, type, parse }: Input,
  output: 'value' | 'rank',
  estimate: (centroids: Centroids, input: number) => number,
): Omit<SketchRow, 'id' | 'name' | 'summary'> {
  return {
    effect: 'read',
    complexity: 'O((C + N) log C) for a compression of C and N arguments.',
    arguments: [{ name, type, multiple: true }],
    run({ reply, request }): string | void {
      const centroids = digest.centroids();
      reply.arrayHeader(request.count - 2);
      for (let index = 2; index < request.count; index++) {
        const input = parse(request, index);
        if (typeof input === 'string') return input;
        if (output === 'value') replyValue(reply, centroids.total === 0 ? NaN : estimate(centroids, input));
        else reply.integer(centroids.total === 0 ? NO_RANK : estimate(centroids, input));
      }
    },
  };
}

function trimmedMean({ reply, request }: StorageContext): string | void {
  const [low, high] = [doubleArgument(request, 2), doubleArgument(request, 3)];
  if (Number.isNaN(low)) return `${ERR} error parsing low_cut_percentile`;
  if (Number.isNaN(high)) return `${ERR} error parsing high_cut_percentile`;
  if (Math.min(low, high) < 0 || Math.max(low, high) > 1)
    return `${ERR} low_cut_percentile and high_cut_percentile should be in [0,1]`;
  if (low >= high) return `${ERR} low_cut_percentile should be lower than high_cut_percentile`;
  const centroids = digest.centroids();
  const { total } = centroids;
  const from = Math.min(Math.floor(low * total), total - 1);
  replyValue(reply, total === 0 ? NaN : centroids.meanBetween(from, Math.max(Math.ceil(high * total), from + 1)));
}

function replyValue(reply: ReplyWriter, value: number): void {
  if (Number.isNaN(value)) reply.double('nan');
  else reply.score(value);
}

function roundHalfDown(position: number): number {
  return Math.max(0, Math.ceil(position - 0.5));
}
