/** A storage node's persistent state: the table of its stores, and the log of changes to their entries. */
import { type ChangeId, latestId } from '#libs/data/change-feed';
import { type ClusterTable, type FolderReport, mayReturnEmpty } from '#libs/control/cluster';
import { drawIncarnation } from '#libs/hosts/cluster-member';
import type { Disk } from '#libs/foundation/ports';
import type { Subjects } from '#libs/protocol/wire';
import type { DiskWaits } from '../context/disk-waits.js';
import { KeptSpans } from './kept-spans.js';
import type { NodeStores } from '../node/node-stores.js';
import type { NodeState } from '../context/node-state.js';
import type { PersistenceOptions } from '../context/options.js';
import type { PartitionOwnership } from '../context/partition-ownership.js';
import type { ShardClock } from '../stores/shard-clock.js';
import { DamageMark } from './damage-mark.js';
import { FolderGeneration } from './folder-generation.js';
import type { HybridClock } from './hybrid-clock.js';
import { KeptTime } from './kept-time.js';
import { LogOpening } from './log-opening.js';
import { LogReporter } from './log-reporter.js';
import { MarkUpkeep } from './mark-upkeep.js';
import { NodeLog } from './node-log.js';
import { RollbackGuard } from './rollback-guard.js';
import { SavedTable } from './saved-table.js';
import { TableSaver } from './table-saver.js';
import type { StoragePorts } from '../context/storage-ports.js';

/** Relative to the node's data folder. */
export const LOG_FOLDER = 'events';

export interface NodePersistenceParts {
  readonly ports: StoragePorts & { readonly disk: Disk };
  readonly nodeId: string;
  readonly state: NodeState;
  readonly subjects: Subjects;
  readonly settings: PersistenceOptions;
  readonly stores: NodeStores;
  readonly diskWaits: DiskWaits;
  /** Assigns the times of the node's batches. It continues after the latest time in the log. */
  readonly hybridClock: HybridClock;
  readonly shardClock: ShardClock;
  /** Sizes the node for this table's partition count, and creates its stores. */
  prepare(table: ClusterTable): PartitionOwnership;
}

/**
 * Feed readers may have been promised that nothing happened until some seconds after the node's last change. If its
 * clock was set back by more than this while it was down, its next changes are dated after that promise.
 *
 * - Set back by 1 h: changes are dated up to 11 s after the node's time, which is already nearly an hour ahead of its
 *   clock.
 * - Set back by 5 s: changes directly follow the last one, and a reader may miss those of the first seconds. Dating
 *   them as above would put them further ahead of the clock than it was set back.
 */
const FAR_BACK_MS = 10_000;

export class NodePersistence {
  readonly log: NodeLog;
  /** The duration of recovery. Undefined until it has finished. */
  recoveryMs: number | undefined;
  /** The keys restored at startup, and how long that took. Undefined if the data folder had no log. */
  recovery: { readonly keys: number; readonly durationMs: number } | undefined;
  /** Records which changes in the log were made by other nodes. */
  readonly foreign: KeptSpans;
  readonly rollback: RollbackGuard;
  readonly damage: MarkUpkeep;
  private readonly generation: FolderGeneration;
  private readonly reporter: LogReporter;
  private readonly savedTable: SavedTable;
  readonly tables: TableSaver;
  private readonly mark: DamageMark;
  private readonly time: KeptTime;
  private opening: LogOpening | undefined;

  constructor(private readonly parts: NodePersistenceParts) {
    const { ports, nodeId, stores, hybridClock } = parts;
    this.savedTable = new SavedTable(ports.disk, nodeId);
    this.mark = new DamageMark(ports.disk);
    this.time = new KeptTime(ports.disk);
    this.foreign = new KeptSpans(ports.disk);
    const { timers, logger, clock: wallClock } = ports;
    this.tables = new TableSaver({ savedTable: this.savedTable, clock: wallClock, logger, nodeId });
    this.log = new NodeLog({
      diskSpace: ports.diskSpace,
      rdbFile: ports.rdbFile,
      diskWaits: parts.diskWaits,
      configuredPolicy: parts.settings.sync,
      stores,
      timers,
      logger,
      nodeId,
      wallClock,
      clock: hybridClock,
      onAdvanced: () => this.reporter.report(),
    });
    this.generation = new FolderGeneration(ports.disk);
    const { log, mark, generation } = this;
    this.damage = new MarkUpkeep({ mark, generation, log, stores, logger, nodeId });
    const { state } = parts;
    const subject = parts.subjects.logReports;
    const { bootId = 0, acceptsRollback = false } = parts.settings;
    this.reporter = new LogReporter({ bus: ports.control, clock: wallClock, subject, nodeId, bootId, log, generation });
    const onChangesLost = (): void => this.foreign.lose(stores.positions.partitionCount, this.now());
    this.rollback = new RollbackGuard({ state, stores, mark, logger, bootId, acceptsRollback, onChangesLost });
  }

