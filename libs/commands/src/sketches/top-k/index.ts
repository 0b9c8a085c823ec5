/** The TOPK commands, with the errors of Redis. */
import { integerArgument } from '../../arguments/number-arguments.js';
import { argumentIs } from '../../arguments/request.js';
import { countArgument } from '../../collection/collection-arguments.js';
import { writeData } from '../../context/reply-data.js';
import type { StorageContext } from '../../context/storage-context.js';
import { doubleArgument } from '../../geo/geo-values.js';
import { writeFields } from '../../module-types/info-fields.js';
import { type ModuleType, moduleTypeCode } from '../../module-types/module-type.js';
import { argumentsOf, refuse, WRONG_ARITY } from '../../module-types/refusing-command.js';
import { word } from '../../table/argument-docs.js';
import { fitsGrid, GRID_DIFFERENCES, INCREMENTS, PER_ITEM } from '../base/grid.js';
import { CREATES, OF_HEADER, perItem, type SketchRow } from '../base/sketch-command.js';
import { sketchModule } from '../base/sketch-module.js';
import { FIELDS, HeavyKeeper, itemOf } from './heavy-keeper.js';

const sketch = new HeavyKeeper(FIELDS);
const SHAPE = [...argumentsOf('integer', 'width', 'depth'), ...argumentsOf('double', 'decay')];
const MAX_INCREMENT = 100_000;
const BAD_INCREMENT = 'TopK: increment must be an integer greater or equal to 0 and smaller or equal to 100,000';
const EXISTS = 'TopK: key already exists';

const ROWS: SketchRow[] = [
  {
    ...CREATES,
    id: 2240,
    name: 'topk.reserve',
    refuses: { existing: EXISTS, otherType: EXISTS },
    summary:
      'Creates a list of the most frequent items. By default it has a width of 8, a depth of 7 and a decay of 0.9.',
    arguments: [...argumentsOf('integer', 'topk'), { name: 'params', type: 'block', optional: true, arguments: SHAPE }],
    differences: GRID_DIFFERENCES,
    run: reserve,
  },
  {
    id: 2241,
    name: 'topk.add',
    summary: 'Counts items, and returns for each one the item that it has expelled from the Top-K list, or nil.',
    complexity: PER_ITEM,
    ...perItem('update', (context, index) => writeData(context.reply, sketch.add(context, index, 1) ?? null)),
  },
  {
    id: 2242,
    name: 'topk.incrby',
    effect: 'update',
    summary: `Like TOPK.ADD, with an increment of up to ${MAX_INCREMENT} for each item.`,
    complexity: 'O(D (I + log N)) per item, for a depth of D, an increment of I and N pages.',
    arguments: INCREMENTS,
    run: incrementItems,
  },
  {
    id: 2243,
    name: 'topk.query',
    summary: 'Returns for each item whether it is in a Top-K list.',
    complexity: 'O(log N) per item, for N pages and listed items.',
    ...perItem('read', ({ reply, request }, i) => reply.boolean(sketch.list.storedCountOf(itemOf(request, i)) > 0)),
  },
  {
    id: 2244,
    name: 'topk.count',
    summary: 'Estimates the counts of items in a Top-K sketch. An estimate may be far too low.',
    complexity: PER_ITEM,
    ...perItem('read', ({ reply, request }, index) => reply.integer(sketch.count(request, index))),
  },
  {
    id: 2245,
    name: 'topk.list',
    effect: 'read',
    summary: 'Returns the items of a Top-K list, from the most frequent one down.',
    complexity: 'O(K) where K is the length of the list.',
    arguments: [word('WITHCOUNT', { optional: true })],
    run: list,
  },
  {
    ...OF_HEADER,
    id: 2246,
    name: 'topk.info',
    summary: 'Returns the length, width, depth and decay with which a Top-K list was created.',
    run({ reply }) {
      const { k, width, depth, decay } = sketch.head;
      writeFields(reply, { k, width, depth, decay: () => reply.score(decay) });
    },
  },
];

export const TOP_K_MODULE: ModuleType = sketchModule(ROWS, {
  type: moduleTypeCode(10),
  category: 'topk',
  sketch,
  notFound: 'TopK: key does not exist',
  typeName: 'TopK-TYPE',
  name: 'HCtopk---',
  chunks: { prefix: 'topk', firstId: 2247, since: 'hypercache' },
});

function reserve({ reply, request }: StorageContext): void {
  if (request.count !== 3 && request.count !== 6) refuse(WRONG_ARITY);
  const k = integerArgument(request, 2) ?? 0;
  if (!FIELDS.k(k)) refuse('TopK: invalid k');
  const hasShape = request.count === 6;
  const width = hasShape ? (countArgument(request, 3, 1) ?? refuse('TopK: invalid width')) : 8;
  const depth = hasShape ? (countArgument(request, 4, 1) ?? refuse('TopK: invalid depth')) : 7;
  const decay = hasShape ? (doubleArgument(request, 5) ?? 0) : 0.9;
  if (!FIELDS.decay(decay)) refuse("TopK: invalid decay value. must be '<= 1' & '> 0'");
  if (!fitsGrid(width, depth)) refuse('ERR Insufficient memory to create topk data structure');
  sketch.create({ width, depth, k, decay });
  reply.ok();
}

/** As in Redis, an invalid increment ends the reply with an error, and the items before it stay. */
function incrementItems(context: StorageContext): void {
  const { reply, request } = context;
  if (request.count % 2 === 1) refuse(WRONG_ARITY);
  let end = 2;
  while (end < request.count && (countArgument(request, end + 1) ?? Infinity) <= MAX_INCREMENT) end += 2;
  reply.arrayHeader(end < request.count ? end / 2 : end / 2 - 1);
  for (let index = 2; index < end; index += 2)
    writeData(reply, sketch.add(context, index, integerArgument(request, index + 1)!) ?? null);
  if (end < request.count) reply.error(BAD_INCREMENT);
}

function list({ reply, request }: StorageContext): void {
  if (request.count > 3) refuse(WRONG_ARITY);
  const hasCounts = request.count === 3;
  if (hasCounts && !argumentIs(request, 2, 'withcount')) refuse('WITHCOUNT keyword expected');
  const ranking = sketch.list.ranking();
  writeData(reply, hasCounts ? ranking.flat() : ranking.map(([item]) => item));
}
