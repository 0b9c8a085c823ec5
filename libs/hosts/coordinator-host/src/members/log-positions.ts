/**
 * The latest log report of each storage node, against which the leader checks the data folder of a restarted node.
 *
 * The reports stay out of the Raft log. They only grow and any of them is a valid lower bound, so they need no
 * consensus: each coordinator keeps the latest that it has received, saves them to a file, and sends them to the others.
 */
import {
  CLUSTER_LIMITS,
  type ClusterTable,
  encodeLogReports,
  type FolderPosition,
  type Heartbeat,
  isLaterReport,
  isRolledBack,
  type LogOffset,
  type LogReport,
  type LogReports,
  type Refused,
  sharesOf,
} from '#libs/control/cluster';
import type { Bus, Disk } from '#libs/foundation/ports';
import type { LimitedLog } from '../context/limited-log.js';
import { LOG_REPORTS_PATH } from '../group/identity-file.js';
import { loadLogReports, saveLogReports } from './log-reports-file.js';

/** The minimum interval between two writes of the file. */
const SAVE_INTERVAL_MS = 500;
/** The interval at which the reports are sent to the other coordinators. */
const SHARE_INTERVAL_MS = 1_000;

export interface LogPositionsParts {
  readonly bus: Bus;
  readonly disk: Disk;
  readonly log: LimitedLog;
  readonly subject: string;
  /** A standalone process keeps no reports: it has no replicas, and its folder is restored as a whole. */
  readonly isStandalone: boolean;
  /** Returns the latest table that this coordinator knows. */
  table(): ClusterTable | undefined;
  /** Returns the id of this coordinator's cluster, which is known before its table. Empty if it has none. */
  clusterId(): string;
}

export class LogPositions {
  private readonly byNode = new Map<string, LogReport>();
  /** The cluster that the reports belong to. */
  private clusterId = '';
  private isDirty = false;
  private isSaving = false;
  private saveAtMs = 0;
  private shareAtMs = 0;
  private onSaved: (() => void) | undefined;

  constructor(private readonly parts: LogPositionsParts) {}

  /** An unreadable file does not prevent the start, because the nodes and the other coordinators repeat the reports. */
  load(done: () => void): void {
    const { disk, log, isStandalone } = this.parts;
    if (isStandalone) return done();
    loadLogReports(disk, (error, saved) => {
      if (error !== undefined) log.log('WARN', 'COORDINATOR', `${LOG_REPORTS_PATH} is ignored: ${error.message}`);
      this.clusterId = saved?.clusterId ?? '';
      for (const report of saved?.reports ?? []) this.byNode.set(report.nodeId, report);
      done();
    });
  }

  receive({ clusterId, reports }: LogReports, nowMs: number): void {
    if (this.parts.isStandalone || clusterId !== this.parts.clusterId()) return;
    for (const report of reports) this.keep(report);
    if (nowMs >= this.saveAtMs) this.save(nowMs);
  }

  /** Sends the reports at once to a coordinator that has just started, so that it has them before it can be elected. */
  onHeartbeat({ role, nodeId, incarnation }: Heartbeat, nowMs: number): void {
    if (role !== 'coordinator') return;
    const known = this.parts.table()?.nodes.find((node) => node.nodeId === nodeId);
    if (known?.incarnation !== incarnation) this.share(nowMs);
  }

  tick(nowMs: number): void {
    if (nowMs >= this.saveAtMs) this.save(nowMs);
    const isAlone = (this.parts.table()?.nodes.filter(({ role }) => role === 'coordinator').length ?? 0) <= 1;
    if (nowMs >= this.shareAtMs && !isAlone) this.share(nowMs);
  }

  /** Saves what has changed, and calls back when the write has finished or failed. */
  close(nowMs: number, done: () => void): void {
    const finish = (): void => {
      this.save(nowMs);
      if (this.isSaving) this.onSaved = done;
      else done();
    };
    if (this.isSaving) this.onSaved = finish;
    else finish();
  }

  /** Returns the refusal for a process whose data folder is older than its node's last report. */
  check(table: ClusterTable, { nodeId, folderPosition }: Heartbeat): Omit<Refused, 'incarnation'> | undefined {
    const report = this.reports.get(nodeId);
    if (report === undefined || folderPosition === undefined) return undefined;
    if (!isRolledBack(folderPosition, report) || sharesOf(table, nodeId) === 0) return undefined;
    const rollback = hasPeers(table, nodeId) ? 'replicated' : 'unreplicated';
    return { reason: rollbackText(folderPosition, report), rollback };
  }

  /** The reports by node id. Those in a file that was left behind by another cluster are discarded. */
  private get reports(): Map<string, LogReport> {
    const clusterId = this.parts.clusterId();
    if (clusterId !== this.clusterId && clusterId !== '') {
      this.byNode.clear();
      this.clusterId = clusterId;
    }
    return this.byNode;
  }

  private keep(report: LogReport): void {
    const known = this.reports.get(report.nodeId);
    if (known !== undefined && !isLaterReport(report, known)) return;
    if (known === undefined && !this.ensureCapacity()) return;
    this.reports.set(report.nodeId, report);
    this.isDirty = true;
  }

  /**
   * Returns whether another node's report fits. Reports of forgotten nodes are dropped only at the bound, because the
   * table of a restarted coordinator may not list all members yet.
   */
  private ensureCapacity(): boolean {
    const { reports } = this;
    if (reports.size < CLUSTER_LIMITS.maxNodes) return true;
    const members = new Set(this.parts.table()?.nodes.map(({ nodeId }) => nodeId));
    const forgotten = [...reports.keys()].find((nodeId) => !members.has(nodeId));
    return forgotten !== undefined && reports.delete(forgotten);
  }

  private current(): LogReports {
    return { reports: [...this.reports.values()], clusterId: this.clusterId };
  }

  private share(nowMs: number): void {
    this.shareAtMs = nowMs + SHARE_INTERVAL_MS;
    if (this.reports.size > 0) this.parts.bus.publish(this.parts.subject, encodeLogReports(this.current()));
  }

  private save(nowMs: number): void {
    if (!this.isDirty || this.isSaving) return;
    this.isDirty = false;
    this.isSaving = true;
    this.saveAtMs = nowMs + SAVE_INTERVAL_MS;
    saveLogReports(this.parts.disk, this.current(), (error) => {
      const { onSaved } = this;
      this.isSaving = false;
      this.onSaved = undefined;
      if (error !== undefined) {
        this.isDirty = true;
        this.parts.log.log('WARN', 'COORDINATOR', `${LOG_REPORTS_PATH} cannot be written: ${error.message}`);
      }
      onSaved?.();
    });
  }
}

/** Whether the node holds a partition that other nodes hold too. */
function hasPeers({ nodes, partitions }: ClusterTable, nodeId: string): boolean {
  const index = nodes.findIndex((node) => node.nodeId === nodeId);
  return partitions.some(({ owners, outgoing }) => {
    const holders = new Set([...owners, ...outgoing]);
    return holders.size > 1 && holders.has(index);
  });
}

function rollbackText(folder: FolderPosition, report: LogReport): string {
  const place = (generation: number, { segment, bytes }: LogOffset): string =>
    `generation ${generation}, segment ${segment}, byte ${bytes}`;
  return (
    `the data folder of "${report.nodeId}" is older than what the node had acknowledged: ` +
    `its log ends at ${place(folder.generation, folder.end)}, and had reached ${place(report.generation, report.written)}`
  );
}
