/** The TOPK commands, with the errors of Redis. */
import { latin1Bytes } from '#libs/foundation/kernel';
import { integerArgument } from '../../arguments/number-arguments.js';
import { argumentIs } from '../../arguments/request.js';
import { ITEM, ITEMS } from '../../bloom/bloom-type.js';
import { moveHeaderBefore } from '../../context/replies.js';
import type { StorageContext } from '../../context/storage-context.js';
import { type ModuleType, moduleTypeCode } from '../../module-types/module-type.js';
import { word } from '../../table/argument-docs.js';
import { DEPTH, fitsGrid, MAX_DEPTH, WIDTH } from '../base/grid.js';
import { doubleArgument, replyFields, type SketchKind, type SketchRow, WRONG_ARITY } from '../base/sketch-command.js';
import { sketchModule } from '../base/sketch-module.js';
import { DECAY, HeavyKeeper, isDecay, itemOf, K, MAX_K } from './heavy-keeper.js';

const sketch = new HeavyKeeper();
const KIND: SketchKind = {
  type: moduleTypeCode(10),
  category: 'topk',
  feature: 'sketches',
  sketch,
  notFound: 'TopK: key does not exist',
};

const DEFAULT_SHAPE = [8, 7, 0.9] as const;
const MAX_INCREMENT = 100_000;
const EXISTS = 'TopK: key already exists';
const PER_ITEM = 'O(D log N) per item, for a depth of D and N pages.';

const ROWS: SketchRow[] = [
  {
    id: 2240,
    name: 'topk.reserve',
    arity: -3,
    effect: 'create',
    isFast: true,
    refuses: { existing: EXISTS, otherType: EXISTS },
    summary:
      'Creates a list of the most frequent items. By default it has a width of 8, a depth of 7 and a decay of 0.9.',
    complexity: 'O(1)',
    arguments: [
      { name: 'topk', type: 'integer' },
      {
        name: 'params',
        type: 'block',
        optional: true,
        arguments: [
          { name: 'width', type: 'integer' },
          { name: 'depth', type: 'integer' },
          { name: 'decay', type: 'double' },
        ],
      },
    ],
    differences: `The sketch takes its memory as items are added. Its depth is at most ${MAX_DEPTH}.`,
    run: reserve,
  },
  {
    id: 2241,
    name: 'topk.add',
    arity: -3,
    effect: 'update',
    summary: 'Counts items, and returns for each one the item that it has expelled from the Top-K list, or nil.',
    complexity: PER_ITEM,
    arguments: [ITEMS],
    run(context) {
      context.reply.arrayHeader(context.request.count - 2);
      for (let index = 2; index < context.request.count; index++) add(context, index, 1);
    },
  },
  {
    id: 2242,
    name: 'topk.incrby',
    arity: -4,
    effect: 'update',
    summary: `Like TOPK.ADD, with an increment of up to ${MAX_INCREMENT} for each item.`,
    complexity: 'O(D (I + log N)) per item, for a depth of D, an increment of I and N pages.',
    arguments: [
      { name: 'items', type: 'block', multiple: true, arguments: [ITEM, { name: 'increment', type: 'integer' }] },
    ],
    run: incrementItems,
  },
  {
    id: 2243,
    name: 'topk.query',
    arity: -3,
    effect: 'read',
    summary: 'Returns for each item whether it is in a Top-K list.',
    complexity: 'O(log N) per item, for N pages and listed items.',
    arguments: [ITEMS],
    run({ reply, request }) {
      reply.arrayHeader(request.count - 2);
      for (let i = 2; i < request.count; i++) reply.boolean(sketch.list.storedCountOf(itemOf(request, i)) > 0);
    },
  },
  {
    id: 2244,
    name: 'topk.count',
    arity: -3,
    effect: 'read',
    summary: 'Estimates the counts of items in a Top-K sketch. An estimate may be far too low.',
    complexity: PER_ITEM,
    arguments: [ITEMS],
    run({ reply, request }) {
      reply.arrayHeader(request.count - 2);
      for (let index = 2; index < request.count; index++) reply.integer(sketch.count(request, index));
    },
  },
  {
    id: 2245,
    name: 'topk.list',
    arity: -2,
    effect: 'read',
    summary: 'Returns the items of a Top-K list, from the most frequent one down.',
    complexity: 'O(K) where K is the length of the list.',
    arguments: [word('WITHCOUNT', { optional: true })],
    run: list,
  },
  {
    id: 2246,
    name: 'topk.info',
    arity: 2,
    effect: 'read',
    isFast: true,
    summary: 'Returns the length, width, depth and decay with which a Top-K list was created.',
    complexity: 'O(1)',
    run: ({ reply }) =>
      replyFields(
        reply,
        { k: sketch.get(K), width: sketch.get(WIDTH), depth: sketch.get(DEPTH) },
        { decay: sketch.get(DECAY) },
      ),
  },
];

export const TOP_K_MODULE: ModuleType = sketchModule(KIND, {
  typeName: 'TopK-TYPE',
  name: 'HCtopk---',
  rows: ROWS,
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
  else context.reply.bulk(latin1Bytes(expelled));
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
