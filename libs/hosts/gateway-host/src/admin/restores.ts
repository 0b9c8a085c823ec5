/**
 * Runs RESTORE-TO and UNDO over all partitions. It first checks that every partition's history reaches back far enough, and
 * changes nothing if one does not. It then restores the partitions in pieces. Each piece is a separate operation with
 * its own deadline, so the whole restore has no time limit and other clients are served between pieces.
 */
import { isUsed, type RoutingTable, type TableStore } from '#libs/control/cluster';
import {
  isRepeatable,
  type KeyEffect,
  type RestoreMode,
  type RestoreOutcome,
  type RestoreRequest,
  type RestoreTimes,
  STEP_RETRIES,
} from '#libs/commands';
import { CURSOR_PREFIX_SPAN, errorText, hexText, latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import type { Clock, Timers } from '#libs/foundation/ports';
import { RespError, type RespValue } from '#libs/protocol/resp';
import { NodeClient, type NodeClientParts } from '../change-feed/node-client.js';
import type { ClientIdentity } from '../sessions/client-state.js';
import type { LocalTraces } from '../tracing/local-traces.js';
import { type GroupSteps, PairedKeys, undoTogether } from './paired-keys.js';
import { type PieceResult, readPieceResult, RestoreTally } from './restore-tally.js';

/** The number of partitions that are restored concurrently. A piece spends most of its time waiting for the disk. */
const PARALLEL = 16;
const BROKEN_OFF = 'ERR the restore was broken off; the same command goes on with the rest';
const TRIMMED = /^TRIMMED first=(\d+)/;
/** How often a partition is restored if its primary keeps changing. */
const MAX_PASSES = 10;

export interface RestoresParts extends NodeClientParts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly localTraces: LocalTraces;
  routing(): RoutingTable | undefined;
  runFor(caller: RestoreCaller, store: string, words: readonly Uint8Array[], onValue: (value: RespValue) => void): void;
  /** Called when a reply to a client is ready to be flushed. */
  onAnswer(): void;
}

export interface RestoreCaller {
  /** The author of the restore's changes. */
  readonly client: () => ClientIdentity;
  isGone(): boolean;
}

export class Restores {
  private isStopping = false;

  constructor(private readonly parts: RestoresParts) {}

  /** Calls back once. If the client disconnects, the remaining pieces are not restored. */
  begin(
    request: RestoreRequest,
    { client, isGone }: RestoreCaller,
    onOutcome: (outcome: RestoreOutcome) => void,
  ): void {
    const { clock, onAnswer } = this.parts;
    const beganAtMs = clock.monotonicMs();
    const job = new RestoreJob(this.parts, request, { client, isGone: () => this.isStopping || isGone() });
    const finish = (): void => {
      const { tally, times, error } = job;
      const tookMs = Math.round(clock.monotonicMs() - beganAtMs);
      onOutcome({ counts: tally.counts, keys: tally.keys, ...times, tookMs, error });
      onAnswer();
    };
    job.run(finish);
  }

  /** Ends the restores in progress with an error. */
  stop(): void {
    this.isStopping = true;
  }
}

/** The work in one partition. */
interface PartitionTask {
  readonly mode: RestoreMode;
  readonly partition: number;
  readonly database: number;
  readonly pattern: Uint8Array | undefined;
  readonly options: readonly string[];
  /** Whether each reply waits until a majority has all pieces so far. */
  readonly awaitsMajority?: boolean;
  /** Whether every partition has had the history. A new primary may then still be fetching its earlier part. */
  readonly isChecked?: boolean;
  onPiece(result: PieceResult): void;
}

class RestoreJob {
  readonly tally: RestoreTally;
  times: RestoreTimes = { atMs: 0, untilMs: 0 };
  error: string | undefined;
  /** The refusal of the partition whose history begins last, because all partitions accept its time. */
  private trimmed: { readonly firstMs: number; readonly error: string } | undefined;
  private readonly pairs = new PairedKeys();

  constructor(
    private readonly parts: RestoresParts,
    private readonly request: RestoreRequest,
    private readonly caller: RestoreCaller,
  ) {
    this.tally = new RestoreTally(request.isDryRun && isUsed('authors', parts.routing()?.table.featureLevel ?? 0));
  }

