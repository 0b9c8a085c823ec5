/**
 * Opens the data of a cluster below the oldest feature level, which requires a full stop. The elected coordinator first listens
 * for members that still run. If there is none, it raises the table, whatever members are absent. Otherwise it exits, because
 * the older coordinators must be able to elect a leader that works.
 */
import { FULL_STOP_UPGRADE, type Heartbeat, isOldTable, OLDEST_FEATURE_LEVEL } from '#libs/control/cluster';
import type { CoordinatorOptions } from '../context/options.js';
import type { CoordinatorGroup } from '../group/coordinator-group.js';
import type { StateManager } from '../state/state-manager.js';

/** The coordinator counts its own heartbeats, because it receives them only while it would receive those of others too. */
const LISTEN_HEARTBEATS = 6;

export class OldCluster {
  private listened = 0;

  constructor(
    private readonly options: CoordinatorOptions,
    private readonly incarnation: number,
    private readonly group: CoordinatorGroup,
    private readonly stateManager: StateManager,
  ) {}

  /** Returns why this coordinator must exit, or undefined. */
  onHeartbeat(heartbeat: Heartbeat): string | undefined {
    const { mustRaise } = this.stateManager;
    if (this.isOldMember(heartbeat) && (mustRaise || heartbeat.raft?.isLeader === true))
      return runningOldText(heartbeat);
    if (!mustRaise) this.listened = 0;
    else if (heartbeat.incarnation === this.incarnation && ++this.listened >= LISTEN_HEARTBEATS)
      this.stateManager.raiseOldTable();
    return undefined;
  }

  private isOldMember({ cluster, clusterId, featureLevel, tableVersion }: Heartbeat): boolean {
    const { groupId } = this.group;
    const { table } = this.stateManager.replicated.cluster;
    if (table !== undefined && !isOldTable(table)) return false;
    if (cluster !== this.options.cluster || (groupId !== '' && clusterId !== '' && clusterId !== groupId)) return false;
    // The previous release supports the level, but may still run with an old table. This release never reports one.
    return featureLevel < OLDEST_FEATURE_LEVEL || (tableVersion > 0 && tableVersion <= (table?.tableVersion ?? 0));
  }
}

export function runningOldText({ role, nodeId, softwareVersion }: Heartbeat): string {
  return `the ${role} "${nodeId}" (release ${softwareVersion}) still runs in an older cluster, so nothing was changed: ${FULL_STOP_UPGRADE}`;
}
