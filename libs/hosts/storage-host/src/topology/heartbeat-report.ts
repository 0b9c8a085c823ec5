/** Collects what a storage node reports to the coordinators in each heartbeat. */
import {
  type FolderReport,
  type GapReport,
  type MemberStats,
  type MoveProgress,
  type ReplicationStatus,
} from '#libs/control/cluster';
import { groupOf } from '#libs/durability/replication';
import type { NodeConflicts } from '../conflicts/node-conflicts.js';
import type { NodeState } from '../context/node-state.js';
import type { StoragePorts } from '../context/storage-ports.js';
import type { GatewayLinks } from '../gateways/gateway-links.js';
import type { MoveSource } from '../migration/move-source.js';
import type { NodeStores } from '../node/node-stores.js';
import type { Durability } from '../persistence/durability.js';
import type { NodePersistence } from '../persistence/node-persistence.js';
import type { NodeReplication } from '../replication/node-replication.js';
import { memberStats } from '../requests/member-stats.js';
import type { TrackingTable } from '../tracking/tracking-table.js';
import type { Drain } from './drain.js';
import type { SwitchReadiness } from './switch-readiness.js';
import type { TableIntake } from './table-intake.js';

export interface HeartbeatReportParts {
  readonly ports: StoragePorts;
  readonly state: NodeState;
  readonly stores: NodeStores;
  readonly gateways: GatewayLinks;
  readonly persistence: NodePersistence | undefined;
  readonly durability: Durability;
  readonly moveSource: MoveSource;
  readonly tracked: TrackingTable;
  readonly drain: Drain;
  readonly tables: TableIntake;
  readonly readiness: SwitchReadiness;
}

export class HeartbeatReport {
  private replication: NodeReplication | undefined;
  private conflicts: NodeConflicts | undefined;

  constructor(private readonly parts: HeartbeatReportParts) {}

  /** Adds learner progress, replica lag and the clock error to the report. */
  attachReplication(replication: NodeReplication, conflicts: NodeConflicts): void {
    this.replication = replication;
    this.conflicts = conflicts;
  }

  state(): 'draining' | 'ready' {
    const { state, drain } = this.parts;
    return state.isStopping || drain.isInProgress ? 'draining' : 'ready';
  }

  stats(): MemberStats {
    const { ports, state, stores, gateways, durability, tracked } = this.parts;
    const { ownership } = state;
    return memberStats({
      stores,
      ownership,
      durability,
      processUsage: ports.processUsage,
      connections: gateways.size,
      tracked,
      wallMs: ports.clock.wallMs(),
      orderedFault: ports.orderedFault,
    });
  }

  moves(): readonly MoveProgress[] {
    return [...this.parts.moveSource.progress(), ...(this.replication?.progress() ?? [])];
  }

  replicationStatus(): ReplicationStatus {
    const raise = this.parts.readiness.report();
    if (this.replication === undefined) return { laggingCount: 0, lagging: [], raise };
    return {
      ...this.replication.replicationStatus(),
      clockErrorMs: this.conflicts?.clockErrorMs,
      raise,
      gaps: this.gaps(),
    };
  }

  private gaps(): GapReport | undefined {
    const { stores } = this.parts;
    const { positions } = stores;
    if (!positions.incomplete.includes(1) || !stores.hasLostGroups) return undefined;
    const factors = new Uint8Array(positions.partitionCount);
    for (const factor of stores.factorsInUse()) {
      for (let partition = 0; partition < factors.length; partition++)
        if (positions.isLost(groupOf(partition, factor))) factors[partition] |= 1 << (factor - 1);
    }
    return { lacksMemory: stores.memory.lacksReplicas, factors };
  }

  /** Describes what the data folder held at startup. */
  folder(): FolderReport {
    const { persistence, tables } = this.parts;
    return persistence?.folder(tables.newest?.table) ?? {};
  }
}