  run(done: () => void): void {
    const { database, isDryRun, undo } = this.request;
    const change = (): void => this.through(isDryRun ? 'dryrun' : 'apply', database, () => this.findPartners(done));
    this.findTime((nowMs) => {
      const times = this.request.times(nowMs);
      if (typeof times === 'string') this.error = times;
      else this.times = times;
      this.through('check', database, () => {
        this.error ??= this.trimmed?.error;
        if (this.error !== undefined || undo === undefined || this.times.untilMs < nowMs) return change();
        // The check has waited for acknowledged transactions, and their last changes can be later than `nowMs`.
        this.findTime((untilMs) => {
          this.times = { ...this.times, untilMs };
          change();
        }, done);
      });
    }, done);
  }

  /** Asks the storage nodes' clocks. */
  private findTime(onTime: (nowMs: number) => void, onError: () => void, tries: number = STEP_RETRIES.count): void {
    const { timers, localTraces } = this.parts;
    let found: number | undefined;
    const proceed = localTraces.keep(() => {
      if (found !== undefined) return onTime(found);
      if (tries > 0 && !this.caller.isGone()) {
        const retry = (): void => this.findTime(onTime, onError, tries - 1);
        return void timers.after(STEP_RETRIES.delayMs, localTraces.keep(retry));
      }
      this.error = errorText('CLUSTER_DOWN');
      onError();
    });
    new NodeClient(this.parts).timeMs((nowMs) => {
      found = nowMs;
      proceed();
    });
  }

  /** MOVE and SWAPDB lead to other databases. Their keys are only examined. */
  private findPartners(done: () => void): void {
    const database = this.pairs.takeDatabase(this.request.database);
    if (database !== undefined) return this.through('dryrun', database, () => this.findPartners(done));
    const groups = this.pairs.groupsWith(this.request.database);
    const steps = { tally: this.tally, isDryRun: this.request.isDryRun, undo: this.undoKey };
    this.inParallel(groups.length, (index, next) => undoTogether(groups[index], steps, next), done);
  }

