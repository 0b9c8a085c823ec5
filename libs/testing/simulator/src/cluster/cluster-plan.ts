/** The plan of one cluster run, as plain data, so that the shrinker can remove steps from a failing plan. */
import type { NodeChange } from '#libs/control/cluster';
import type { LockTimes, StorageTuning } from '../cluster-settings.js';
import type { Illness } from '../illnesses.js';

/** Used instead of a machine's name for the coordinator that leads when the step runs. */
export const CURRENT_LEADER = 'leader';

/** The conditions of the network and of the coordinators' disks. */
export interface ClusterWeather {
  /** Probabilities per message. */
  readonly drop: number;
  readonly double: number;
  readonly late: number;
  /** The longest delay of a hop and of a disk operation. */
  readonly hopMs: number;
  readonly diskMs: number;
}

export const CALM: ClusterWeather = { drop: 0, double: 0, late: 0, hopMs: 0.3, diskMs: 2 };

/** Steps refer to machines by name; names that a run does not have are skipped. `forMs` is the duration of a step. */
export type ClusterStep = { readonly atMs: number } & (
  | { readonly kind: 'weather'; readonly weather: ClusterWeather }
  | { readonly kind: 'crash'; readonly machine: string; readonly forMs: number; readonly power: boolean }
  /** Like SIGTERM. With `drain`, a storage node transfers its partitions first. */
  | { readonly kind: 'stop' | 'drain'; readonly machine: string; readonly forMs: number }
  | { readonly kind: 'pause' | 'lose-bus'; readonly machine: string; readonly forMs: number }
  /** A long turn of declared work. Unlike a paused process, the busy one is reported as alive. */
  | { readonly kind: 'busy'; readonly machine: string; readonly forMs: number }
  | { readonly kind: 'illness'; readonly illness: Illness; readonly machine: string; readonly forMs: number }
  /** All processes lose the bus. */
  | { readonly kind: 'outage'; readonly forMs: number }
  /** A link breaks, in one direction or both. */
  | { readonly kind: 'cut'; readonly from: string; readonly to: string; readonly both: boolean; readonly forMs: number }
  /** A network partition separates these machines from all others. */
  | { readonly kind: 'split'; readonly left: readonly string[]; readonly forMs: number }
  /** The machine receives no messages (`deaf`), or its messages reach no other machine (`mute`). */
  | { readonly kind: 'deaf' | 'mute'; readonly machine: string; readonly forMs: number }
  /** The machine's wall clock has this offset from now on. */
  | { readonly kind: 'skew'; readonly machine: string; readonly offsetMs: number }
  | { readonly kind: 'disk-full' | 'disk-fails' | 'disk-hangs'; readonly machine: string; readonly forMs: number }
  /** Another program fills the disks of all storage nodes and coordinators, and leaves each up to `leftBytes`. */
  | { readonly kind: 'fill-disks'; readonly leftBytes: number; readonly forMs: number }
  /** The disk accepts writes, but fails to sync them. */
  | { readonly kind: 'syncs-fail'; readonly machine: string; readonly forMs: number }
  /** A durable bit flips while the process is down. The coordinator must not start with the corrupt data. */
  | { readonly kind: 'rot'; readonly machine: string; readonly at: number }
  /**
   * The disk is lost. The coordinator restarts empty under the same name, and is admitted after it has been forgotten.
   */
  | { readonly kind: 'wipe'; readonly machine: string }
  /** All coordinators restart with empty disks, and the operator recovers them from the storage nodes. */
  | { readonly kind: 'lose-coordinators' }
  /**
   * A storage node returns without writes that it acknowledged. `lagging` is down while they are made and returns with
   * it, and the other storage nodes pause for `forMs` then, so that these two could form a majority.
   */
  | {
      readonly kind: 'folder';
      readonly fault: FolderFault;
      readonly machine: string;
      readonly lagging: string;
      readonly forMs: number;
    }
  /** A machine that has not run yet is started. */
  | { readonly kind: 'start'; readonly machine: string }
  /** The coordinator is removed from the group permanently: it is stopped and forgotten, and its disk is emptied. */
  | { readonly kind: 'remove'; readonly machine: string }
  /** An operator raises the replication factor of the store `default`, while the feed's reader pauses for `forMs`. */
  | { readonly kind: 'raise'; readonly replicas: number; readonly forMs: number }
  /** Runs a fault `fault.atMs` after the next switch of replication factors has begun or succeeded. One runs per switch. */
  | { readonly kind: 'at-switch'; readonly when: 'begun' | 'raised'; readonly fault: ClusterStep }
  /** An operator changes the prefixes of the store `default`. Each fault runs its `atMs` after the relocation has reached `phase`. */
  | {
      readonly kind: 'relocate';
      /** Omitted if the step only aims its faults at the next automatic change. */
      readonly together?: readonly string[];
      readonly phase: RelocationPhase;
      readonly faults: readonly ClusterStep[];
    }
  /** An operator requests a change through a gateway. */
  | { readonly kind: 'ask'; readonly gateway: string; readonly change: NodeChange | StoreToggle }
);

