/**
 * HISTORY-FORGET MATCH pattern [DRYRUN]: erases the superseded versions of the matching keys of the connection's database. It
 * counts those that the history has, adds a marker to the cluster table, and waits until every primary has applied it. The other
 * owners apply it before they serve their history or feed. Each node then removes the values from its files.
 */
import { isUsed } from '#libs/control/cluster';
import { CURSOR_PREFIX_SPAN, latin1Text, type Task, utf8Bytes } from '#libs/foundation/kernel';
import type { Words } from '#libs/protocol/rdb';
import { RespError, type RespValue } from '#libs/protocol/resp';
import type { Request } from '../arguments/request.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { inParallel, type Procedure, RETRY_DELAY_MS, settled, type WriteReply } from '../context/procedure.js';
import { fail, failWith } from '../context/replies.js';
import { writeData } from '../context/reply-data.js';
import { changeErrorText } from '../store/change-reply.js';
import { word } from '../table/argument-docs.js';
import type { GatewayCommand } from '../table/command.js';
import { defineGatewayCommand } from '../table/define-command.js';
import type { Use } from '../table/request-uses.js';
import { ChangeOptions } from './change-options.js';

const MAX_NAMES_BYTES = 1024 * 1024;
/** Beyond this size of their names, keys that have moved may be counted in both partitions. */
const MAX_MOVED_NAMES_BYTES = 32 * 1024 * 1024;
const MAX_PARALLEL = 16;
/** Erasing rewrites a shard, and first waits for its transfers. */
const MAX_ERASE_STALL_MS = 60_000;
const NEEDS_UPGRADE = 'ERR a store without a history can erase values only once the upgrade of the cluster is complete';

export const historyForget: GatewayCommand = defineGatewayCommand({
  id: 983,
  name: 'history-forget',
  arity: -3,
  flags: ['write', 'noscript', 'no_multi'],
  group: 'hypercache',
  since: 'hypercache',
  uses: (request, name) => [{ kind: 'entries', name }, ...writesOf(optionsOf(request).get('match'))],
  categories: ['keyspace', 'dangerous'],
  summary:
    'Erases the earlier versions of all matching keys from the history, the feeds and the files. Current values stay.',
  complexity: 'O(N) where N is the size of the history of the partitions that have such versions.',
  arguments: [{ name: 'pattern', type: 'pattern', token: 'MATCH' }, word('DRYRUN', { optional: true })],
  run,
});

function optionsOf(request: Request): ChangeOptions {
  return new ChangeOptions(request, 1, ['match', 'dryrun']);
}

function writesOf(pattern: string | undefined): readonly Use[] {
  return pattern === undefined ? [] : [{ kind: 'keys', pattern, mode: 'W' }];
}

function run(context: GatewayContext): void {
  const { request, session, cluster } = context;
  const options = optionsOf(request);
  const pattern = options.get('match');
  if (pattern === undefined) return void fail(context, 'SYNTAX');
  if (cluster.partitionCount === 0) return void fail(context, 'CLUSTER_DOWN');
  const error = options.error(context);
  if (error !== undefined) return void failWith(context, error);
  const query: Query = {
    partitionCount: cluster.partitionCount,
    pattern,
    needsHistory: !isUsed('erasureWithoutHistory', cluster.featureLevel),
    isDryRun: options.has('dryrun'),
    shows: context.visibleKeys()?.readableBy(historyForget, request, session.store, session.database) ?? (() => true),
  };
  context.proceed('store', (procedure) => new Erasure(procedure, query).run());
}

interface Query {
  readonly partitionCount: number;
  readonly pattern: string;
  /** True while the cluster may have nodes that erase nothing in other stores. */
  readonly needsHistory: boolean;
  readonly isDryRun: boolean;
  shows(key: Uint8Array): boolean;
}

/** Sends HC.FORGETTABLE to one partition. */
type Ask = (...words: Words) => Task<RespValue>;

class Erasure {
  /** A partition that fails does not prevent the marker, but the reply is then an error. */
  private readonly errors = new Map<number, string>();
  private readonly names: Uint8Array[] = [];
  private namesBytes = 0;
  private keys = 0;
  /** A key whose TOGETHER prefix has changed has versions in several partitions. */
  private readonly movedNames = new Set<string>();
  private movedNamesBytes = 0;
  private expiryEndMs: number | undefined;

  constructor(
    private readonly procedure: Procedure,
    private readonly query: Query,
  ) {}

