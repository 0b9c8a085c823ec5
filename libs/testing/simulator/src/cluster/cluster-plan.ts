/** The plan of one cluster run, as plain data, so that the shrinker can remove steps from a failing plan. */
import type { NodeChange } from '#libs/control/cluster';
import type { LockTimes, StorageTuning } from '../cluster-settings.js';

/** In the place of a machine's name: the coordinator that leads at that moment. */
export const WHOEVER_LEADS = 'leader';

/** Of the network and the coordinators' disks. */
export interface ClusterWeather {
  /** Probabilities per message. */
  readonly drop: number;
  readonly double: number;
  readonly late: number;
  /** Longest delay of a hop, and of a disk's operation. */
  readonly hopMs: number;
  readonly diskMs: number;
}

export const CALM: ClusterWeather = { drop: 0, double: 0, late: 0, hopMs: 0.3, diskMs: 2 };

/** Steps refer to machines by name; names that a run does not have are skipped. `forMs` is the duration of a step. */
export type ClusterStep = { readonly atMs: number } & (
  | { readonly kind: 'weather'; readonly weather: ClusterWeather }
  | { readonly kind: 'crash'; readonly machine: string; readonly forMs: number; readonly power: boolean }
  /** As by SIGTERM; a storage node that drains hands its partitions over first. */
  | { readonly kind: 'stop' | 'drain'; readonly machine: string; readonly forMs: number }
  | { readonly kind: 'pause' | 'lose-bus'; readonly machine: string; readonly forMs: number }
  /** Nobody has the bus. */
  | { readonly kind: 'outage'; readonly forMs: number }
  /** A link that breaks, in one direction or both. */
  | { readonly kind: 'cut'; readonly from: string; readonly to: string; readonly both: boolean; readonly forMs: number }
  /** Nothing passes between these and all others. */
  | { readonly kind: 'split'; readonly left: readonly string[]; readonly forMs: number }
  /** A link that works one way: hears nobody, or is heard by nobody. */
  | { readonly kind: 'deaf' | 'mute'; readonly machine: string; readonly forMs: number }
  /** From now on its wall clock is off by so much. */
  | { readonly kind: 'skew'; readonly machine: string; readonly offsetMs: number }
  | { readonly kind: 'disk-full' | 'disk-fails' | 'disk-hangs'; readonly machine: string; readonly forMs: number }
  /** The disk takes what is written, and fails to make it durable. */
  | { readonly kind: 'syncs-fail'; readonly machine: string; readonly forMs: number }
  /** A bit of what was durable flips while the process is away; the coordinator must refuse to start from that. */
  | { readonly kind: 'rot'; readonly machine: string; readonly at: number }
  /** The disk is lost: the coordinator comes back under its name with nothing, and is taken in once it was forgotten. */
  | { readonly kind: 'wipe'; readonly machine: string }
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
  /** The coordinator is taken out of the group for good: stopped, forgotten, its disk emptied. */
  | { readonly kind: 'remove'; readonly machine: string }
  /** An operator asks a gateway. */
  | { readonly kind: 'ask'; readonly gateway: string; readonly change: NodeChange | StoreWish }
);

/** The data folder is replaced by an older copy, loses its log, or is lost altogether. */
export type FolderFault = 'rolled-back' | 'emptied' | 'lost';

/** A store is created, or dropped where it is there. */
export interface StoreWish {
  readonly type: 'ToggleStore';
  readonly name: string;
}

/** Forgetting a sole owner loses its keys. */
export function forgetsNode(step: ClusterStep): boolean {
  return step.kind === 'ask' && step.change.type === 'ForgetNode';
}

export interface ClusterPlan {
  readonly seed: number;
  /** Of each entry. */
  readonly copies: number;
  /** Whether storage nodes keep their logs, as they always do where there are several copies: then no crash may lose anything. */
  readonly isKept: boolean;
  /** Whether there is a store of one copy beside, whose keys are away with their node. */
  readonly hasSingleStore: boolean;
  /** Whether every other client only reads, all of them through the last gateway, which the others leave to them. */
  readonly hasReaders: boolean;
  /** Whether clients use the level ONE, on a `safe` store whose storage nodes keep their logs. */
  readonly isAtOne?: boolean;
  readonly locks?: LockTimes;
  /** When these logs are forced to the disk; but for `always` storage nodes do not lose their power. */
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
  /** Ascending by time, which counts from the moment when the cluster is ready. */
  readonly steps: readonly ClusterStep[];
  /** When everything is healed. */
  readonly endMs: number;
}