export const RELOCATION_PHASES = ['begun', 'frozen', 'copied', 'switched'] as const;
export type RelocationPhase = (typeof RELOCATION_PHASES)[number];

/** The data folder is replaced by an older copy, loses its log, or is lost altogether. */
export type FolderFault = 'rolled-back' | 'emptied' | 'lost';

/** Creates a store, or drops it if it exists. */
export interface StoreToggle {
  readonly type: 'ToggleStore';
  readonly name: string;
}

/** Forgetting a sole owner loses its keys. */
export function forgetsNode(step: ClusterStep): boolean {
  return step.kind === 'ask' && step.change.type === 'ForgetNode';
}

export interface ClusterPlan {
  readonly seed: number;
  /** The number of replicas of each entry. */
  readonly copies: number;
  /** The size of each disk, in a run that fills them. */
  readonly volumeBytes?: number;
  /** The number with which the store `default` begins, if the steps raise it to `copies`. */
  readonly firstCopies?: number;
  /** Whether another store has `copies` replicas from the start, so that a raise must copy to existing owners. */
  readonly hasWideStore?: boolean;
  /**
   * Whether storage nodes persist their logs, which they always do in replicated runs. If so, no crash may lose
   * anything.
   */
  readonly isKept: boolean;
  /** Whether there is a second store with one replica, whose keys are unavailable while their node is down. */
  readonly hasSingleStore: boolean;
  /** Whether the store `default` is tiered, and its entries move to disk at random. */
  readonly isTiered?: boolean;
  /** Whether every second client only reads. The readers use the last gateway, and the other clients do not. */
  readonly hasReaders: boolean;
  /** Whether clients use the level ONE, on a store whose storage nodes keep their logs. */
  readonly isAtOne?: boolean;
  /** Whether that store has `failover: available` instead of `safe`. */
  readonly isAvailable?: boolean;
  readonly locks?: LockTimes;
  /** Whether clients use a queue, whose prefix the gateways gather by themselves. */
  readonly gathersQueues?: boolean;
  /** Whether further clients read a few keys all the time, at every gateway. */
  readonly hasHotKeys?: boolean;
  /** The share by which a process's monotonic clock may run fast. */
  readonly clockDrift?: number;
  /** When the logs are synced. Storage nodes lose power only with `always`. */
  readonly sync: 'always' | 'everysec';
  readonly tuning: StorageTuning;
  readonly coordinators: number;
  readonly spareCoordinators: number;
  readonly storageNodes: number;
  readonly lateStorageNodes: number;
  readonly gateways: number;
  readonly clients: number;
  readonly partitions: number;
  /** Entries between two snapshots of a coordinator. */
  readonly snapshotEvery: number;
  /** Sorted by time, which counts from the moment when the cluster is ready. */
  readonly steps: readonly ClusterStep[];
  /** The time at which all faults are healed. */
  readonly endMs: number;
}
