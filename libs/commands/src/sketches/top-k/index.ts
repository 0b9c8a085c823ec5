/** The TOPK commands, with the errors of Redis. */
import { integerArgument } from '../../arguments/number-arguments.js';
import { argumentIs } from '../../arguments/request.js';
import { moveHeaderBefore } from '../../context/replies.js';
import type { StorageContext } from '../../context/storage-context.js';
import { writeFields } from '../../module-types/info-fields.js';
import { type ModuleType, moduleTypeCode } from '../../module-types/module-type.js';
import { argumentsOf } from '../../module-types/row-arguments.js';
import { word } from '../../table/argument-docs.js';
import { DEPTH, fitsGrid, GRID_DIFFERENCES, INCREMENTS, PER_ITEM, WIDTH } from '../base/grid.js';
import { CREATES, doubleArgument, OF_HEADER, perItem, type SketchRow, WRONG_ARITY } from '../base/sketch-command.js';
import { sketchModule } from '../base/sketch-module.js';
import { DECAY, HeavyKeeper, isDecay, itemOf, K, MAX_K } from './heavy-keeper.js';

const sketch = new HeavyKeeper();
const DEFAULT_SHAPE = [8, 7, 0.9] as const;
const SHAPE = [...argumentsOf('integer', 'width', 'depth'), ...argumentsOf('double', 'decay')];
const MAX_INCREMENT = 100_000;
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
    ...perItem('update', (context, index) => add(context, index, 1)),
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
    run: ({ reply }) =>
      writeFields(reply, {
        k: sketch.get(K),
        width: sketch.get(WIDTH),
        depth: sketch.get(DEPTH),
        decay: () => reply.score(sketch.get(DECAY)),
      }),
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

function reserve({ reply, request }: StorageContext): string | void {
  if (request.count !== 3 && request.count !== 6) return WRONG_ARITY;
  const k = integerArgument(request, 2) ?? 0;
  if (k < 1 || k > MAX_K) return 'TopK: invalid k';
  const [width, depth, decay] =
    request.count === 3
      ? DEFAULT_SHAPE
      : [integerArgument(request, 3) ?? 0, integerArgument(request, 4) ?? 0, doubleArgument(request, 5)];
  if (width < 1) return 'TopK: invalid width';
  if (depth < 1) return 'TopK: invalid depth';
  if (!isDecay(decay)) return "TopK: invalid decay value. must be '<= 1' & '> 0'";
  if (!fitsGrid(width, depth)) return 'ERR Insufficient memory to create topk data structure';
  sketch.create([width, depth, k, decay]);
  reply.ok();
}

function add(context: StorageContext, index: number, increment: number): void {
  const expelled = sketch.add(context, index, increment);
  if (expelled === undefined) context.reply.nullBulk();
  else context.reply.bulkText(expelled);
}

/** As in Redis, an invalid increment ends the reply with an error, and the items before it stay. */
function incrementItems(context: StorageContext): string | void {
  const { reply, request } = context;
  if (request.count % 2 === 1) return WRONG_ARITY;
  const start = reply.length;
  let replies = 0;
  for (let index = 2; index < request.count; index += 2) {
    const increment = integerArgument(request, index + 1) ?? -1;
    replies++;
    if (increment < 0 || increment > MAX_INCREMENT) {
      reply.error('TopK: increment must be an integer greater or equal to 0 and smaller or equal to 100,000');
      break;
    }
    add(context, index, increment);
  }
  const end = reply.length;
  reply.arrayHeader(replies);
  moveHeaderBefore(reply, start, end);
}

function list({ reply, request }: StorageContext): string | void {
  if (request.count > 3) return WRONG_ARITY;
  const hasCounts = request.count === 3;
  if (hasCounts && !argumentIs(request, 2, 'withcount')) return 'WITHCOUNT keyword expected';
  reply.arrayHeader(sketch.list.length * (hasCounts ? 2 : 1));
  for (const [item, count] of sketch.list.ranking()) {
    reply.bulk(item);
    if (hasCounts) reply.integer(count);
  }
}
