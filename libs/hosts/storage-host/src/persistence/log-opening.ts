/**
 * Starts a storage node with persistence: creates the stores of its last saved table, then loads the checkpoint and
 * replays the log. This takes time in proportion to the data, so progress is reported.
 */
import {
  EventLog,
  type EventLogError,
  type EventLogOptions,
  type LogCut,
  type LogPosition,
  type OnDamage,
  type RecoveryReport,
} from '#libs/durability/event-log';
import { type ClusterTable, hasQuorumStore } from '#libs/control/cluster';
import type { Clock, Disk, Logger } from '#libs/foundation/ports';
import { factorOf, GROUPS_PER_PARTITION } from '#libs/durability/replication';
import type { NodeStores } from '../node/node-stores.js';
import { PARTITION_STATES, type PartitionOwnership } from '../context/partition-ownership.js';
import { openSeals } from './seals.js';
import type { DamageMark } from './damage-mark.js';
import type { HybridClock } from './hybrid-clock.js';
import type { NodeLog } from './node-log.js';
import { isCache, ReplayMemory } from './replay-memory.js';
import { Restorer, type RestorerParts } from './restorer.js';
import type { SavedTable } from './saved-table.js';
import type { PersistenceOptions } from '../context/options.js';
import type { ShardClock } from '../stores/shard-clock.js';

/** The interval between progress log lines. The cluster's launcher keeps waiting while their `doneBytes` changes. */
const REPORT_EVERY_MS = 2_000;
/** After this time the lines are warnings, so that the log level WARN does not hide them. */
const SLOW_RECOVERY_MS = 30_000;
const MIB = 1024 * 1024;

const NOT_APPLIED =
  'some changes in the log could not be applied: the system refused memory, or a value of a tiered store is unreadable. ' +
  'Fix that and start the node again, or start it once with HC_PERSISTENCE_ACCEPT_LOSS=yes to give those entries up.';

const LOG_IS_MISSING =
  'the log in the folder events is missing, and it had data that no other node has. Bring the folder back, ' +
  'or start once with HC_PERSISTENCE_ACCEPT_LOSS=yes: the node then begins empty.';

export interface LogOpeningParts {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly nodeId: string;
  readonly savedTable: SavedTable;
  readonly nodeLog: NodeLog;
  readonly settings: PersistenceOptions;
  readonly logOptions: EventLogOptions;
  readonly mark: DamageMark;
  readonly stores: NodeStores;
  readonly hybridClock: HybridClock;
  readonly shardClock: ShardClock;
  /** Sizes the node for this table's partition count, and creates its stores. */
  prepare(table: ClusterTable): PartitionOwnership;
}

export class LogOpening {
  /** Whether the log is missing, or was truncated by more than a torn write. */
  lacksChanges = false;
  /** Where the recovered log ends; undefined if it is new, or was gone or damaged. */
  end: LogPosition | undefined;
  private percent = 0;
  private beganAtMs = 0;
  private reportAtMs = 0;

  /** The memory limit of this process's own configuration, before the saved table overrides it. */
  private readonly ownLimitBytes: number;

  constructor(private readonly parts: LogOpeningParts) {
    this.ownLimitBytes = parts.stores.memory.limitBytes;
  }

  /** Describes the progress, for readiness checks. */
  get progress(): string {
    return `the storage node reads its log: ${this.percent} %`;
  }

  run(folderGeneration: number, done: (error: Error | undefined) => void): void {
    this.beganAtMs = this.parts.clock.monotonicMs();
    this.reportAtMs = this.beganAtMs + REPORT_EVERY_MS;
    const { savedTable, mark, settings } = this.parts;
    savedTable.load((error, table) => {
      if (error !== undefined) return done(error);
      const open = (markError: Error | undefined): void =>
        markError === undefined ? this.open(table, 'refuse', done) : done(markError);
      mark.load(folderGeneration, (markError) =>
        markError === undefined && settings.acceptsRollback === true ? mark.acceptRollback(open) : open(markError),
      );
    });
  }

