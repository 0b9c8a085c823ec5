/**
 * Decides membership from heartbeats: it collects candidates, forms the cluster, and then admits or refuses joins,
 * restarts and returns.
 */
import {
  canAgree,
  emptyFolderText,
  FULL_STOP_UPGRADE,
  isLive,
  isReachable,
  isUsed,
  lacksFolder,
  numberedStores,
  withPlacementRule,
  OLDEST_FEATURE_LEVEL,
  storageIdOf,
  ZSTD,
  wantedOwners,
  type ClusterTable,
  type Heartbeat,
  type Refused,
  type TableNode,
} from '#libs/control/cluster';
import type { Rng } from '#libs/foundation/ports';
import { place } from '#libs/control/ring';
import type { FailureWatch } from './failure-watch.js';
import type { FeatureLevels } from './feature-levels.js';
import { Formation } from './formation.js';
import { foundingOwners, foundingStores } from './founding-stores.js';
import type { LogPositions } from './log-positions.js';
import type { LimitedLog } from '../context/limited-log.js';
import type { CoordinatorOptions } from '../context/options.js';
import type { CoordinatorGroup } from '../group/coordinator-group.js';
import type { GroupMembers } from '../group/group-members.js';
import type { RefusalNote } from '../group/refusal-notes.js';
import type { StateManager } from '../state/state-manager.js';

export interface AdmissionListener {
  /** Called for each heartbeat of a member. */
  onMemberHeartbeat(heartbeat: Heartbeat, nowMs: number): void;
  onRefused(note: RefusalNote): void;
}

/** Why a process is not admitted. */
type Refusal = Omit<Refused, 'incarnation'>;

/** Used only on the leader. */
export class Admission {
  /** Heartbeats refused so far. */
  refused = 0;
  private readonly formation: Formation;

  constructor(
    private readonly options: CoordinatorOptions,
    private readonly rng: Rng,
    private readonly stateManager: StateManager,
    private readonly group: CoordinatorGroup,
    private readonly coordinators: GroupMembers,
    private readonly log: LimitedLog,
    private readonly failures: FailureWatch,
    private readonly positions: LogPositions,
    private readonly levels: FeatureLevels,
    private readonly listener: AdmissionListener,
  ) {
    this.formation = new Formation(options);
  }

  observe(heartbeat: Heartbeat, nowMs: number): void {
    const refusal = this.whyUnlisted(heartbeat) ?? this.whyForeign(heartbeat) ?? this.admit(heartbeat, nowMs);
    if (refusal === undefined) return;
    this.refused++;
    const { reason, rollback }: Refusal = typeof refusal === 'string' ? { reason: refusal } : refusal;
    const { nodeId, incarnation, role } = heartbeat;
    const details = { role, incarnation };
    this.log.log('WARN', 'MEMBERSHIP', `a heartbeat was refused: ${reason}`, { nodeId, details });
    const mustExit = this.isSuperseded(heartbeat) || this.coordinators.hasForgotten(heartbeat);
    this.listener.onRefused({ nodeId, incarnation, raftId: heartbeat.raft?.raftId, reason, rollback, mustExit });
  }

  /**
   * A superseded process is never readmitted. Usually it has exited, or sees in the table that it has lost its node id.
   * But if a heartbeat of an earlier process arrived late, it may have held the id too briefly to notice.
   */
  private isSuperseded({ nodeId, incarnation }: Heartbeat): boolean {
    return this.stateManager.replicated.cluster.superseded.get(nodeId)?.includes(incarnation) === true;
  }

  /** Removes a candidate that left before the cluster was formed. */
  withdraw(nodeId: string): void {
    this.formation.withdraw(nodeId);
  }

