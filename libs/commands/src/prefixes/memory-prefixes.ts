/**
 * MEMORY PREFIXES [PREFIX prefix] [SEPARATOR separator] [DB database] [COUNT count]: the memory of the selected store by
 * key prefix. The gateway asks the primary of each partition for a sample, so each key counts once.
 */
import { ALL_DATABASES, BOUNDS, CURSOR_PREFIX_SPAN, errorText, latin1Text, type Task } from '#libs/foundation/kernel';
import { RespError } from '#libs/protocol/resp';
import { DATABASE_ERRORS, databaseArgument, isDatabaseError } from '../arguments/database-argument.js';
import { integerArgument } from '../arguments/number-arguments.js';
import { argumentIs, argumentText, type Request } from '../arguments/request.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { inParallel, type Procedure, type WriteReply } from '../context/procedure.js';
import { readExact } from '../search/node-replies.js';
import { knowsStores } from '../store/known-store.js';
import { summariesOf } from '../store/store-summary.js';
import type { GatewayCommand } from '../table/command.js';
import { defineGatewayCommand } from '../table/define-command.js';
import type { Use } from '../table/request-uses.js';
import { MAX_SAMPLES, MAX_SEGMENT_BYTES } from './hc-prefixes.js';
import type { PartitionSample } from './partition-sample.js';
import { PrefixReport } from './prefix-report.js';

const MAX_LISTED_PREFIXES = 1000;
const DEFAULT_COUNT = 20;
const MIN_PARTITION_SAMPLES = 32;
/** The partitions are sampled in at most this many rounds, so that a node serves other clients between them. */
const MAX_ROUNDS = 64;
const SELECTS: readonly Use[] = [{ kind: 'command', name: 'select' }];

export const memoryPrefixes: GatewayCommand = defineGatewayCommand({
  id: 1621,
  name: 'memory|prefixes',
  arity: -2,
  flags: ['readonly', 'noscript', 'no_multi'],
  group: 'server',
  since: 'hypercache',
  uses: (_, name) => [{ kind: 'entries', name }],
  summary: 'Estimates the memory, keys and types of each key prefix in the store, largest first.',
  complexity: 'O(N) where N is the number of keys in the store.',
  arguments: [
    { name: 'prefix', type: 'string', token: 'PREFIX', optional: true },
    { name: 'separator', type: 'string', token: 'SEPARATOR', optional: true },
    { name: 'database', type: 'integer', token: 'DB', optional: true },
    { name: 'count', type: 'integer', token: 'COUNT', optional: true },
  ],
  tips: ['nondeterministic_output'],
  run,
});

interface Options {
  prefix: string;
  separator: string;
  database: number;
  count: number;
}

interface Survey extends Readonly<Options> {
  readonly partitionCount: number;
  /** About how many keys the store has. */
  readonly keys: number;
  /** Undefined if the user may read all keys. */
  readonly patterns: readonly Uint8Array[] | undefined;
}

function run(context: GatewayContext): void {
  const { cluster, reply, request, session } = context;
  const options = optionsOf(request, context.settings.databases());
  if (typeof options === 'string') return reply.error(options);
  if (!knowsStores(context)) return;
  const { partitionCount } = cluster;
  const { store, database: selected } = session;
  const visible = context.visibleKeys();
  context.proceed('store', function* (procedure) {
    // A user who may not SELECT every database sees only the connection's database.
    const isAll = options.database === ALL_DATABASES;
    const refusal =
      options.database === selected ? undefined : procedure.caller.refusal(SELECTS, isAll, options.database);
    if (refusal !== undefined && !isAll) throw new RespError(refusal);
    const database = refusal === undefined ? options.database : selected;
    const patterns = visible?.shownPatterns(store, database);
    const keys = yield* countKeys(procedure);
    return yield* survey(procedure, { ...options, database, partitionCount, keys, patterns });
  });
}

/** Returns the text of an error if they are invalid. */
function optionsOf(request: Request, databases: number): Options | string {
  const options: Options = { prefix: '', separator: ':', database: ALL_DATABASES, count: DEFAULT_COUNT };
  for (let i = 3; i <= request.count; i += 2) {
    if (i === request.count) return errorText('SYNTAX');
    const length = request.lengths[i];
    if (argumentIs(request, i - 1, 'prefix')) {
      if (length > BOUNDS.maxKeyBytes) return 'ERR PREFIX is longer than any key';
      options.prefix = latin1Text(request.buffer, request.offsets[i], length);
    } else if (argumentIs(request, i - 1, 'separator')) {
      if (length === 0 || length > MAX_SEGMENT_BYTES) return `ERR SEPARATOR must have 1 to ${MAX_SEGMENT_BYTES} bytes`;
      options.separator = argumentText(request, i);
    } else if (argumentIs(request, i - 1, 'db')) {
      const database = databaseArgument(request, i, databases);
      if (isDatabaseError(database)) return DATABASE_ERRORS[database];
      options.database = database;
    } else if (argumentIs(request, i - 1, 'count')) {
      options.count = integerArgument(request, i) ?? 0;
      if (options.count < 1 || options.count > MAX_LISTED_PREFIXES)
        return `ERR COUNT must be an integer from 1 to ${MAX_LISTED_PREFIXES}`;
    } else return errorText('SYNTAX');
  }
  return options;
}

/** A hash tag can put most keys into one partition, which needs the total to know its share. */
function* countKeys(procedure: Procedure): Task<number> {
  const { name, replicas } = procedure.store;
  const summary = summariesOf(yield* procedure.run(['HC.STOREREPORT', name], { repeats: 'never' })).get(name);
  // The nodes also count the keys of their replicas.
  return summary === undefined ? 0 : Math.ceil(summary.values.items / Math.min(replicas, summary.nodes));
}

function* survey(
  procedure: Procedure,
  { prefix, separator, database, count, partitionCount, keys, patterns }: Survey,
): Task<WriteReply> {
  const report = new PrefixReport(prefix, count);
  const samples = Math.max(MIN_PARTITION_SAMPLES, Math.floor(MAX_SAMPLES / partitionCount));
  const words = [...[samples, keys, count, database].map(String), prefix, separator, ...(patterns ?? [])];
  // To a storage node, no pattern would mean all keys.
  const asked = patterns?.length === 0 ? 0 : partitionCount;
  yield* inParallel(asked, Math.ceil(partitionCount / MAX_ROUNDS), function* (partition) {
    const step = ['HC.PREFIXES', String(partition * CURSOR_PREFIX_SPAN), ...words];
    report.add(readExact(yield* procedure.run(step, { repeats: 'never' })) as PartitionSample);
  });
  return (reply) => report.write(reply);
}