  private open(table: ClusterTable | undefined, onDamage: OnDamage, done: (error: Error | undefined) => void): void {
    const { disk, logOptions, nodeLog, mark, savedTable, stores } = this.parts;
    const { acceptsLoss = false, replayBytes = 0 } = this.parts.settings;
    const ownership = table === undefined ? undefined : this.parts.prepare(table);
    const savedBytes = stores.memory.limitBytes;
    // A node that does not start gets no new table, so a limit that was lowered at run time could never be raised.
    const keepsEntries = [...stores.byId.values()].some((store) => !isCache(store));
    const limitBytes = keepsEntries ? Math.max(savedBytes, this.ownLimitBytes) : savedBytes;
    if (limitBytes > savedBytes) this.limitMemory(limitBytes);
    const memory = new ReplayMemory(stores, { replayBytes, acceptsLoss });
    const restorer = this.restorerFor(ownership, memory, (resume) => {
      if (table === undefined) resume();
      else this.noteGone(table, (error) => (error === undefined ? resume() : done(error)));
    });
    if (table !== undefined) stores.entryHistory?.expect(table);
    // Entry histories may not have read the whole log yet.
    const retainsAtStart = table?.stores.some(({ historyMs }) => historyMs > 0) ?? false;
    // The disk tier keeps only the values of the current checkpoint.
    const trustsEarlierCheckpoints = [...stores.byId.values()].every(({ tier }) => tier === undefined);
    const log = new EventLog(disk, { ...logOptions, retainsAtStart, trustsEarlierCheckpoints }, nodeLog);
    stores.remover.isReadingLog = true;
    log.open(restorer, onDamage, (error, report) => {
      if (error?.code === 'declined') return this.explain(restorer, memory, onDamage, done);
      stores.remover.isReadingLog = false;
      if (limitBytes > savedBytes) this.limitMemory(savedBytes);
      if (error !== undefined) {
        if (restorer.lacksTable) return done(savedTable.missing());
        if (onDamage === 'refuse' && table !== undefined) return this.refused(table, error, done);
        return done(error);
      }
      // A checkpoint may have a later time than the remaining log.
      this.parts.hybridClock.witness(report.latest.wallMs, report.latest.logical);
      nodeLog.use(log);
      this.logLine(restorer, report);
      // A folder that was copied before its first table was saved passes for that of the known process.
      const isEarlyCopy = table === undefined && savedTable.predecessors.length > 0 && !acceptsLoss;
      this.end = isEarlyCopy ? report.end : table && endOf(report);
      // Without an end, nothing shows that this log still has the groups that were copied again.
      if (this.end === undefined) mark.distrustAll();
      this.lacksChanges ||= mark.isRollback || report.lost !== undefined || (report.cut?.setAside.length ?? 0) > 0;
      if (restorer.damaged.size > 0) this.loseDamaged(restorer);
      if (restorer.short.size > 0) this.giveUp(restorer);
      if (stores.remover.unrecorded === 0) stores.memory.keepReplayed();
      // Without a checkpoint, the entries evicted during replay would return at the next start.
      if (stores.remover.unrecorded > 0 && !lacksReplicas(restorer)) nodeLog.checkpoints.request();
      if (mark.problem !== undefined && !mark.isRollback && ownership !== undefined)
        this.distrust(ownership, mark.problem);
      done(undefined);
    });
  }

  /** Fails the start. Reads the log again as often as it takes to measure the groups that did not fit. */
  private explain(restorer: Restorer, memory: ReplayMemory, onDamage: OnDamage, done: (error: Error) => void): void {
    const { disk, logOptions, nodeLog, stores, logger, nodeId } = this.parts;
    if (memory.fits) return done(new Error(NOT_APPLIED));
    const problem =
      `the store "${memory.largest.definition.name}" does not fit in this node's memory limit of ` +
      `${stores.memory.limitBytes} bytes, and cannot evict enough`;
    const measure = (): void => {
      if (memory.deferred.size === 0) return done(tooLittleMemory(problem, memory.neededBytes));
      logger.log('WARN', 'PERSISTENCE', `${problem}: the log is read again to measure its data`, { nodeId });
      memory.beginNextPass();
      new EventLog(disk, logOptions, nodeLog).open(restorer, onDamage, (error) =>
        error === undefined || error.code === 'declined' ? measure() : done(error),
      );
    };
    measure();
  }

  private limitMemory(bytes: number): void {
    const { memory } = this.parts.stores;
    memory.budget.setLimit(bytes);
    memory.balance();
  }