  *run(): Task<WriteReply> {
    const { procedure, query, names, errors } = this;
    const startedAtMs = procedure.caller.monotonicMs();
    if (procedure.store.historyMs > 0) yield* this.sweep((ask) => this.count(ask));
    else if (query.needsHistory) throw new RespError(NEEDS_UPGRADE);
    else if (!query.isDryRun) yield* this.sweep((ask) => this.awaitExpiry(ask));
    const isMarked = !query.isDryRun && (yield* this.erase());
    const [error] = errors.values();
    const unconfirmed = `; every owner will erase the versions, but ${errors.size} of ${query.partitionCount} partitions have not confirmed it`;
    if (error !== undefined) throw new RespError(isMarked ? error + unconfirmed : error);
    return (reply) => {
      const tookMs = Math.round(procedure.caller.monotonicMs() - startedAtMs);
      writeData(reply, { forgotten: this.keys, took_ms: tookMs, forgotten_keys: query.isDryRun ? names : undefined });
    };
  }

  private *count(ask: Ask): Task {
    const { pattern, isDryRun, shows } = this.query;
    for (let from: string | Uint8Array | null = '-'; from !== null;) {
      const [next, ...found] = (yield* ask(from, pattern)) as [Uint8Array | null, ...Uint8Array[]];
      const keys = this.withoutCounted(found);
      this.keys += keys.length;
      for (const key of isDryRun ? keys.filter(shows) : []) {
        this.namesBytes += key.length;
        if (this.namesBytes <= MAX_NAMES_BYTES) this.names.push(Uint8Array.from(key));
      }
      from = next;
    }
  }

  /** An expired entry counts as deleted, so its removal must precede the marker. With a history, the count removes it. */
  private *awaitExpiry(ask: Ask): Task {
    const { caller } = this.procedure;
    const byMs = String(Number(yield* ask('LATEST')));
    const endMs = (this.expiryEndMs ??= caller.monotonicMs() + MAX_ERASE_STALL_MS);
    while (Number(yield* ask('EXPIRED', byMs)) > 0) {
      if (caller.monotonicMs() > endMs)
        throw new RespError('TIMEOUT expired keys are still being removed: run the command again for those');
      yield* caller.pause(RETRY_DELAY_MS);
    }
  }

  private withoutCounted(keys: readonly Uint8Array[]): readonly Uint8Array[] {
    const textOf = (bytes: Uint8Array): string => latin1Text(bytes, 0, bytes.length);
    const prefixes = this.procedure.store.placement?.moved.map(({ prefix }) => textOf(utf8Bytes(prefix))) ?? [];
    if (prefixes.length === 0) return keys;
    return keys.filter((key) => {
      const name = textOf(key);
      if (this.movedNames.has(name)) return false;
      // A prefix also matches a hash tag.
      if (this.movedNamesBytes < MAX_MOVED_NAMES_BYTES && prefixes.some((prefix) => name.includes(prefix))) {
        this.movedNames.add(name);
        this.movedNamesBytes += name.length;
      }
      return true;
    });
  }

  /** Returns whether the marker was added. Versions are dated by the storage nodes, so the marker must be too. */
  private *erase(): Task<boolean> {
    const { procedure, errors } = this;
    const { caller } = procedure;
    let atMs = 0;
    yield* this.sweep(function* (ask) {
      atMs = Math.max(Number(yield* ask('LATEST')), atMs);
    });
    if (atMs === 0) return false;
    procedure.check();
    const outcome = yield* caller.forgetHistory(this.query.pattern, atMs);
    if (!outcome.ok) throw new RespError(changeErrorText(outcome));
    // The coordinator may have raised the marker's time.
    atMs = procedure.store.forgetMarkers?.at(-1)?.atMs ?? atMs;
    let endMs = caller.monotonicMs() + MAX_ERASE_STALL_MS;
    yield* this.sweep(function* (ask, partition) {
      while (!errors.has(partition) && Number(yield* ask('APPLIED')) < atMs) {
        if (caller.monotonicMs() > endMs) throw new RespError('TIMEOUT the versions are still being erased');
        yield* caller.pause(RETRY_DELAY_MS);
      }
      if (caller.monotonicMs() <= endMs) endMs = caller.monotonicMs() + MAX_ERASE_STALL_MS;
    });
    return true;
  }

  /** Every partition gets its turn. Once one has failed, the others get a single attempt. */
  private *sweep(work: (ask: Ask, partition: number) => Task): Task {
    const { procedure, errors } = this;
    yield* inParallel(this.query.partitionCount, MAX_PARALLEL, function* (partition) {
      const head = ['HC.FORGETTABLE', String(partition * CURSOR_PREFIX_SPAN)];
      const ask: Ask = (...words) =>
        procedure.run([...head, ...words], { repeats: errors.size > 0 ? 'never' : 'always' });
      const error = yield* settled(work(ask, partition));
      if (error !== undefined) errors.set(partition, error.message);
    });
  }
}
