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
import { LeftOutGroups } from './left-out.js';
import type { NodeLog } from './node-log.js';
import { Restorer, type RestorerParts } from './restorer.js';
import type { SavedTable } from './saved-table.js';
import type { PersistenceOptions } from '../context/options.js';
import type { ShardClock } from '../stores/shard-clock.js';

/** The interval between progress log lines. The cluster's launcher keeps waiting while their `doneBytes` changes. */
const REPORT_EVERY_MS = 2_000;
/** After this time the lines are warnings, so that the log level WARN does not hide them. */
const SLOW_RECOVERY_MS = 30_000;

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

  run(done: (error: Error | undefined) => void): void {
    this.beganAtMs = this.parts.clock.monotonicMs();
    this.reportAtMs = this.beganAtMs + REPORT_EVERY_MS;
    const { savedTable, mark, settings } = this.parts;
    savedTable.load((error, table) => {
      if (error !== undefined) return done(error);
      const open = (markError: Error | undefined): void =>
        markError === undefined ? this.open(table, 'refuse', done) : done(markError);
      mark.load((markError) =>
        markError === undefined && settings.acceptsRollback === true ? mark.acceptRollback(open) : open(markError),
      );
    });
  }

  private open(table: ClusterTable | undefined, onDamage: OnDamage, done: (error: Error | undefined) => void): void {
    const { disk, logOptions, nodeLog, mark, savedTable, stores } = this.parts;
    const { acceptsLoss = false } = this.parts.settings;
    const ownership = table === undefined ? undefined : this.parts.prepare(table);
    const restorer = this.restorerFor(ownership, (resume) => {
      if (table === undefined) resume();
      else this.noteGone(table, (error) => (error === undefined ? resume() : done(error)));
    });
    if (table !== undefined) stores.entryHistory?.expect(table);
    // Entry histories may not have read the whole log yet.
    const retainsAtStart = table?.stores.some(({ historyMs }) => historyMs > 0) ?? false;
    const log = new EventLog(disk, { ...logOptions, retainsAtStart }, nodeLog);
    const { limitBytes } = stores.memory;
    // A node that does not start gets no new table, so a limit that was lowered at run time could never be raised.
    const hasDurable = table?.stores.some(({ durable }) => durable) === true;
    const replayBytes = hasDurable ? Math.max(limitBytes, this.ownLimitBytes) : limitBytes;
    if (replayBytes > limitBytes) this.limitMemory(replayBytes);
    stores.remover.isReadingLog = true;
    log.open(restorer, onDamage, (error, report) => {
      stores.remover.isReadingLog = false;
      if (replayBytes > limitBytes) this.limitMemory(limitBytes);
      if (error !== undefined) {
        if (restorer.lacksTable) return done(savedTable.missing());
        if (onDamage === 'refuse' && table !== undefined) return this.refused(table, error, done);
        return done(error);
      }
      // Another store's missing entries count too, because they make the whole group incomplete.
      const durable = [...restorer.short].flatMap((group) => stores.ofGroup(group)).find(({ isDurable }) => isDurable);
      if (durable !== undefined && !acceptsLoss)
        return log.close(() => done(tooLittleMemory(durable.definition.name, replayBytes)));
      // A checkpoint may have a later time than the remaining log.
      this.parts.hybridClock.witness(report.latest.wallMs, report.latest.logical);
      nodeLog.use(log);
      this.logLine(restorer, report);
      // A folder that was copied before its first table was saved passes for that of the known process.
      const isEarlyCopy = table === undefined && savedTable.predecessors.length > 0 && !acceptsLoss;
      this.end = isEarlyCopy ? report.end : table && endOf(report);
      this.lacksChanges ||= mark.isRollback || report.lost !== undefined || (report.cut?.setAside.length ?? 0) > 0;
      if (restorer.damaged.size > 0) this.loseDamaged(restorer);
      if (restorer.short.size > 0) this.spareShort(restorer);
      // Without a checkpoint, the entries evicted during replay would return at the next start.
      else if (stores.remover.unrecorded > 0) nodeLog.checkpoints.request();
      if (mark.problem !== undefined && !mark.isRollback && ownership !== undefined)
        this.distrust(ownership, mark.problem);
      done(undefined);
    });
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
    const { mark, logger, nodeId } = this.parts;
    this.lacksChanges = true;
    logger.log('WARN', 'PERSISTENCE', 'the log is gone: this node begins empty', { nodeId });
    // The seals cannot show whether it has had co-owners, because they may have been removed with the log.
    if (hasQuorumStore(table)) mark.set('its files are gone', done);
    else done(undefined);
  }

  /**
   * Marks all groups as lost. The restored data is an earlier state, and may lack writes that this node acknowledged
   * later.
   */
  private distrust(ownership: PartitionOwnership, problem: string): void {
    const { stores, logger, nodeId } = this.parts;
    for (let partition = 0; partition < ownership.partitionCount; partition++) {
      for (const group of stores.groupsIn(partition)) stores.positions.lose(group);
      ownership.states[partition] = PARTITION_STATES.restored;
    }
    const message =
      'the log is damaged: what it held up to there was read, and everything is copied anew from other owners';
    logger.log('ERROR', 'PERSISTENCE', message, { nodeId, details: { problem } });
  }

  /**
   * Handles records that did not fit in memory. Only the log has them, so no checkpoint may replace it. Replicated
   * groups count as lost here, so that other owners lead them. If they kept the log's end position instead, the other
   * of two owners would wait for this one to be complete too. If too few other owners are complete, no node leads until
   * one starts with enough memory.
   */
  private spareShort({ refused, short }: Restorer): void {
    const { stores, nodeLog, logger, nodeId } = this.parts;
    const { acceptsLoss = false } = this.parts.settings;
    const { positions } = stores;
    const copied = [...short].filter((group) => factorOf(group) > 1);
    for (const group of copied) positions.lose(group);
    if (!acceptsLoss) nodeLog.checkpoints.leftOut = new LeftOutGroups(positions, short);
    const advice = acceptsLoss
      ? 'they are given up, as persistence.accept_loss permits'
      : 'raise memory.node_limit, and start this node again. Until then its log keeps them, and grows';
    const consequence =
      copied.length > 0 ? '; partitions that have copies are led, and copied anew, by owners that have them whole' : '';
    const message = `some entries that the log holds found no room in memory: ${advice}${consequence}`;
    const details = { refused, limitBytes: stores.memory.limitBytes, copiedAnew: copied.length };
    logger.log('ERROR', 'PERSISTENCE', message, { nodeId, details });
  }

  private loseDamaged({ damaged }: Restorer): void {
    const { stores, logger, nodeId } = this.parts;
    for (const group of damaged) stores.positions.lose(group);
    const message = 'the log changes tiered values that are unreadable: their partitions are copied from other owners';
    logger.log('ERROR', 'PERSISTENCE', message, { nodeId, details: { copiedAnew: damaged.size } });
  }

  /** Without a table there must be no log, because the stores of its records would be unknown. */
  private restorerFor(ownership: PartitionOwnership | undefined, onBlank: RestorerParts['onBlank']): Restorer {
    const { stores, hybridClock, shardClock } = this.parts;
    return new Restorer({
      stores,
      ownership,
      clock: hybridClock,
      nowMs: shardClock.nowMs(),
      onBlank,
      onProgress: (doneBytes, totalBytes) => this.report(doneBytes, totalBytes),
    });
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

function tooLittleMemory(store: string, limitBytes: number): Error {
  return new Error(
    `the durable store "${store}" does not fit in this node's memory limit of ${limitBytes} bytes. ` +
      'Raise memory.node_limit and start the node again: its log still has every entry.',
  );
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
