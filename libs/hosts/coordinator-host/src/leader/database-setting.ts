/** Keeps the cluster's number of databases high enough for the coordinator's settings, and for every stored key. */
import { DATABASES_PATH, databasesOf, type Heartbeat } from '#libs/control/cluster';
import type { LimitedLog } from '../context/limited-log.js';
import type { StateManager } from '../state/state-manager.js';

export class DatabaseSetting {
  /** The configured number, until this leader has applied it. */
  private wanted: number | undefined = undefined;
  private isNewCluster = false;

  constructor(
    private readonly stateManager: StateManager,
    private readonly log: LimitedLog,
  ) {}

  onLeading(configured: number | undefined): void {
    this.wanted = configured;
    this.isNewCluster = this.stateManager.state.table === undefined;
    this.tick();
  }

  /** The settings never lower the number of an existing cluster, because an election would then undo a CONFIG SET. */
  tick(): void {
    const { wanted, isNewCluster } = this;
    const { table } = this.stateManager.state;
    if (wanted === undefined || table === undefined) return;
    this.isNewCluster = false;
    const current = databasesOf(table);
    if (wanted < current && !isNewCluster) {
      this.warn(`the cluster keeps its ${current} databases; to lower the number, run CONFIG SET databases ${wanted}`);
    } else if (wanted !== current && !this.set(wanted)) return;
    this.wanted = undefined;
  }

  /** Keys can be beyond the number if a write raced with CONFIG SET, or if the coordinators have lost their state. */
  onHeartbeat({ nodeId, tableVersion, stats }: Heartbeat): void {
    const { table } = this.stateManager.state;
    const needed = stats.details?.neededDatabases ?? 0;
    // An older heartbeat may predate the flush that allowed a lower number.
    if (table?.tableVersion !== tableVersion || needed <= databasesOf(table)) return;
    if (this.set(needed))
      this.warn(`databases is raised to ${needed}, because "${nodeId}" has keys in database ${needed - 1}`);
  }

  private set(databases: number): boolean {
    const changes = [{ type: 'ChangeSetting', path: DATABASES_PATH, value: String(databases) }] as const;
    return this.stateManager.apply({ type: 'Change', requestId: '', changes }).ok;
  }

  private warn(message: string): void {
    this.log.log('WARN', 'COORDINATOR', message);
  }
}
