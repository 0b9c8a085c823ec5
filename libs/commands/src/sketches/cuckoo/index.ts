/** The CF commands. Their errors are those of Redis, most of which have no code. */
import { integerArgument } from '../../arguments/number-arguments.js';
import { argumentIs } from '../../arguments/request.js';
import { ITEM, ITEMS, NOT_FOUND } from '../../bloom/bloom-type.js';
import type { StorageContext } from '../../context/storage-context.js';
import { writeFields } from '../../module-types/info-fields.js';
import { type ModuleType, moduleTypeCode } from '../../module-types/module-type.js';
import { refuse, WRONG_ARITY } from '../../module-types/refusing-command.js';
import { word } from '../../table/argument-docs.js';
import { CREATES, OF_HEADER, perItem, type SketchRow, WRONG_TYPE } from '../base/sketch-command.js';
import { sketchModule } from '../base/sketch-module.js';
import { DEFAULTS, filter, LIMITS } from './cuckoo-filter.js';

const { head } = filter;
/** In the order in which Redis checks them. */
const OPTIONS = [
  { token: 'MAXITERATIONS', setting: 'kicks', least: 1 },
  { token: 'BUCKETSIZE', setting: 'bucketSize', least: 1 },
  { token: 'EXPANSION', setting: 'expansion', least: 0 },
] as const;
const BAD_CAPACITY = 'Bad capacity';
const PER_ITEM = 'O(L log N) per item, for L sub-filters and N pages.';
const PER_LAYER = 'O(L) where L is the number of sub-filters.';

const ADDS = {
  effect: 'update',
  refuses: { otherType: WRONG_TYPE },
  complexity: 'O((L + I) log N) per item, for L sub-filters, I iterations and N pages.',
} as const;
const INSERTS = {
  ...ADDS,
  arguments: [
    { name: 'capacity', type: 'integer', token: 'CAPACITY', optional: true },
    word('NOCREATE', { optional: true }),
    word('ITEMS'),
    ITEMS,
  ],
} as const;
/** As in Redis, a key of another type has no items. */
const LOOKUPS = { effect: 'read', isFast: true, refuses: {}, complexity: PER_ITEM } as const;

const ROWS: SketchRow[] = [
  {
    ...CREATES,
    id: 2200,
    name: 'cf.reserve',
    refuses: { otherType: WRONG_TYPE },
    summary: 'Creates an empty cuckoo filter.',
    arguments: [
      { name: 'capacity', type: 'integer' },
      ...OPTIONS.map(({ token }) => ({ name: token.toLowerCase(), type: 'integer', token, optional: true }) as const),
    ],
    differences: 'The filter takes its memory as items are added, not at once.',
    run: reserve,
  },
  {
    ...ADDS,
    id: 2201,
    name: 'cf.add',
    summary: 'Adds an item to a cuckoo filter, even if it is there. A missing filter is created for 1,024 items.',
    arguments: [ITEM],
    run: (context) => add(context, false),
  },
  {
    ...ADDS,
    id: 2202,
    name: 'cf.addnx',
    summary: 'Adds an item to a cuckoo filter, unless the filter may contain it.',
    arguments: [ITEM],
    run: (context) => add(context, true),
  },
  {
    ...INSERTS,
    id: 2203,
    name: 'cf.insert',
    summary: 'Adds items to a cuckoo filter. The capacity applies if the filter has to be created.',
    run: (context) => insert(context, false),
  },
  {
    ...INSERTS,
    id: 2204,
    name: 'cf.insertnx',
    summary: 'Like CF.INSERT, but leaves out the items that the filter may contain.',
    run: (context) => insert(context, true),
  },
  {
    ...LOOKUPS,
    id: 2205,
    name: 'cf.exists',
    summary: 'Returns whether a cuckoo filter may contain an item.',
    arguments: [ITEM],
    run: (context) => replyExists(context, 2),
  },
  {
    ...LOOKUPS,
    id: 2206,
    name: 'cf.mexists',
    summary: 'Returns for each item whether a cuckoo filter may contain it.',
    ...perItem('read', replyExists),
  },
  {
    ...LOOKUPS,
    id: 2207,
    name: 'cf.count',
    summary: 'Estimates how often a cuckoo filter contains an item. The estimate is never too low.',
    arguments: [ITEM],
    run: ({ reply, request }) => reply.integer(filter.exists ? filter.select(request, 2).count() : 0),
  },
  {
    id: 2208,
    name: 'cf.del',
    effect: 'shrink',
    isFast: true,
    refuses: { missing: 'Not found', otherType: 'Not found' },
    summary:
      'Removes one copy of an item from a cuckoo filter. Removing an item that was not added may remove another.',
    complexity: PER_ITEM,
    arguments: [ITEM],
    differences: 'Deletions never start a compaction.',
    run: ({ reply, request }) => reply.boolean(filter.select(request, 2).remove()),
  },
  {
    id: 2209,
    name: 'cf.compact',
    effect: 'shrink',
    refuses: { missing: 'Cuckoo filter was not found', otherType: 'Cuckoo filter was not found' },
    summary: 'Moves items from the last sub-filters to free slots of earlier ones, and drops those that become empty.',
    complexity: 'O(N L) where N is the size of the filter and L the number of sub-filters.',
    differences: 'One call moves at most a million items.',
    run({ reply }) {
      filter.compact();
      reply.ok();
    },
  },
  {
    ...OF_HEADER,
    id: 2210,
    name: 'cf.info',
    summary: 'Returns the size, settings and item counts of a cuckoo filter.',
    complexity: PER_LAYER,
    differences: 'The size is that of all buckets. MEMORY USAGE reports what the filter takes now.',
    run: ({ reply }) =>
      writeFields(reply, {
        Size: filter.header.length + filter.bucketBytes,
        'Number of buckets': head.buckets,
        'Number of filters': head.layers,
        'Number of items inserted': head.items,
        'Number of items deleted': head.deleted,
        'Bucket size': head.bucketSize,
        'Expansion rate': head.expansion,
        'Max iterations': head.kicks,
      }),
  },
  {
    ...OF_HEADER,
    id: 2211,
    name: 'cf.debug',
    summary: 'Describes a cuckoo filter in one line.',
    complexity: PER_LAYER,
    run: ({ reply }) =>
      reply.bulkText(
        `bktsize:${head.bucketSize} buckets:${head.buckets} items:${head.items} deletes:${head.deleted} ` +
          `filters:${head.layers} max_iterations:${head.kicks} expansion:${head.expansion}`,
      ),
  },
];

