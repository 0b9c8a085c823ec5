import type { ClusterTable, ConsistencyLevel } from '#libs/control/cluster';
import { outageOf } from './store-outage.js';

interface Case {
  readonly owners?: number[];
  readonly down?: string[];
  readonly refusingDisks?: string[];
  readonly refusedStores?: string[];
  readonly replicas?: number;
  readonly consistency?: ConsistencyLevel;
  readonly durable?: boolean;
}

it.each<[Case, string | undefined]>([
  [{}, undefined],
  [{ down: ['c'] }, undefined],
  [{ down: ['b', 'c'] }, 'unavailable'],
  [{ down: ['b', 'c'], consistency: 'one' }, undefined],
  [{ down: ['c'], consistency: 'all' }, 'unavailable'],
  [{ down: ['b'], replicas: 2 }, 'unavailable'],
  [{ down: ['c'], replicas: 2 }, undefined],
  [{ refusedStores: ['web'] }, 'unavailable'],
  [{ owners: [0] }, undefined],
  [{ owners: [0], durable: true }, 'read-only'],
  [{ refusingDisks: ['a'] }, undefined],
  [{ refusingDisks: ['a', 'b'] }, 'read-only'],
  [{ owners: [0], refusingDisks: ['a'] }, 'read-only'],
])('a store with %j has the outage %s', (given, outage) => {
  const { owners = [0, 1, 2], down = [], refusingDisks = [], refusedStores = [], ...settings } = given;
  const nodes = ['a', 'b', 'c'].map((nodeId) => ({ nodeId, status: down.includes(nodeId) ? 'down' : 'up' }));
  const table = { nodes, partitions: [{ owners }] } as unknown as ClusterTable;
  const store = { name: 'web', replicas: 3, consistency: 'quorum' as const, durable: false, ...settings };
  expect(outageOf(store, table, { refusedStores, refusingDisks })).toBe(outage);
});