  /**
   * Handles a damaged log. Its data is fetched from other owners if every store is replicated, or discarded if the loss
   * is accepted.
   */
  private refused(table: ClusterTable, error: EventLogError, done: (error: Error | undefined) => void): void {
    const { disk, mark } = this.parts;
    const { healsDamage = true, acceptsLoss = false } = this.parts.settings;
    const isDamage = error.code === 'damaged' || error.code === 'missing';
    const isHealed = healsDamage && table.stores.every(({ replicas }) => replicas >= 2);
    if (!isDamage || !(isHealed || acceptsLoss)) return done(error);
    // A node has sealed an epoch only if it has had co-owners.
    openSeals(disk, table.partitions.length * GROUPS_PER_PARTITION, (sealError, { stored }) => {
      const isAlone = stored.every((epoch) => epoch === 0);
      if (sealError !== undefined || (isAlone && !acceptsLoss)) return done(error);
      if (isAlone) return this.open(table, 'stop-there', done);
      mark.set(error.fault, (markError) => {
        if (markError !== undefined) done(markError);
        else this.open(table, 'stop-there', done);
      });
    });
  }

  /**
   * Handles a node that has been in a cluster and whose log was removed. If a store requires a majority, this counts as
   * damage: the node would otherwise vouch for a replica that lacks writes it acknowledged. Other stores must be able to
   * continue with nothing, so their groups stay whole, and `GroupLeadership` keeps them out of majorities.
   */
  private noteGone(table: ClusterTable, done: (error: Error | undefined) => void): void {
    const { mark, logger, nodeId, savedTable, settings } = this.parts;
    if (savedTable.hasUnreplicatedData && settings.acceptsLoss !== true) return done(new Error(LOG_IS_MISSING));
    this.lacksChanges = true;
    logger.log('WARN', 'PERSISTENCE', 'the log is gone: this node begins empty', { nodeId });
    // The seals cannot show whether it has had co-owners, because they may have been removed with the log.
    if (hasQuorumStore(table)) mark.set('its files are gone', done);
    else done(undefined);
  }

  /**
   * Marks the groups as lost that have not been copied again. Their restored data is an earlier state, and may lack
   * writes that this node acknowledged later.
   */
  private distrust(ownership: PartitionOwnership, problem: string): void {
    const { stores, mark, logger, nodeId } = this.parts;
    for (let partition = 0; partition < ownership.partitionCount; partition++) {
      for (const group of stores.groupsIn(partition)) if (!mark.copied.has(group)) stores.positions.lose(group);
      ownership.states[partition] = PARTITION_STATES.restored;
    }
    const message =
      'the log is damaged: what it held up to there was read, and everything is copied anew from other owners';
    logger.log('ERROR', 'PERSISTENCE', message, { nodeId, details: { problem, alreadyCopied: mark.copied.size } });
  }

  /**
   * Accepts the loss of records that did not fit. Replicated groups count as lost here, so that other owners lead them.
   * If they kept the log's end position instead, the other of two owners would wait for this one to be complete too.
   */
  private giveUp({ short }: Restorer): void {
    const { stores, logger, nodeId } = this.parts;
    const copied = [...short].filter((group) => factorOf(group) > 1);
    for (const group of copied) stores.positions.lose(group);
    const message =
      'some entries of the log did not fit in memory: they are given up, as persistence.accept_loss permits';
    const details = { limitBytes: stores.memory.limitBytes, copiedAnew: copied.length };
    logger.log('ERROR', 'PERSISTENCE', message, { nodeId, details });
  }

  private loseDamaged({ damaged }: Restorer): void {
    const { stores, logger, nodeId } = this.parts;
    for (const group of damaged) stores.positions.lose(group);
    const message = 'the log changes tiered values that are unreadable: their partitions are copied from other owners';
    logger.log('ERROR', 'PERSISTENCE', message, { nodeId, details: { copiedAnew: damaged.size } });
  }

