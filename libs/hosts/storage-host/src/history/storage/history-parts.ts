/** What the components of a node's history share. `NodeHistory` creates it once. */

import type { Subjects } from '#libs/protocol/wire';
import type { NodeState } from '../../context/node-state.js';
import type { StoragePorts } from '../../context/storage-ports.js';
import type { NodeStores } from '../../node/node-stores.js';
import type { HybridClock } from '../../persistence/hybrid-clock.js';
import type { StoreShards } from '../../stores/store-shards.js';
import type { HistoryDisk } from './history-disk.js';
import type { HistoryIncidents } from './history-incidents.js';
import type { HistoryIndex } from './history-index.js';
import type { VersionLayers } from './layers/version-layers.js';
import type { VersionChains } from './version-chains.js';

/** The parts that the rest of the storage node provides. */
export interface HostParts {
  readonly subjects: Subjects;
  readonly stores: NodeStores;
  readonly hybridClock: HybridClock;
  readonly state: NodeState;
  shardTimeMs(): number;
  /** Runs the operations that wait for a key. */
  wake(name: string): void;
  /** Wraps the decoding of received messages. */
  guard(action: () => void): void;
}

export interface HistoryParts extends HostParts, Pick<StoragePorts, 'data' | 'clock' | 'timers' | 'rng' | 'logger'> {
  readonly disk: HistoryDisk;
  readonly historyIndex: HistoryIndex;
  /** The size limits that are in effect. */
  readonly limits: { sample(store: StoreShards): void; bytesOf(store: StoreShards): number };
  readonly layers: VersionLayers;
  readonly chains: VersionChains;
  readonly incidents: HistoryIncidents;
  /** Returns the latest time of any event so far. */
  latestMs(): number;
  /** Whether the partition's history may have arrived with its move. */
  isInherited(partition: number): boolean;
}
