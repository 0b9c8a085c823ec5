/**
 * HISTORY-FORGET MATCH pattern [DRYRUN]: erases the superseded versions of the matching keys of the connection's database. It
 * counts those keys, adds a marker to the cluster table, and waits until every primary has applied it. The other owners apply it
 * before they serve their history.
 */
import { FEATURES, isUsed } from '#libs/control/cluster';
import { latin1Text } from '#libs/foundation/kernel';
import type { RespValue } from '#libs/protocol/resp';
import type { Request } from '../arguments/request.js';
import type { GatewayContext } from '../context/gateway-context.js';
import type { Procedure } from '../context/procedure.js';
import { fail, failWith } from '../context/replies.js';
import { changeErrorText } from '../store/change-reply.js';
import { word } from '../table/argument-docs.js';
import type { GatewayCommand } from '../table/command.js';
import { defineGatewayCommand } from '../table/define-command.js';
import type { Use } from '../table/request-uses.js';
import { ChangeOptions } from './change-options.js';
import { type PartitionSweep, sweepPartitions } from './partition-sweep.js';
import { STEP_RETRIES } from './restore-request.js';

const MAX_NAMES_BYTES = 1024 * 1024;
const MAX_READ_STALL_MS = STEP_RETRIES.count * STEP_RETRIES.delayMs;
/** Erasing rewrites a shard, and first waits for its transfers. */
const MAX_ERASE_STALL_MS = 60_000;
const NEEDS_LEVEL = `ERR this command needs feature level ${FEATURES.forgottenVersions}: upgrade all members of the cluster`;

export const historyForget: GatewayCommand = defineGatewayCommand({
  id: 983,
  name: 'history-forget',
  arity: -3,
  flags: ['write', 'noscript', 'no_multi'],
  group: 'hypercache',
  since: 'hypercache',
  uses: (request, name) => [{ kind: 'entries', name }, ...writesOf(optionsOf(request).get('match'))],
  categories: ['keyspace', 'dangerous'],
  summary: 'Erases the earlier versions of all matching keys from the history. Current values stay.',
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
  const error = isUsed('forgottenVersions', cluster.featureLevel) ? options.error(context) : NEEDS_LEVEL;
  if (error !== undefined) return void failWith(context, error);
  const query: Query = {
    partitions: Array.from({ length: cluster.partitionCount }, (_, partition) => partition),
    pattern,
    isDryRun: options.has('dryrun'),
    shows: context.visibleKeys()?.readableBy(historyForget, request, session.store) ?? (() => true),
  };
  context.proceed(historyForget, (procedure) => new Erasure(procedure, query).start());
}

interface Query {
  readonly partitions: readonly number[];
  readonly pattern: string;
  readonly isDryRun: boolean;
  shows(key: Uint8Array): boolean;
}

class Erasure {
  private readonly startedAtMs: number;
  /** A partition that fails does not prevent the marker, but the reply is then an error. */
  private readonly errors = new Map<number, string>();
  private readonly names: Uint8Array[] = [];
  private namesBytes = 0;
  private keys = 0;

  constructor(
    private readonly procedure: Procedure,
    private readonly query: Query,
  ) {
    this.startedAtMs = procedure.monotonicMs();
  }

  start(): void {
    const { pattern, isDryRun } = this.query;
    this.sweep({ words: ['-', pattern], onValue: (page) => this.count(page) }, () => {
      if (isDryRun || this.procedure.store()?.historyMs === 0) this.reply();
      else this.readTime();
    });
  }

  private count(page: RespValue): readonly string[] | undefined {
    const { pattern, isDryRun, shows } = this.query;
    const [next, ...keys] = page as [Uint8Array | null, ...Uint8Array[]];
    this.keys += keys.length;
    for (const key of isDryRun ? keys.filter(shows) : []) {
      this.namesBytes += key.length;
      if (this.namesBytes <= MAX_NAMES_BYTES) this.names.push(Uint8Array.from(key));
    }
    return next === null ? undefined : [latin1Text(next, 0, next.length), pattern];
  }

  /** Versions are dated by the storage nodes, so the marker must be too. */
  private readTime(): void {
    let atMs = 0;
    const onValue = (latestMs: RespValue): undefined => void (atMs = Math.max(atMs, Number(latestMs)));
    this.sweep({ words: ['LATEST'], onValue }, () => (atMs === 0 ? this.reply() : this.commit(atMs)));
  }

  private commit(atMs: number): void {
    const { procedure, query } = this;
    const refusal = procedure.refusal(writesOf(query.pattern));
    if (refusal !== undefined) return this.fail(refusal);
    procedure.forgetHistory(query.pattern, atMs, (outcome) => {
      // The coordinator may have raised the marker's time.
      if (outcome.ok) this.awaitApplied(procedure.store()?.forgetMarkers?.at(-1)?.atMs ?? atMs);
      else this.fail(changeErrorText(outcome));
    });
  }

  private awaitApplied(atMs: number): void {
    const partitions = this.query.partitions.filter((partition) => !this.errors.has(partition));
    const onValue = (appliedMs: RespValue): string | undefined =>
      Number(appliedMs) >= atMs ? undefined : 'TIMEOUT the versions are still being erased';
    this.sweep({ words: ['APPLIED'], partitions, maxStallMs: MAX_ERASE_STALL_MS, onValue }, () =>
      this.reply(
        `; every owner will erase the versions, but ${this.errors.size} of ${this.query.partitions.length} partitions have not confirmed it`,
      ),
    );
  }

  private sweep(sweep: Pick<PartitionSweep, 'words' | 'onValue'> & Partial<PartitionSweep>, done: () => void): void {
    const defaults = { command: 'HC.FORGETTABLE', partitions: this.query.partitions, maxStallMs: MAX_READ_STALL_MS };
    sweepPartitions(this.procedure, { ...defaults, ...sweep }, (errors) => {
      for (const [partition, error] of errors) this.errors.set(partition, error);
      done();
    });
  }

  private reply(errorSuffix = ''): void {
    const { procedure, query, names } = this;
    const [error] = this.errors.values();
    if (error !== undefined) return this.fail(error + errorSuffix);
    procedure.finish((reply) => {
      reply.mapHeader(query.isDryRun ? 3 : 2);
      reply.bulkText('forgotten');
      reply.integer(this.keys);
      reply.bulkText('took_ms');
      reply.integer(Math.round(procedure.monotonicMs() - this.startedAtMs));
      if (!query.isDryRun) return;
      reply.bulkText('forgotten_keys');
      reply.arrayHeader(names.length);
      for (const name of names) reply.bulk(name);
    });
  }

  private fail(error: string): void {
    this.procedure.finish((reply) => reply.error(error));
  }
}