export const CUCKOO_MODULE: ModuleType = sketchModule(ROWS, {
  type: moduleTypeCode(8),
  category: 'cuckoo',
  sketch: filter,
  notFound: NOT_FOUND,
  typeName: 'MBbloomCF',
  name: 'HCcuckoo-',
  chunks: { prefix: 'cf', firstId: 2212, since: '8.0.0' },
});

/** As in Redis, unknown options are ignored. */
function reserve({ reply, request }: StorageContext): void {
  if (request.count % 2 === 0) refuse(WRONG_ARITY);
  const capacity = integerArgument(request, 2) ?? refuse(BAD_CAPACITY);
  const settings = { ...DEFAULTS, capacity };
  for (const { token, setting, least } of OPTIONS) {
    let index = 3;
    while (index < request.count && !argumentIs(request, index, token.toLowerCase())) index += 2;
    if (index === request.count) continue;
    const value = integerArgument(request, index + 1) ?? refuse(`Couldn't parse ${token}`);
    if (value < least || value > LIMITS[setting])
      refuse(`${token}: value must be in the range [${least}, ${LIMITS[setting]}]`);
    settings[setting] = value;
  }
  if (capacity < 2 * settings.bucketSize || capacity > LIMITS.capacity)
    refuse(`Capacity must be in the range [2 * BUCKETSIZE, ${LIMITS.capacity}]`);
  if (filter.exists) refuse('ERR item exists');
  filter.reserve(settings);
  reply.ok();
}

function replyExists({ reply, request }: StorageContext, index: number): void {
  reply.boolean(filter.exists && filter.select(request, index).has());
}

function add({ keyspace, reply, request }: StorageContext, skipsKnown: boolean): void {
  if (!filter.exists) filter.reserve(DEFAULTS);
  filter.select(request, 2);
  const isSkipped = skipsKnown && filter.has();
  if (!isSkipped && !filter.add(keyspace))
    refuse(head.expansion === 0 ? 'Filter is full' : 'Maximum expansions reached');
  reply.boolean(!isSkipped);
}

function insert({ keyspace, reply, request }: StorageContext, skipsKnown: boolean): void {
  let { capacity } = DEFAULTS;
  let creates = true;
  let index = 2;
  for (; index < request.count && !argumentIs(request, index, 'items'); index++) {
    if (argumentIs(request, index, 'nocreate')) creates = false;
    else if (!argumentIs(request, index, 'capacity')) refuse('Unknown argument received');
    else if (++index === request.count) refuse(WRONG_ARITY);
    else capacity = integerArgument(request, index) ?? refuse(BAD_CAPACITY);
    if (capacity < 2 * DEFAULTS.bucketSize || capacity > LIMITS.capacity)
      refuse(`Capacity must be in the range [cf-bucket-size * 2, ${LIMITS.capacity}]`);
  }
  if (++index >= request.count) refuse(WRONG_ARITY);
  if (!filter.exists && !creates) refuse(NOT_FOUND);
  if (!filter.exists) filter.reserve({ ...DEFAULTS, capacity });
  reply.arrayHeader(request.count - index);
  for (; index < request.count; index++) {
    filter.select(request, index);
    const result = skipsKnown && filter.has() ? 0 : filter.add(keyspace) ? 1 : -1;
    if (skipsKnown || reply.version === 2) reply.integer(result);
    else reply.boolean(result === 1);
  }
}
