/** The TDIGEST commands. For an empty digest, a value is NaN and a rank is -2, as in Redis. */
import type { ReplyWriter } from '#libs/protocol/resp';
import { integerArgument } from '../../arguments/number-arguments.js';
import { argumentIs, type Request } from '../../arguments/request.js';
import type { StorageContext } from '../../context/storage-context.js';
import { doubleArgument } from '../../geo/geo-values.js';
import { writeFields } from '../../module-types/info-fields.js';
import { type ModuleType, moduleTypeCode } from '../../module-types/module-type.js';
import { argumentsOf, refuse, WRONG_ARITY } from '../../module-types/refusing-command.js';
import { word } from '../../table/argument-docs.js';
import type { ArgumentDoc } from '../../table/command-row.js';
import { CREATES, OF_HEADER, type SketchKind, type SketchRow, sourcesOf, WRONG_TYPE } from '../base/sketch-command.js';
import { sketchModule } from '../base/sketch-module.js';
import { FIELD_BYTES } from '../base/sketch.js';
import { Centroids } from './centroids.js';
import { digest, MAX_COMPRESSION, source } from './digest.js';

const { head } = digest;
/** The start of every error of the type, as in Redis. */
const ERR = 'ERR T-Digest:';
const DEFAULT_COMPRESSION = 100;
const COMPRESSION_DOC: ArgumentDoc = { name: 'compression', type: 'integer', token: 'COMPRESSION', optional: true };
const WRONG_KEYWORD = `${ERR} wrong keyword`;
const OVERFLOW = `${ERR} overflow detected`;
const NO_RANK = -2;
const OUTSIDE = -1;

const ROWS: SketchRow[] = [
  {
    ...CREATES,
    id: 2260,
    name: 'tdigest.create',
    refuses: { existing: `${ERR} key already exists`, otherType: WRONG_TYPE },
    summary: `Creates an empty t-digest. A higher compression than ${DEFAULT_COMPRESSION} is more accurate, and larger.`,
    arguments: [COMPRESSION_DOC],
    differences: `The compression is at most ${MAX_COMPRESSION}.`,
    run: create,
  },
  {
    id: 2261,
    name: 'tdigest.reset',
    effect: 'shrink',
    isFast: true,
    summary: 'Removes all observations from a t-digest.',
    complexity: 'O(1)',
    run({ reply }) {
      digest.create({ compression: head.compression });
      reply.ok();
    },
  },
  {
    id: 2262,
    name: 'tdigest.add',
    effect: 'update',
    summary: 'Adds observations to a t-digest.',
    complexity: 'O(log C) per value on average, where C is the compression.',
    arguments: [{ name: 'value', type: 'double', multiple: true }],
    run: add,
  },
  {
    id: 2263,
    name: 'tdigest.merge',
    effect: 'merge',
    refuses: { otherType: WRONG_TYPE },
    summary: 'Adds the observations of t-digests to a destination, or with OVERRIDE replaces its own.',
    complexity: 'O(N C log C) for N digests with a compression of C.',
    arguments: [COMPRESSION_DOC, word('OVERRIDE', { optional: true })],
    differences: 'The sources may have at most 128 MiB in total.',
    run: merge,
  },
  {
    ...OF_HEADER,
    id: 2264,
    name: 'tdigest.min',
    summary: 'Returns the smallest observation of a t-digest.',
    run: ({ reply }) => replyValue(reply, () => head.min),
  },
  {
    ...OF_HEADER,
    id: 2265,
    name: 'tdigest.max',
    summary: 'Returns the largest observation of a t-digest.',
    run: ({ reply }) => replyValue(reply, () => head.max),
  },
  {
    id: 2266,
    name: 'tdigest.quantile',
    summary: 'Estimates, for each fraction, the value that this fraction of the observations is below.',
    ...estimating('quantile', (centroids, quantile) => centroids.valueAt(quantile * centroids.total)),
  },
  {
    id: 2267,
    name: 'tdigest.cdf',
    summary: 'Estimates, for each value, the fraction of the observations below it plus half of those equal to it.',
    ...estimating('cdf', (centroids, value) => centroids.positionOf(value) / centroids.total),
  },
  {
    id: 2268,
    name: 'tdigest.rank',
    summary: 'Estimates, for each value, the observations below it plus half of those equal to it, or -1 below all.',
    ...estimating('value', (centroids, value) =>
      value < head.min ? OUTSIDE : roundHalfDown(centroids.positionOf(value)),
    ),
  },
  {
    id: 2269,
    name: 'tdigest.revrank',
    summary: 'Estimates, for each value, the observations above it plus half of those equal to it, or -1 above all.',
    ...estimating('value', (centroids, value) =>
      value > head.max ? OUTSIDE : roundHalfDown(centroids.total - centroids.positionOf(value)),
    ),
  },
  {
    id: 2270,
    name: 'tdigest.byrank',
    summary: 'Estimates the value with each rank. The smallest observation has the rank 0.',
    ...estimating('rank', (centroids, rank) => (rank >= centroids.total ? Infinity : centroids.valueAt(rank + 0.5))),
  },
  {
    id: 2271,
    name: 'tdigest.byrevrank',
    summary: 'Estimates the value with each reverse rank. The largest observation has the reverse rank 0.',
    ...estimating('rank', (centroids, rank) =>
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
        Compression: head.compression,
        Capacity: digest.capacity,
        'Merged nodes': head.centroids,
        'Unmerged nodes': head.buffered,
        'Merged weight': head.mergedWeight,
        'Unmerged weight': head.buffered,
        Observations: digest.observations,
        'Total compressions': head.merges,
        'Memory usage': digest.header.length + (digest.capacity + head.centroids) * FIELD_BYTES,
      }),
  },
];

