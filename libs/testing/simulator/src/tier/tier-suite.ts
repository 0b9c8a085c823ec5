/** The faults, workloads and checks of other suites on a tiered store, by default with three replicas. The seed selects the suite. */
import type { ClusterPlan } from '../cluster/cluster-plan.js';
import { CLUSTER_SUITE } from '../cluster/cluster-suite.js';
import { COLLECTION_SUITE } from '../collections/collection-suite.js';
import type { RunSuite } from '../runs/run-suite.js';
import { BACKUP_SUITE } from '../transactions/backup-suite.js';

const SUITES = [COLLECTION_SUITE, CLUSTER_SUITE, BACKUP_SUITE];
const REPLICAS = 3;

export const TIER_SUITE: RunSuite<ClusterPlan> = {
  ...CLUSTER_SUITE,
  name: 'tiered',
  description: 'whole clusters whose entries move between memory and disk',
  version: 3,
  mutants: [],
  counts: { demoted: 'entries demoted', tables: 'tables', moves: 'moves' },
  draw: (seed, size) => ({ ...suiteOf(seed).draw(seed, { ...size, copies: size.copies || REPLICAS }), isTiered: true }),
  execute: (plan, mutant, logLine) => suiteOf(plan.seed).execute(plan, mutant, logLine),
};

function suiteOf(seed: number): RunSuite<ClusterPlan> {
  return SUITES[seed % SUITES.length];
}