  formWhenDue(nowMs: number): void {
    if (this.stateManager.state.table !== undefined) return;
    const members = this.formation.due(nowMs);
    if (members === undefined) return;
    const featureLevel = this.levels.foundingLevel(members);
    const nodes = members.map((member) => this.nodeOf(member, featureLevel));
    const indexOf = new Map(nodes.map((node, index) => [node.nodeId, index]));
    const stores = numberedStores(foundingStores(this.options.stores, members, this.log)).map((store) =>
      withPlacementRule(store, featureLevel),
    );
    const storageNodes = foundingOwners(stores, members, this.log);
    if (storageNodes.length === 0) return;
    const placement = place({
      ...this.options.ring,
      partitionCount: this.options.partitionCount,
      nodes: storageNodes.map(({ nodeId, weight, zone }) => ({ id: nodeId, weight, zone })),
      replicationFactor: wantedOwners({ stores, partitions: { length: this.options.partitionCount } }),
    });
    this.stateManager.apply({
      type: 'FormCluster',
      clusterId: this.group.groupId,
      clusterName: this.options.cluster,
      hashSeed: this.rng.nextU32(),
      nodes,
      owners: placement.map((ids) => ids.map((id) => indexOf.get(id) as number)),
      stores,
      featureLevel,
    });
    // The rebalancer may run before the next heartbeats, and must know which founders have no persistence.
    for (const member of members)
      if (member.role === 'storage-node' && !storageNodes.includes(member))
        this.listener.onMemberHeartbeat(member, nowMs);
  }

  /** Coordinators are exempt, because they have their own list. */
  private whyUnlisted(heartbeat: Heartbeat): string | undefined {
    const { nodeId, role } = heartbeat;
    const { members } = this.options;
    if (members.length === 0 || role === 'coordinator' || members.includes(nodeId)) return undefined;
    if (members.includes(storageIdOf(heartbeat) ?? nodeId)) return undefined;
    return `"${nodeId}" is not in cluster.members, the list of node ids that are admitted`;
  }

  private whyForeign(heartbeat: Heartbeat): string | undefined {
    if (heartbeat.cluster !== this.options.cluster) return `it is for the cluster "${heartbeat.cluster}"`;
    const { table } = this.stateManager.state;
    if (table !== undefined && heartbeat.featureLevel < table.featureLevel) {
      return `it works at feature level ${heartbeat.featureLevel} at most, and the cluster at ${table.featureLevel}: start the release that the others run, without cluster.feature_level`;
    }
    if (heartbeat.featureLevel < OLDEST_FEATURE_LEVEL) return FULL_STOP_UPGRADE;
    if (heartbeat.role === 'coordinator') return this.coordinators.whyRefused(heartbeat);
    const { groupId } = this.group;
    const { clusterId, keptClusterId = '', tableVersion } = heartbeat;
    const otherId = [clusterId, keptClusterId].find((id) => id !== '' && id !== groupId);
    if (otherId !== undefined) {
      return (
        `the member belongs to the cluster with id ${otherId}, and this is the cluster with id ${groupId}. ` +
        'Where the folder "coordinator" of this coordinator was emptied or lost: see "Lost coordinator folders" in docs/operations/durability.md. ' +
        'Where there are two clusters on this NATS: give one of them another cluster.name'
      );
    }
    if (table === undefined && (tableVersion > 0 || keptClusterId !== '')) {
      // The cluster is being founded again under its old id. The member's data belongs to state that the coordinators
      // have lost.
      return (
        'the member has been in this cluster, and the coordinators know nothing of it. Where the folder "coordinator" was emptied or lost: ' +
        'see "Lost coordinator folders" in docs/operations/durability.md'
      );
    }
    if (table !== undefined && tableVersion > table.tableVersion) {
      return 'the member has a newer table than the coordinators: were their files replaced by old copies? Then move those away and run "hypercache recover"';
    }
    return undefined;
  }