export const DIGEST_MODULE: ModuleType = sketchModule(ROWS, {
  type: moduleTypeCode(11),
  category: 'tdigest',
  sketch: digest,
  notFound: `${ERR} key does not exist`,
  typeName: 'TDIS-TYPE',
  name: 'HCtdigest',
});

function create({ reply, request }: StorageContext): void {
  if (request.count !== 2 && request.count !== 4) refuse(WRONG_ARITY);
  if (request.count === 4 && !argumentIs(request, 2, 'compression')) refuse(WRONG_KEYWORD);
  digest.create({ compression: request.count === 2 ? DEFAULT_COMPRESSION : compressionAt(request, 3) });
  reply.ok();
}

function add({ reply, request }: StorageContext): void {
  for (let index = 2; index < request.count; index++) {
    const value = doubleAt(request, index, 'val parameter');
    if (!Number.isFinite(value)) refuse(`${ERR} val parameter needs to be a finite number`);
    if (digest.observations === Number.MAX_SAFE_INTEGER) refuse(OVERFLOW);
    digest.add(value);
  }
  reply.ok();
}

/** Without the option, the compression is that of a destination that is kept, or else the highest of the sources. */
function merge(context: StorageContext, kind: SketchKind): void {
  const { reply, request } = context;
  const count = integerArgument(request, 2) ?? refuse(`${ERR} error parsing numkeys`);
  if (count < 1) refuse(`${ERR} numkeys needs to be a positive integer`);
  if (3 + count > request.count) refuse(WRONG_ARITY);
  let compression: number | undefined;
  let isKept = digest.exists;
  for (let index = 3 + count; index < request.count; index++) {
    if (argumentIs(request, index, 'override')) isKept = false;
    else if (argumentIs(request, index, 'compression')) compression = compressionAt(request, ++index);
    else refuse(WRONG_KEYWORD);
  }
  let highest = 0;
  const own = isKept ? [digest.centroids()] : [];
  const others = Array.from(sourcesOf(context, kind, source), () => {
    highest = Math.max(highest, source.head.compression);
    return source.centroids();
  });
  const parts = [...own, ...others];
  if (parts.reduce((sum, { total }) => sum + total, 0) > Number.MAX_SAFE_INTEGER) refuse(OVERFLOW);
  digest.create({ compression: compression ?? (isKept ? head.compression : highest) });
  digest.setCentroids(union(parts).mergedWith(new Centroids(), head.compression));
  reply.ok();
}

/** Joins no centroids, because compressing after each part would add up the errors. */
function union(parts: readonly Centroids[]): Centroids {
  if (parts.length === 1) return parts[0];
  const middle = parts.length >>> 1;
  return union(parts.slice(0, middle)).mergedWith(union(parts.slice(middle)), Infinity);
}

/** The fields of a command that replies with one estimate for each argument. */
function estimating(
  input: 'quantile' | 'cdf' | 'value' | 'rank',
  estimate: (centroids: Centroids, input: number) => number,
): Omit<SketchRow, 'id' | 'name' | 'summary'> {
  return {
    effect: 'read',
    complexity: 'O((C + N) log C) for a compression of C and N arguments.',
    arguments: [
      { name: input === 'cdf' ? 'value' : input, type: input === 'rank' ? 'integer' : 'double', multiple: true },
    ],
    run({ reply, request }) {
      const centroids = digest.centroids();
      reply.arrayHeader(request.count - 2);
      for (let index = 2; index < request.count; index++) {
        const number = input === 'rank' ? rankAt(request, index) : doubleAt(request, index, input);
        if (input === 'quantile' && (number < 0 || number > 1)) refuse(`${ERR} quantile should be in [0,1]`);
        if (input === 'value') reply.integer(centroids.total === 0 ? NO_RANK : estimate(centroids, number));
        else replyValue(reply, () => estimate(centroids, number));
      }
    },
  };
}

function trimmedMean({ reply, request }: StorageContext): void {
  const [low, high] = [doubleAt(request, 2, 'low_cut_percentile'), doubleAt(request, 3, 'high_cut_percentile')];
  if (Math.min(low, high) < 0 || Math.max(low, high) > 1)
    refuse(`${ERR} low_cut_percentile and high_cut_percentile should be in [0,1]`);
  if (low >= high) refuse(`${ERR} low_cut_percentile should be lower than high_cut_percentile`);
  const total = digest.observations;
  const from = Math.min(Math.floor(low * total), total - 1);
  replyValue(reply, () => digest.centroids().meanBetween(from, Math.max(Math.ceil(high * total), from + 1)));
}

function compressionAt(request: Request, index: number): number {
  if (index === request.count) refuse(WRONG_ARITY);
  const compression = integerArgument(request, index) ?? refuse(`${ERR} error parsing compression parameter`);
  if (compression < 1) refuse(`${ERR} compression parameter needs to be a positive integer`);
  if (compression > MAX_COMPRESSION) refuse(`${ERR} allocation failed: the compression is at most ${MAX_COMPRESSION}`);
  return compression;
}

function rankAt(request: Request, index: number): number {
  const rank = integerArgument(request, index) ?? refuse(`${ERR} error parsing rank`);
  return rank < 0 ? refuse(`${ERR} rank needs to be non negative`) : rank;
}

function doubleAt(request: Request, index: number, name: string): number {
  return doubleArgument(request, index) ?? refuse(`${ERR} error parsing ${name}`);
}

/** Calls `estimate` unless the digest is empty. */
function replyValue(reply: ReplyWriter, estimate: () => number): void {
  const value = digest.observations === 0 ? Number.NaN : estimate();
  if (Number.isNaN(value)) reply.double('nan');
  else reply.score(value);
}

function roundHalfDown(position: number): number {
  return Math.max(0, Math.ceil(position - 0.5));
}
