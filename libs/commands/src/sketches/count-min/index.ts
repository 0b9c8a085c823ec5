/** The CMS commands, with the errors of Redis. */
import { integerArgument } from '../../arguments/number-arguments.js';
import { argumentIs } from '../../arguments/request.js';
import type { StorageContext } from '../../context/storage-context.js';
import { writeFields } from '../../module-types/info-fields.js';
import { type ModuleType, moduleTypeCode } from '../../module-types/module-type.js';
import { argumentsOf } from '../../module-types/row-arguments.js';
import { word } from '../../table/argument-docs.js';
import { DEPTH, fitsGrid, GRID_DIFFERENCES, INCREMENTS, PER_ITEM, WIDTH } from '../base/grid.js';
import {
  CREATES,
  doubleArgument,
  forEachSource,
  OF_HEADER,
  perItem,
  type SketchKind,
  type SketchRow,
  WRONG_ARITY,
} from '../base/sketch-command.js';
import { sketchModule } from '../base/sketch-module.js';
import { CountMinSketch, MAX_COUNTER, TOTAL, WeightedSum } from './count-min-sketch.js';

const sketch = new CountMinSketch();
const source = new CountMinSketch();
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
      const [error, probability] = [doubleArgument(context.request, 2), doubleArgument(context.request, 3)];
      if (!(error > 0 && error < 1)) return 'CMS: invalid overestimation value';
      if (!(probability > 0 && probability < 1)) return 'CMS: invalid prob value';
      return create(context, Math.ceil(2 / error), Math.ceil(-Math.log2(probability)));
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
    run: ({ reply }) =>
      writeFields(reply, { width: sketch.get(WIDTH), depth: sketch.get(DEPTH), count: sketch.get(TOTAL) }),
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

function create({ reply }: StorageContext, width: number, depth: number): string | void {
  if (width < 1) return 'CMS: invalid width';
  if (depth < 1) return 'CMS: invalid depth';
  if (!fitsGrid(width, depth)) return 'CMS: Insufficient memory to create the key';
  sketch.create([width, depth]);
  reply.ok();
}

/** As in Redis, a count that has reached its maximum is an error within the reply. */
function incrementItems({ reply, request }: StorageContext): string | void {
  if (request.count % 2 === 1) return WRONG_ARITY;
  reply.arrayHeader(request.count / 2 - 1);
  for (let index = 2; index < request.count; index += 2) {
    const increment = integerArgument(request, index + 1);
    if (increment === undefined) return 'CMS: Cannot parse number';
    if (increment < 0) return 'CMS: Number cannot be negative';
    const estimate = sketch.increment(request, index, increment);
    if (estimate === MAX_COUNTER) reply.error('CMS: INCRBY overflow');
    else reply.integer(estimate);
  }
}

function merge(context: StorageContext, kind: SketchKind): string | void {
  const { reply, request } = context;
  const count = integerArgument(request, 2);
  if (count === undefined) return 'CMS: invalid numkeys';
  if (count < 1) return 'CMS: Number of keys must be positive';
  const hasWeights = 3 + count < request.count && argumentIs(request, 3 + count, 'weights');
  if (hasWeights && request.count !== 4 + 2 * count) return 'CMS: wrong number of keys/weights';
  if (!hasWeights && request.count !== 3 + count) return 'CMS: wrong number of keys';
  const sum = new WeightedSum();
  const error = forEachSource(context, { ...kind, sketch: source }, (index) => {
    const weight = hasWeights ? integerArgument(request, index + count + 1) : 1;
    if (weight === undefined) return 'CMS: invalid weight value';
    if ([WIDTH, DEPTH].some((field) => source.get(field) !== sketch.get(field))) return 'CMS: width/depth is not equal';
    return sum.add(source, weight);
  });
  if (error !== undefined) return error;
  if (!sum.replace(sketch)) return 'CMS: MERGE overflow';
  reply.ok();
}