  /** Describes the data folder as it was at startup. Omits what does not matter according to the newest table. */
  folder(table: ClusterTable | undefined): FolderReport {
    const { settings, nodeId } = this.parts;
    const { clusterId: keptClusterId, defaultStore, predecessors } = this.savedTable;
    const { position } = this.rollback;
    const keptStoreId = this.savedTable.storeIdBeyond(table);
    const always = { ...(position && { folderPosition: position }), ...(keptStoreId !== undefined && { keptStoreId }) };
    const report = { keptClusterId, predecessors, ...always };
    if (settings.acceptsLoss !== true) return report;
    // A new cluster must place the keys of this folder as the old one did.
    if (table === undefined && defaultStore !== undefined) {
      const { together, placement } = defaultStore;
      return { ...always, keptTogether: together, ...(placement && { keptPlacement: placement }) };
    }
    return keptClusterId !== '' || (table !== undefined && mayReturnEmpty(table, nodeId)) ? always : report;
  }

  /** The table in the data folder. */
  get table(): ClusterTable | undefined {
    return this.savedTable.table;
  }

  /** The saved fence. A folder that is offered to a new cluster has none. */
  get fence(): number {
    return this.parts.settings.acceptsLoss === true ? 0 : (this.table?.fence ?? 0);
  }

  /** The progress of recovery. Undefined once it has finished. */
  get progress(): string | undefined {
    return this.opening?.progress;
  }

  open(done: (error: Error | undefined) => void): void {
    const { ports, settings, stores, hybridClock, shardClock } = this.parts;
    const { disk, clock, logger, rng } = ports;
    const { savedTable, mark, log: nodeLog } = this;
    const logOptions = {
      folder: LOG_FOLDER,
      policy: settings.sync,
      newLogId: drawIncarnation(rng),
      segmentBytes: settings.segmentBytes,
      checkpointMinLogBytes: settings.checkpointBytes,
      retentionBytes: settings.retentionBytes ?? 0,
    };
    this.opening = new LogOpening({ ...this.parts, disk, clock, logger, savedTable, mark, nodeLog, logOptions });
    const beganAtMs = clock.monotonicMs();
    const { opening } = this;
    const onOpened = (error: Error | undefined): void => {
      if (error !== undefined) return done(error);
      this.time.load(() => {
        const latestMs = this.time.latestMs(hybridClock.wallMs);
        if (clock.wallMs() < latestMs - FAR_BACK_MS) hybridClock.witness(this.time.reportedMs, 0);
        shardClock.resumeFrom(latestMs);
        this.opening = undefined;
        this.recoveryMs = clock.monotonicMs() - beganAtMs;
        if (opening.end !== undefined) {
          const keys = [...stores.byId.values()].reduce(
            (sum, { engine, tier }) => sum + engine.stats().entries + (tier?.count ?? 0),
            0,
          );
          this.recovery = { keys, durationMs: this.recoveryMs };
        }
        this.foreign.load(() => {
          if (opening.lacksChanges) this.foreign.lose(stores.positions.partitionCount, this.now());
          this.rollback.onRecovered({ end: opening.end, generation: this.generation.saved });
          savedTable.noteStart(this.parts.state.incarnation, () => done(undefined));
        });
      });
    };
    this.generation.load((error) => (error === undefined ? opening.run(this.generation.saved, onOpened) : done(error)));
  }

  /**
   * Call this with each table before it is applied. Returns true, once, if this process has just been admitted and may
   * have forgotten epochs that it sealed.
   */
  follow(table: ClusterTable, isMember: boolean): boolean {
    const { rollback } = this;
    if (!isMember) return false;
    this.generation.advance(table.tableVersion);
    this.saveGeneration(this.parts.ports.clock.monotonicMs());
    this.reporter.start(table.clusterId);
    return !rollback.isAdmitted && rollback.onAdmitted(table);
  }

  /** Returns an id after all changes that an earlier process may have reported. */
  private now(): ChangeId {
    const { hybridClock, shardClock } = this.parts;
    const { wallMs, logical } = hybridClock;
    return latestId(wallMs, logical, shardClock.nowMs());
  }

  /** Returns warnings for operators about the log. */
  notices(): readonly string[] {
    const { problem, isRollback, detail } = this.mark;
    const resync = isRollback
      ? `catching up from other owners, since ${detail}`
      : `copied anew from other owners, since the log was damaged: ${problem}`;
    return problem === undefined ? [] : [resync];
  }

  /** Call this several times a second. */
  tick(nowMs: number): void {
    const { log, parts, rollback } = this;
    // Only a log that is being checked must stay unchanged.
    if (rollback.position === undefined) log.tick(nowMs);
    // A node that is never admitted must leave a folder that the release which wrote it can still open.
    if (rollback.isAdmitted) log.checkpoints.tick();
    this.saveGeneration(nowMs);
    this.reporter.report();
    this.tables.tick(nowMs);
    this.foreign.tick();
    this.time.tick(parts.shardClock.nowMs(), parts.hybridClock.wallMs);
    this.damage.tick();
  }

  private saveGeneration(nowMs: number): void {
    if (!this.damage.holdsGeneration) this.generation.tick(nowMs);
  }
}
