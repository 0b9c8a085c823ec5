/** The CMS commands, with the errors of Redis. */
import { integerArgument } from '../../arguments/number-arguments.js';
import { argumentIs } from '../../arguments/request.js';
import type { StorageContext } from '../../context/storage-context.js';
import { doubleArgument } from '../../geo/geo-values.js';
import { writeFields } from '../../module-types/info-fields.js';
import { type ModuleType, moduleTypeCode } from '../../module-types/module-type.js';
import { argumentsOf, refuse, WRONG_ARITY } from '../../module-types/refusing-command.js';
import { word } from '../../table/argument-docs.js';
import { fitsGrid, GRID_DIFFERENCES, INCREMENTS, PER_ITEM } from '../base/grid.js';
import { CREATES, OF_HEADER, perItem, type SketchKind, type SketchRow, sourcesOf } from '../base/sketch-command.js';
import { sketchModule } from '../base/sketch-module.js';
import { MAX_COUNTER, sketch, source, storeSum } from './count-min-sketch.js';

const { head } = sketch;
const EXISTS = 'CMS: key already exists';
const WEIGHTS = { name: 'weight', type: 'integer', multiple: true } as const;
const INITS = { ...CREATES, refuses: { existing: EXISTS, otherType: EXISTS }, differences: GRID_DIFFERENCES };

const ROWS: SketchRow[] = [
  {
    ...INITS,
    id: 2220,
    name: 'cms.initbydim',
    summary: 'Creates a count-min sketch with a number of counters per row, and a number of rows.',
    arguments: argumentsOf('integer', 'width', 'depth'),
    run: (context) =>
      create(context, integerArgument(context.request, 2) ?? 0, integerArgument(context.request, 3) ?? 0),
  },
  {
    ...INITS,
    id: 2221,
    name: 'cms.initbyprob',
    summary: 'Creates a count-min sketch whose estimates exceed an error, as a share of the total, with a probability.',
    arguments: argumentsOf('double', 'error', 'probability'),
    run(context) {
      const [error = 0, probability = 0] = [doubleArgument(context.request, 2), doubleArgument(context.request, 3)];
      if (error <= 0 || error >= 1) refuse('CMS: invalid overestimation value');
      if (probability <= 0 || probability >= 1) refuse('CMS: invalid prob value');
      create(context, Math.ceil(2 / error), Math.ceil(-Math.log2(probability)));
    },
  },
  {
    id: 2222,
    name: 'cms.incrby',
    effect: 'update',
    summary: 'Increases the counts of items in a count-min sketch, and returns their estimates.',
    complexity: PER_ITEM,
    arguments: INCREMENTS,
    run: incrementItems,
  },
  {
    id: 2223,
    name: 'cms.query',
    summary: 'Estimates the counts of items in a count-min sketch. An estimate is never too low.',
    complexity: PER_ITEM,
    ...perItem('read', ({ reply, request }, index) => reply.integer(sketch.increment(request, index, 0))),
  },
  {
    id: 2224,
    name: 'cms.merge',
    effect: 'merge',
    summary: 'Replaces a count-min sketch with the weighted sum of sketches of the same width and depth.',
    complexity: 'O(N) where N is the size of the sources.',
    arguments: [{ name: 'weights', type: 'block', optional: true, arguments: [word('WEIGHTS'), WEIGHTS] }],
    differences: 'The sources may have at most 128 MiB in total.',
    run: merge,
  },
  {
    ...OF_HEADER,
    id: 2225,
    name: 'cms.info',
    summary: 'Returns the width, depth and total count of a count-min sketch.',
    run: ({ reply }) => writeFields(reply, { width: head.width, depth: head.depth, count: head.count }),
  },
];

export const COUNT_MIN_MODULE: ModuleType = sketchModule(ROWS, {
  type: moduleTypeCode(9),
  category: 'cms',
  sketch,
  notFound: 'CMS: key does not exist',
  typeName: 'CMSk-TYPE',
  name: 'HCcms----',
  chunks: { prefix: 'cms', firstId: 2226, since: 'hypercache' },
});

function create({ reply }: StorageContext, width: number, depth: number): void {
  if (width < 1) refuse('CMS: invalid width');
  if (depth < 1) refuse('CMS: invalid depth');
  if (!fitsGrid(width, depth)) refuse('CMS: Insufficient memory to create the key');
  sketch.create({ width, depth });
  reply.ok();
}

/** As in Redis, a count that has reached its maximum is an error within the reply. */
function incrementItems({ reply, request }: StorageContext): void {
  if (request.count % 2 === 1) refuse(WRONG_ARITY);
  reply.arrayHeader(request.count / 2 - 1);
  for (let index = 2; index < request.count; index += 2) {
    const increment = integerArgument(request, index + 1) ?? refuse('CMS: Cannot parse number');
    if (increment < 0) refuse('CMS: Number cannot be negative');
    const estimate = sketch.increment(request, index, increment);
    if (estimate === MAX_COUNTER) reply.error('CMS: INCRBY overflow');
    else reply.integer(estimate);
  }
}

function merge(context: StorageContext, kind: SketchKind): void {
  if (!storeSum(weightsOf(context, kind))) refuse('CMS: MERGE overflow');
  context.reply.ok();
}

/** Opens each source, and yields its weight. */
function* weightsOf(context: StorageContext, kind: SketchKind): Generator<number> {
  const { request } = context;
  const count = integerArgument(request, 2) ?? refuse('CMS: invalid numkeys');
  if (count < 1) refuse('CMS: Number of keys must be positive');
  const hasWeights = 3 + count < request.count && argumentIs(request, 3 + count, 'weights');
  if (hasWeights && request.count !== 4 + 2 * count) refuse('CMS: wrong number of keys/weights');
  if (!hasWeights && request.count !== 3 + count) refuse('CMS: wrong number of keys');
  for (const index of sourcesOf(context, kind, source)) {
    const weight = hasWeights
      ? (integerArgument(request, index + count + 1) ?? refuse('CMS: invalid weight value'))
      : 1;
    if (source.head.width !== head.width || source.head.depth !== head.depth) refuse('CMS: width/depth is not equal');
    yield weight;
  }
}