  private readonly undoKey: GroupSteps['undo'] = ({ partition, database, key }, pair, isOwn, done) => {
    const pattern = latin1Bytes(latin1Text(key, 0, key.length).replaceAll(/[\\*?[]/g, '\\$&'));
    const filter = isOwn ? ['FROM', String(this.times.atMs), 'OWN'] : this.options;
    const options = [...filter, 'PAIRS', latin1Text(pair, 0, pair.length), 'NAMED'];
    let effect: KeyEffect = 'left';
    const onPiece = ({ named }: PieceResult): void => void (effect = named.at(0)?.effect ?? effect);
    const task = { mode: 'apply', partition, database, pattern, options, onPiece } as const;
    const awaitsMajority = this.mayLosePieces;
    this.piece({ ...task, awaitsMajority, isChecked: true }, '-', () =>
      done(this.error === undefined ? effect : undefined),
    );
  };

  private get options(): string[] {
    const { undo } = this.request;
    return undo === undefined ? [] : ['FROM', String(this.times.atMs), 'UNTIL', String(this.times.untilMs), ...undo];
  }

  /** Makes one pass over all partitions. */
  private through(mode: RestoreMode, database: number, done: () => void): void {
    const { request, tally } = this;
    const options = tally.namesChanges ? [...this.options, 'NAMED'] : this.options;
    const task = { mode, database, pattern: request.pattern, options, isChecked: mode !== 'check' };
    const restore = (partition: number, next: () => void): void => this.partition({ ...task, partition }, 1, next);
    this.inParallel(this.parts.routing()?.partitionCount ?? 0, restore, done);
  }

  /** Stops beginning new items after an error. An item may call back at once. */
  private inParallel(count: number, begin: (index: number, done: () => void) => void, done: () => void): void {
    let [next, inProgress, isBeginning] = [0, 0, false];
    const proceed = (): void => {
      if (isBeginning) return;
      isBeginning = true;
      while (inProgress < PARALLEL && next < count && this.error === undefined) {
        inProgress++;
        begin(next++, () => {
          inProgress--;
          proceed();
        });
      }
      isBeginning = false;
      if (inProgress === 0) done();
    };
    proceed();
  }

  /** At ONE, a failover can lose pieces that have been answered, so the partition is restored again after a new epoch. */
  private partition(work: Omit<PartitionTask, 'onPiece'>, pass: number, done: () => void): void {
    const { mode, partition, database } = work;
    const epochOf = (): number | undefined => this.parts.routing()?.epochOf[partition];
    const epoch = epochOf();
    const repeatIfLost = (): void => {
      if (epochOf() === epoch || this.error !== undefined) return done();
      if (pass < MAX_PASSES) return this.partition(work, pass + 1, done);
      this.error = BROKEN_OFF;
      done();
    };
    const onPiece = ({ counts, named }: PieceResult): void => {
      const isCounted = pass === 1 && database === this.request.database;
      if (isCounted) this.tally.addCounts(counts);
      for (const each of named) {
        const isKept = each.partners.length > 0 && this.pairs.add({ ...each, partition, database });
        if (isKept || !isCounted) continue;
        if (each.partners.length > 0) this.tally.add(each.effect === 'left' ? 'left' : 'conflict', each.key);
        else if (each.effect === 'conflict') this.tally.add(each.effect, each.key);
        else this.tally.name(each.effect, each.key);
      }
    };
    this.piece({ ...work, onPiece }, '-', () => {
      if (mode !== 'apply' || !this.mayLosePieces) return done();
      this.piece({ ...work, mode: 'check', awaitsMajority: true, onPiece }, '-', repeatIfLost);
    });
  }

  /** Returns false for any other error. */
  private noteTrimmed(error: string): boolean {
    const firstMs = Number(TRIMMED.exec(error)?.[1] ?? 0);
    if (firstMs > (this.trimmed?.firstMs ?? 0)) this.trimmed = { firstMs, error };
    return firstMs > 0;
  }

  private get mayLosePieces(): boolean {
    return this.store?.consistency === 'one' && this.store.replicas > 1;
  }

  private get store(): TableStore | undefined {
    return this.parts.routing()?.table.stores.find(({ name }) => name === this.request.store);
  }

  private hasMajority(partition: number): boolean {
    const routing = this.parts.routing();
    const owners = routing?.ownersOf(partition).slice(0, this.store?.replicas) ?? [];
    return 2 * owners.filter((node) => routing?.reachable[node] === 1).length > owners.length;
  }

  private piece(task: PartitionTask, from: string, done: () => void, tries: number = STEP_RETRIES.count): void {
    if (this.caller.isGone()) this.error ??= BROKEN_OFF;
    if (this.error !== undefined) return done();
    const { mode, partition, database, pattern, options } = task;
    const { store, into } = this.request;
    const cursor = String(partition * CURSOR_PREFIX_SPAN);
    const shown = pattern === undefined ? '-' : hexText(pattern);
    const action = into === undefined ? mode : `${mode}:${into}`;
    const level = task.awaitsMajority === true && this.hasMajority(partition) ? ['CONSISTENCY', 'QUORUM'] : [];
    const words = [
      ...level,
      options.length === 0 ? 'HC.RESTORE' : 'HC.RESTOREEX',
      cursor,
      action,
      String(this.times.atMs),
      String(database),
      shown,
      from,
      ...options,
    ];
    this.parts.runFor(this.caller, store, words.map(latin1Bytes), (value) => {
      if (value instanceof RespError && tries > 0 && mayRetry(task, value.message)) {
        const retry = (): void => this.piece(task, from, done, tries - 1);
        return void this.parts.timers.after(STEP_RETRIES.delayMs, this.parts.localTraces.keep(retry));
      }
      if (value instanceof RespError && task.isChecked !== true && this.noteTrimmed(value.message)) return done();
      if (!Array.isArray(value)) {
        this.error ??= value instanceof RespError ? value.message : 'ERR a storage node has answered something else';
        return done();
      }
      const result = readPieceResult(value);
      task.onPiece(result);
      if (result.next === undefined) done();
      else this.piece(task, result.next, done);
    });
  }
}

function mayRetry({ isChecked }: PartitionTask, error: string): boolean {
  return isRepeatable(error) || (isChecked === true && TRIMMED.test(error));
}
