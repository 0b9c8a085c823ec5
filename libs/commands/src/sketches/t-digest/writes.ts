/** The TDIGEST commands that change a digest. */
import { integerArgument } from '../../arguments/number-arguments.js';
import { argumentIs, type Request } from '../../arguments/request.js';
import type { StorageContext } from '../../context/storage-context.js';
import { word } from '../../table/argument-docs.js';
import type { ArgumentDoc } from '../../table/command-row.js';
import {
  CREATES,
  doubleArgument,
  forEachSource,
  type SketchKind,
  type SketchRow,
  WRONG_ARITY,
  WRONG_TYPE,
} from '../base/sketch-command.js';
import { Centroids } from './centroids.js';
import { COMPRESSION, Digest, digest, ERR, MAX_COMPRESSION } from './digest.js';

const source = new Digest();
const DEFAULT_COMPRESSION = 100;
const COMPRESSION_DOC: ArgumentDoc = { name: 'compression', type: 'integer', token: 'COMPRESSION', optional: true };
const WRONG_KEYWORD = `${ERR} wrong keyword`;
const OVERFLOW = `${ERR} overflow detected`;

export const DIGEST_WRITES: readonly SketchRow[] = [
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
      digest.create([digest.get(COMPRESSION)]);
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
];

function create({ reply, request }: StorageContext): string | void {
  if (request.count !== 2 && request.count !== 4) return WRONG_ARITY;
  if (request.count === 4 && !argumentIs(request, 2, 'compression')) return WRONG_KEYWORD;
  const compression = request.count === 2 ? DEFAULT_COMPRESSION : compressionArgument(request, 3);
  if (typeof compression === 'string') return compression;
  digest.create([compression]);
  reply.ok();
}

function add({ reply, request }: StorageContext): string | void {
  for (let index = 2; index < request.count; index++) {
    const value = doubleArgument(request, index);
    if (Number.isNaN(value)) return `${ERR} error parsing val parameter`;
    if (!Number.isFinite(value)) return `${ERR} val parameter needs to be a finite number`;
    if (digest.observations === Number.MAX_SAFE_INTEGER) return OVERFLOW;
    digest.add(value);
  }
  reply.ok();
}

/** Without the option, the compression is that of a destination that is kept, or else the highest of the sources. */
function merge(context: StorageContext, kind: SketchKind): string | void {
  const options = mergeOptions(context.request);
  if (typeof options === 'string') return options;
  const isKept = digest.exists && !options.overrides;
  const parts = isKept ? [digest.centroids()] : [];
  let highest = 0;
  const error = forEachSource(context, { ...kind, sketch: source }, () => {
    highest = Math.max(highest, source.get(COMPRESSION));
    parts.push(source.centroids());
  });
  if (error !== undefined) return error;
  if (parts.reduce((sum, { total }) => sum + total, 0) > Number.MAX_SAFE_INTEGER) return OVERFLOW;
  const compression = options.compression ?? (isKept ? digest.get(COMPRESSION) : highest);
  digest.create([compression]);
  digest.setCentroids(union(parts).mergedWith(new Centroids(), compression));
  context.reply.ok();
}

/** Joins no centroids, because compressing after each part would add up the errors. */
function union(parts: readonly Centroids[]): Centroids {
  if (parts.length === 1) return parts[0];
  const middle = parts.length >>> 1;
  return union(parts.slice(0, middle)).mergedWith(union(parts.slice(middle)), Infinity);
}

function mergeOptions(request: Request): { compression: number | undefined; overrides: boolean } | string {
  const count = integerArgument(request, 2);
  if (count === undefined) return `${ERR} error parsing numkeys`;
  if (count < 1) return `${ERR} numkeys needs to be a positive integer`;
  if (3 + count > request.count) return WRONG_ARITY;
  let compression: number | undefined;
  let overrides = false;
  for (let index = 3 + count; index < request.count; index++) {
    if (argumentIs(request, index, 'override')) overrides = true;
    else if (!argumentIs(request, index, 'compression')) return WRONG_KEYWORD;
    else {
      const parsed = ++index === request.count ? WRONG_ARITY : compressionArgument(request, index);
      if (typeof parsed === 'string') return parsed;
      compression = parsed;
    }
  }
  return { compression, overrides };
}

/** Returns the compression or the text of an error. */
function compressionArgument(request: Request, index: number): number | string {
  const compression = integerArgument(request, index);
  if (compression === undefined) return `${ERR} error parsing compression parameter`;
  if (compression < 1) return `${ERR} compression parameter needs to be a positive integer`;
  return compression > MAX_COMPRESSION
    ? `${ERR} allocation failed: the compression is at most ${MAX_COMPRESSION}`
    : compression;
}