  /** Returns why the member is refused, or undefined. */
  private admit(heartbeat: Heartbeat, nowMs: number): string | Refusal | undefined {
    const { table } = this.stateManager.state;
    if (heartbeat.role === 'coordinator' && !this.coordinators.includes(heartbeat)) return undefined;
    if (table === undefined) {
      if (heartbeat.state === 'ready') this.formation.announce(heartbeat, nowMs);
      return undefined;
    }
    const known = table.nodes.find((node) => node.nodeId === heartbeat.nodeId);
    const isCurrent = known?.incarnation === heartbeat.incarnation && known.role === heartbeat.role;
    if (!isCurrent && heartbeat.state !== 'ready') return undefined;
    if (known !== undefined && !isCurrent && isReachable(known.status) && known.role !== 'coordinator') {
      const holder = this.failures.holders.stateOf(known, (atMs) => {
        if (this.stateManager.isLeading) this.observe(heartbeat, atMs);
      });
      if (holder === 'asked') return undefined;
      if (holder === 'alive') return idTakenText(known);
    }
    if (!isCurrent && lacksFolder(table, heartbeat.nodeId, heartbeat)) return emptyFolderText(heartbeat.nodeId);
    const rolledBack = isCurrent ? undefined : this.positions.check(table, heartbeat);
    if (rolledBack !== undefined) return rolledBack;
    if (isCurrent && known.status === 'down' && this.failures.hasHungDisk(known.nodeId)) {
      this.listener.onMemberHeartbeat(heartbeat, nowMs);
      return 'its disk does not respond';
    }
    const isHeld = known !== undefined && isReturning(known, isCurrent) && this.failures.isHeld(known.nodeId, nowMs);
    if (isHeld && !isNeededForFailover(table, known)) {
      if (isCurrent) this.listener.onMemberHeartbeat(heartbeat, nowMs);
      return 'it has come and gone too often, and is held back for a while';
    }
    if (!isCurrent || !isLive(known.status) || known.weight !== heartbeat.weight) {
      if (known !== undefined && !isCurrent && isReachable(known.status)) this.failures.replaced(known.nodeId, nowMs);
      const promotes = this.failures.mayPromote(table, nowMs);
      const node = this.nodeOf(heartbeat, table.featureLevel);
      const outcome = this.stateManager.apply({ type: 'Announce', node, promotes });
      if (!outcome.ok) return outcome.reason;
    }
    this.listener.onMemberHeartbeat(heartbeat, nowMs);
    if (heartbeat.state === 'draining') this.drain(heartbeat);
    return undefined;
  }

  /**
   * A standalone server records that it has no persistence at any level, because its level rises only after the admission. An older
   * release ignores the field, and has no other coordinator to disagree with.
   */
  private nodeOf(heartbeat: Heartbeat, featureLevel: number): TableNode {
    const isRecorded = this.options.isStandalone || isUsed('volatileNodes', featureLevel);
    const isVolatile = isRecorded && heartbeat.stats.details?.isLogging === false;
    return { ...nodeOf(heartbeat), ...(isVolatile && { isVolatile }) };
  }

  /** Drains a storage node that is about to stop. If no node can take over, the node detects that itself. */
  private drain({ role, nodeId, incarnation }: Heartbeat): void {
    if (role !== 'storage-node' || this.stateManager.state.draining.has(nodeId)) return;
    this.stateManager.apply({ type: 'Drain', nodeId, incarnation });
  }
}

function idTakenText({ nodeId }: TableNode): string {
  return `the process that has the node id "${nodeId}" is alive: give the other one another --node-id, or another cluster name`;
}

/** Returns true for a new process or a return after silence. A node that left gracefully may come back at once. */
function isReturning({ status }: TableNode, isCurrent: boolean): boolean {
  return status !== 'left' && !(isCurrent && isLive(status));
}

/** Whether the node has a replica of a partition that has neither a primary nor a majority of live owners. */
function isNeededForFailover({ nodes, partitions }: ClusterTable, node: TableNode): boolean {
  const index = nodes.indexOf(node);
  return partitions.some(
    ({ owners, primary }) =>
      owners.length > 1 &&
      owners.includes(index) &&
      !isReachable(nodes[primary].status) &&
      !canAgree({ nodes }, owners),
  );
}

function nodeOf(heartbeat: Heartbeat): TableNode {
  const { nodeId, role, incarnation, softwareVersion, endpoints, zone, weight, raft, capabilities } = heartbeat;
  return {
    nodeId,
    role,
    incarnation,
    softwareVersion,
    endpoints,
    zone,
    weight,
    status: 'up',
    ...(raft === undefined ? {} : { raftId: raft.raftId }),
    ...(capabilities.includes(ZSTD) ? { readsZstd: true } : {}),
  };
}
