/** The transactions suite with backups. Its mutants each omit one part of the cut. */
import type { StorageHost } from '#libs/hosts/storage-host';
import type { ClusterMutant } from '../cluster/cluster-mutants.js';
import type { ClusterPlan } from '../cluster/cluster-plan.js';
import { simulateCluster } from '../cluster/cluster-run.js';
import type { RunSuite } from '../runs/run-suite.js';
import { BackupLoad } from './backup-load.js';
import { TransactionLoad } from './transaction-load.js';
import { TRANSACTION_SUITE } from './transaction-suite.js';

export const BACKUP_MUTANTS: readonly ClusterMutant[] = [
  {
    name: 'cut-without-pause',
    description: 'keeps executing operations between the steps of a cut',
    make: () => ({ storageNode: neverPauses }),
  },
  {
    name: 'cut-omits-decided',
    description: 'leaves a decided transaction out of the cut where it is only prepared',
    make: () => ({ storageNode: omitsDecided }),
  },
];

export const BACKUP_SUITE: RunSuite<ClusterPlan> = {
  ...TRANSACTION_SUITE,
  name: 'backups',
  description: 'whole clusters whose clients run transactions, and take and read the cuts of backups',
  version: 3,
  mutants: BACKUP_MUTANTS,
  counts: { backups: 'backups checked', failedBackups: 'failed', committed: 'requests succeeded', moves: 'moves' },
  // A takeover without a majority can tear a transaction in the store itself, and lose links of the chain.
  draw: (seed, size) => ({ ...TRANSACTION_SUITE.draw(seed, size), isAvailable: false }),
  execute: (plan, mutant, logLine) => {
    const mutation = BACKUP_MUTANTS.find(({ name }) => name === mutant);
    return simulateCluster(plan, {
      extraLoad: (cluster) => {
        const transactions = new TransactionLoad(cluster, cluster.rng.fork('transactions'), plan.hasHotKeys);
        return new BackupLoad(cluster, cluster.rng.fork('backups'), transactions);
      },
      ...(mutation && { mutation }),
      ...(logLine && { logLine }),
    });
  },
};

function neverPauses(host: StorageHost): void {
  host['parts'].cuts['updatePause'] = () => undefined;
}

function omitsDecided(host: StorageHost): void {
  const { cuts } = host['parts'];
  const of = cuts.of.bind(cuts);
  cuts.of = (scope) => {
    const view = of(scope);
    const { transactions, definition } = scope.store;
    const decidedHere = transactions
      .all()
      .flatMap(({ stage, id }) => (stage === 'decided' ? [`${definition.id}/${id}`] : []));
    return { ...view, take: (id) => view.take(id, new Set(decidedHere)) };
  };
}
