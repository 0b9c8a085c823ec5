import type { Command } from '../table/command.js';
import { asking } from './asking.js';
import { clusterDrain } from './cluster-drain.js';
import { clusterEpoch } from './cluster-epoch.js';
import { clusterEvents } from './cluster-events.js';
import { clusterFailover } from './cluster-failover.js';
import { clusterForget } from './cluster-forget.js';
import { clusterHealth } from './cluster-health.js';
import { clusterHelp } from './cluster-help.js';
import { clusterInfo } from './cluster-info.js';
import { clusterKeyslot } from './cluster-keyslot.js';
import { clusterLeader } from './cluster-leader.js';
import { clusterMembers } from './cluster-members.js';
import { clusterMoves } from './cluster-moves.js';
import { clusterMyid } from './cluster-myid.js';
import { clusterNodes } from './cluster-nodes.js';
import { clusterRebalance } from './cluster-rebalance.js';
import { clusterRepair } from './cluster-repair.js';
import { clusterRepairs } from './cluster-repairs.js';
import { clusterMyshardid, clusterReplicas, clusterSlaves } from './cluster-replicas.js';
import { clusterRing } from './cluster-ring.js';
import { clusterShards } from './cluster-shards.js';
import { clusterSlots } from './cluster-slots.js';
import { cluster } from './cluster.js';
import { clusterCountkeysinslot, clusterGetkeysinslot } from './keys-in-slot.js';
import { readonly } from './readonly.js';
import { readwrite } from './readwrite.js';

/** Commands that inspect and administer the cluster. */
export const CLUSTER_COMMANDS: readonly Command[] = [
  cluster,
  clusterInfo,
  clusterKeyslot,
  clusterCountkeysinslot,
  clusterGetkeysinslot,
  clusterSlots,
  clusterShards,
  clusterRing,
  clusterNodes,
  clusterMyid,
  clusterMyshardid,
  clusterReplicas,
  clusterSlaves,
  clusterDrain,
  clusterForget,
  clusterFailover,
  clusterRebalance,
  clusterMembers,
  clusterHealth,
  clusterMoves,
  clusterEvents,
  clusterRepair,
  clusterRepairs,
  clusterLeader,
  clusterEpoch,
  clusterHelp,
  readonly,
  readwrite,
  asking,
];