  /** Without a table there must be no log, because the stores of its records would be unknown. */
  private restorerFor(
    ownership: PartitionOwnership | undefined,
    memory: ReplayMemory,
    onBlank: RestorerParts['onBlank'],
  ): Restorer {
    const { stores, hybridClock, shardClock, settings } = this.parts;
    const restorer: Restorer = new Restorer({
      stores,
      memory,
      ownership,
      clock: hybridClock,
      nowMs: shardClock.nowMs(),
      onBlank,
      onEnd: () => {
        memory.shrink(shardClock.nowMs());
        return memory.fits && (restorer.short.size === 0 || settings.acceptsLoss === true);
      },
      onProgress: (doneBytes, totalBytes) => this.report(doneBytes, totalBytes),
    });
    return restorer;
  }

  private report(doneBytes: number, totalBytes: number): void {
    const nowMs = this.parts.clock.monotonicMs();
    this.percent = Math.floor((100 * doneBytes) / Math.max(1, totalBytes));
    if (nowMs < this.reportAtMs) return;
    this.reportAtMs = nowMs + REPORT_EVERY_MS;
    const { logger, nodeId } = this.parts;
    const level = nowMs - this.beganAtMs < SLOW_RECOVERY_MS ? 'INFO' : 'WARN';
    logger.log(level, 'PERSISTENCE', this.progress, { nodeId, details: { doneBytes, totalBytes } });
  }

  private logLine({ records, orphans }: Restorer, report: RecoveryReport): void {
    const { isNew, checkpointBytes, logBytes, cut, lost } = report;
    if (isNew) return;
    const { logger, nodeId, clock } = this.parts;
    const durationMs = clock.monotonicMs() - this.beganAtMs;
    const details = { records, ofDroppedStores: orphans, checkpointBytes, logBytes };
    logger.log('INFO', 'PERSISTENCE', 'the log was read', { nodeId, durationMs, details });
    this.logCheckpoints(report);
    if (cut !== undefined) this.logTruncation(cut, cut.setAside.length === 0);
    if (lost !== undefined) this.logTruncation(lost, false);
  }

  private logCheckpoints(report: RecoveryReport): void {
    const { logger, nodeId, mark } = this.parts;
    const consequence = readInstead(report, mark.problem !== undefined);
    for (const { problem, setAside } of report.passedOver) {
      const message = `a checkpoint could not be used, and was set aside as ${setAside}: ${consequence}`;
      logger.log('WARN', 'PERSISTENCE', message, { nodeId, details: { problem } });
    }
  }

  /** `isTorn` means that nothing after the position is readable, which any crash can cause. */
  private logTruncation({ path, offset, problem, bytes, setAside }: LogCut, isTorn: boolean): void {
    const { logger, nodeId } = this.parts;
    const place = `${path} from byte ${offset} on`;
    if (isTorn) {
      return logger.log('INFO', 'PERSISTENCE', `the end of the log was cut: ${place} was being written`, { nodeId });
    }
    const kept = setAside.length === 0 ? '' : `, and set aside as ${setAside.join(', ')}`;
    const message = `the log is damaged, and changes behind the damage are lost here: ${place}, ${bytes} bytes were left out${kept}`;
    logger.log('WARN', 'PERSISTENCE', message, { nodeId, details: { problem } });
  }
}

function tooLittleMemory(problem: string, neededBytes: number): Error {
  return new Error(
    `${problem}. Raise memory.node_limit to at least ${Math.ceil(neededBytes / MIB)}mb and start the node again: ` +
      'its log still has every entry.',
  );
}

/** If no other owner has these groups either, only this log can bring them back, so no checkpoint is hurried. */
function lacksReplicas({ short }: Restorer): boolean {
  return [...short].some((group) => factorOf(group) > 1);
}

/** If no batch follows the checkpoint, the log ends at the start of the checkpoint's first segment. */
function endOf({ isNew, lost, end }: RecoveryReport): LogPosition | undefined {
  if (isNew || lost !== undefined) return undefined;
  return end.bytes === 0 ? { segment: end.segment + 1, bytes: 0 } : end;
}

/** Describes what replaces the entries of a checkpoint that could not be used. */
function readInstead({ checkpoint, batches, lost }: RecoveryReport, isHealed: boolean): string {
  if (checkpoint > 0) return `checkpoint ${checkpoint} and the log behind it were read instead`;
  if (lost === undefined || batches > 0) return 'the log was read from its beginning instead';
  return isHealed ? 'what it held is copied from other owners' : 'what it held is lost here';
}
