/** Clusters with a known bug: checks that do not find them are worth nothing. */
import { HEALTHY_SABOTAGE, type Sabotage } from '../sim-machine.js';
import {
  acknowledgesBeforeCommit,
  appliesTwiceAfterRestart,
  commitsMovesUnasked,
  decidesAsFollower,
  forgetsRequests,
  publishesUncommitted,
} from './coordinator-bugs.js';
import { SimDisk } from '../sim-disk.js';
import {
  appliesDuplicates,
  ignoresSyncErrors,
  keepsDivergentSuffix,
  readsWithoutLease,
  repliesBeforeCommit,
  skipsSeals,
} from './replication-bugs.js';
import { forgetsEntries, servesWhileSealed } from './storage-bugs.js';

export interface ClusterMutation {
  /** A fresh one for each life: some keep state. */
  readonly make: () => Sabotage;
}

export interface ClusterMutant extends ClusterMutation {
  readonly name: string;
  readonly description: string;
  /** Of each entry, where one copy does not show the bug. */
  readonly copies?: number;
  /** One that shows the bug, where the first does not. */
  readonly seed?: number;
}

export const HEALTHY: ClusterMutation = { make: () => HEALTHY_SABOTAGE };

export const CLUSTER_MUTANTS: readonly ClusterMutant[] = [
  {
    name: 'acknowledges-before-commit',
    description: 'answers a request for changes before the group has agreed',
    make: () => ({ coordinator: acknowledgesBeforeCommit }),
  },
  {
    name: 'decides-as-follower',
    description: 'decides and publishes though another coordinator leads',
    make: () => ({ coordinator: decidesAsFollower }),
  },
  {
    name: 'commits-moves-unasked',
    description: 'ends a move without the report of its source',
    make: () => ({ coordinator: commitsMovesUnasked }),
  },
  {
    name: 'publishes-uncommitted',
    description: 'publishes a table before the group has agreed on it',
    make: () => ({ coordinator: publishesUncommitted }),
  },
  {
    name: 'applies-twice-after-restart',
    description: 'applies the first batch after its start twice',
    make: () => ({ coordinator: appliesTwiceAfterRestart }),
  },
  {
    name: 'forgets-requests',
    description: 'does not know which requests have been carried out',
    seed: 5,
    make: () => ({ coordinator: forgetsRequests }),
  },
  {
    name: 'serves-while-sealed',
    description: 'goes on serving a partition while it copies it to another node',
    seed: 2,
    make: () => ({ storageNode: servesWhileSealed }),
  },
  {
    name: 'sync-ignored',
    description: 'has a disk that says it has synced and has not',
    make: () => ({
      disk: (disk) => {
        if (disk instanceof SimDisk) disk.storage.ignoresSyncs = true;
        return disk;
      },
    }),
  },
  {
    name: 'replies-before-commit',
    description: 'answers at QUORUM before other copies have the change',
    copies: 3,
    seed: 7,
    make: () => ({ storageNode: repliesBeforeCommit }),
  },
  {
    name: 'reads-without-lease',
    description: 'reads at QUORUM though another node may be the primary by now',
    copies: 3,
    seed: 7,
    make: () => ({ storageNode: readsWithoutLease }),
  },
  {
    name: 'seal-skipped',
    description: 'begins an epoch once it has sealed itself, without a majority',
    copies: 3,
    make: () => ({ storageNode: skipsSeals }),
  },
  {
    name: 'divergent-suffix-kept',
    description: 'goes on behind a record that its new primary has, and keeps others that this one has not',
    copies: 3,
    make: () => ({ storageNode: keepsDivergentSuffix }),
  },
  {
    name: 'replica-forgets',
    description: 'leaves out some of the entries that it takes as a replica',
    copies: 3,
    make: () => ({ storageNode: forgetsEntries }),
  },
  {
    name: 'duplicates-applied',
    description: 'executes operations again that the network brings twice',
    make: () => ({ storageNode: appliesDuplicates }),
  },
  {
    name: 'sync-errors-ignored',
    description: 'has storage nodes that go on when a sync has failed',
    copies: 3,
    seed: 12,
    make: () => ({ disk: (disk, role) => (role === 'storage-node' ? ignoresSyncErrors(disk) : disk) }),
  },
];
