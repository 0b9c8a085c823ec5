import { clusterProblems, clusterState, storeHealth } from './health.js';

const LISTS =
  'overdue_syncs sick_nodes busy_nodes slow_nodes lagging_replicas refusing_disks down_nodes missing_coordinators';
const HEALTHY = {
  state: 'ok',
  refused_stores: [],
  rebalance_stopped: false,
  health: { state: 'ok', split: false, ...Object.fromEntries(LISTS.split(' ').map((name) => [name, []])) },
  partitions: { total: 16, served: 16, under_replicated: 0 },
  copies: { wanted: 3, possible: 3 },
  absent: [],
};
const DRAINED = {
  ...HEALTHY,
  partitions: { total: 16, served: 16, under_replicated: 16 },
  copies: { wanted: 3, possible: 1 },
};

function verdict(changes: object): string[] {
  const observed = { cluster: HEALTHY, stores: [], statistics: [], ...changes };
  return [clusterState(observed), ...clusterProblems(observed)];
}

it('calls a cluster ok only if no store is full, refuses writes or lacks replicas', () => {
  expect(verdict({ statistics: [{ store: 'cache', health: 'pressure' }] })).toEqual(['ok']);
  expect(verdict({ statistics: [{ store: 'jobs', health: 'full' }] })).toEqual(['degraded', 'Full stores: jobs.']);
  expect(verdict({ stores: [{ name: 'jobs', outage: 'read-only' }] })).toEqual([
    'degraded',
    'Stores that refuse writes: jobs.',
  ]);
  expect(verdict({ cluster: DRAINED })).toEqual([
    'degraded',
    'Under-replicated: 16 partitions.',
    'Stores require 3 replicas, and the cluster can hold only 1.',
  ]);
});

it('shows the worst that is known of a store', () => {
  const healthOf = (store: object, pressure?: string) => storeHealth({ replicas: 3, ...store }, pressure, DRAINED);
  expect(['ok', 'full', 'unknown'].map((pressure) => healthOf({}, pressure))).toEqual([
    'under-replicated',
    'full',
    'unknown',
  ]);
  expect([healthOf({ replicas: 1 }, 'ok'), healthOf({ outage: 'read-only' }, 'ok')]).toEqual(['ok', 'read-only']);
});

it('blames no node while the gateway has lost NATS', () => {
  const health = { ...HEALTHY.health, split: true, down_nodes: ['storage-1'] };
  const cluster = { ...HEALTHY, state: 'fail', health, isWithoutNats: true };
  expect(verdict({ cluster })).toEqual(['fail', expect.stringContaining('lost its connection to NATS')]);
});
