/** HC.SEARCH index fingerprint awaited task [argument ...]: each primary's part of an FT command. See node-replies.ts. */
import {
  Aggregation,
  Budget,
  findHits,
  HybridSearch,
  parseSearch,
  type Schema,
  SEARCH_BOUNDS,
  SearchError,
  someKeys,
  tagValues,
  unknownArgument,
  type Value,
} from '#libs/data/search';
import { failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { READS_ALL_KEYS } from '../table/request-uses.js';
import {
  ALL_PREPARED,
  fromHits,
  type NodeFigures,
  type NodeReply,
  type Task,
  wordsOf,
  writeExact,
} from './node-replies.js';
import type { OpenIndex } from './node-search.js';

/** The keys that each node lists for one round of FT.DROPINDEX DD. */
export const KEYS_PER_ROUND = 500;
const NO_MEMORY =
  'OOM the index is incomplete, because a storage node lacks memory for it: raise the limit, or remove keys';

/** The tasks that keep a temporary index. */
const USES = new Set<string>(['search', 'aggregate', 'hybrid', 'tags', 'use'] satisfies Task[]);

type ContentTask = Exclude<Task, 'use' | 'idle'>;

export const hcSearch = defineStorageCommand({
  id: 1600,
  name: 'hc.search',
  arity: -5,
  route: 'all',
  merge: 'nodes',
  flags: ['readonly', 'admin', 'noscript', 'no_multi', 'skip_monitor', 'skip_slowlog'],
  needsPrimary: true,
  group: 'hypercache',
  since: 'hypercache',
  uses: () => [READS_ALL_KEYS],
  summary: "Returns each storage node's part of a search. The FT commands use this command.",
  complexity: 'As for the FT command.',
  arguments: [
    ...['index', 'fingerprint', 'awaited', 'task'].map((name) => ({ name, type: 'string' }) as const),
    { name: 'argument', type: 'string', optional: true, multiple: true },
  ],
  tips: ['nondeterministic_output'],
  execute,
});

function execute(context: StorageContext): Outcome {
  try {
    writeExact(context.reply, answer(context));
    return 'done';
  } catch (error) {
    if (error instanceof SearchError) return failWith(context, error.message);
    throw error;
  }
}

function answer(context: StorageContext): NodeReply {
  const { search, request } = context;
  const [name, fingerprint, listed, task, ...words] = wordsOf(request, 2 * SEARCH_BOUNDS.maxRequestBytes);
  // A repeated request ignores transactions that were prepared after it began, so that it cannot wait forever.
  const awaited = search.preparedTransactions(name).filter((id) => listed === ALL_PREPARED || listed.includes(id));
  const view = awaited.length > 0 ? undefined : search.open(name, fingerprint);
  if (view === undefined) return [null, awaited];
  if (USES.has(task)) view.noteUse();
  if (task === 'use' || task === 'idle') return [view.idleMs(), []];
  const showsProgress = task === 'info' && (view.unscannedCount > 0 || view.state === 'full');
  if (view.state === 'current' || showsProgress) return [perform(context, view, task as ContentTask, words), []];
  if (view.state === 'full') throw new SearchError(NO_MEMORY);
  return [null, []];
}

function perform(
  { search, nodeId }: StorageContext,
  view: OpenIndex,
  task: ContentTask,
  words: readonly string[],
): Value {
  switch (task) {
    case 'search':
    case 'aggregate': {
      const { schema } = view.index;
      const selection = task === 'search' ? parseSearch(words, schema) : aggregationOf(words, schema);
      return fromHits(findHits(view, selection, new Budget(search, selection.runMs)));
    }
    case 'hybrid': {
      const { selections, runMs } = new HybridSearch(words, view.index.schema);
      const budget = new Budget(search, runMs);
      return selections.map((selection) => fromHits(findHits(view, selection, budget)));
    }
    case 'tags':
      return tagValues(view, words[0] ?? '', new Budget(search, SEARCH_BOUNDS.defaultRunMs));
    case 'keys':
      return someKeys(view, KEYS_PER_ROUND);
    case 'info':
      return figuresOf(view, nodeId);
    default:
      throw unknownArgument(task satisfies never);
  }
}

function aggregationOf([index, count, ...words]: readonly string[], schema: Schema): Aggregation {
  const aggregation = new Aggregation(words, schema);
  aggregation.batch = { index: Number(index), count: Number(count) };
  return aggregation;
}

function figuresOf({ index, partitions, unscannedCount, state, isStray }: OpenIndex, nodeId: string): NodeFigures {
  const countIn = (shards: readonly (ReadonlyMap<string, unknown> | undefined)[]): number => {
    let count = 0;
    for (const partition of partitions) {
      count += shards[partition]?.size ?? 0;
      if (isStray !== undefined)
        for (const key of shards[partition]?.keys() ?? []) count -= Number(isStray(partition, key));
    }
    return count;
  };
  const failures = [...partitions]
    .flatMap((partition) => index.failures[partition] ?? [])
    .filter(({ size }) => size > 0);
  const [failure = null] = failures[0] ?? [];
  const terms = [...index.terms.values()].reduce((sum, field) => sum + field.terms.size, 0);
  const graphBacklog = [...index.vectors.values()].reduce((sum, field) => sum + field.backlog, 0);
  return [
    nodeId,
    countIn(index.shards),
    partitions.length,
    unscannedCount,
    countIn(index.failures),
    failure,
    Number(state === 'full'),
    [terms, index.usage.heapBytes, index.usage.vectorBytes, graphBacklog],
  ];
}
