import type { ClusterState } from './cluster-state.js';
import { diagnose, healthOf } from './diagnosis.js';

const safe = (name: string, replicas = 3, more = {}) => ({ name, replicas, failover: 'safe', ...more });
const available = (name: string, replicas = 3) => ({ name, replicas, failover: 'available' });

function findingsOf(stores: Record<string, unknown>[], nodes = 3) {
  const members = Array.from({ length: nodes }, (_, index) => ({ id: `s${index}`, role: 'storage-node', state: 'up' }));
  const possible = Math.min(nodes, Math.max(...stores.map(({ replicas }) => Number(replicas))));
  const state = { info: { copies_possible: String(possible) }, leader: 'c1', members, underReplicated: 0 };
  const findings = diagnose(state as unknown as ClusterState, stores);
  expect(healthOf(findings)).toBe('ok');
  return findings;
}

describe('stores that fail over together', () => {
  it('are reported for each store whose mode available has no effect', () => {
    const stores = [available('default'), safe('jobs'), available('web'), safe('locks'), available('wide', 5)];
    expect(findingsOf(stores, 5)).toMatchObject(
      ['default', 'web'].map((name) => ({
        code: 'failover-shared',
        problem: expect.stringMatching(
          `^The store ${name} is unavailable without a majority.* no effect .*: jobs, locks.$`,
        ),
        action: expect.stringContaining(`STORE ALTER ${name} FAILOVER safe`),
      })),
    );
  });

  it.each([
    ['all are safe', [safe('default'), safe('jobs')]],
    ['all are available', [available('default'), available('web')]],
    ['their factors differ', [safe('default'), available('web', 4)]],
    ['they have one replica', [safe('default', 1), available('web', 1)]],
    ['only the consumer groups wait', [safe('default'), available('__groups__')]],
  ])('are not reported if %s', (_, stores) => expect(findingsOf(stores, 4)).toEqual([]));
});

describe('a store with two replicas', () => {
  it.each([
    [[safe('jobs', 2)], 3, /^The store jobs .* unavailable/, /^Run STORE ALTER jobs REPLICAS 3,/],
    [[available('web', 2)], 3, /^The store web .* lose its latest writes/, /^Run STORE ALTER web REPLICAS 3,/],
    [[safe('jobs', 2)], 2, /unavailable/, /^Add a storage node, and run STORE ALTER jobs REPLICAS 3,/],
    [[safe('jobs', 3, { replicas_in_effect: 2 })], 2, /unavailable/, /^Add a storage node\.$/],
    [[safe('jobs', 3, { replicas_in_effect: 2 })], 3, /unavailable/, /^Wait /],
  ])('is reported: %j on %i nodes', (stores, possible, problem, action) => {
    expect(findingsOf(stores, possible)).toMatchObject([
      { code: 'two-replicas', problem: expect.stringMatching(problem), action: expect.stringMatching(action) },
    ]);
  });

  it('is not reported on one node', () => expect(findingsOf([safe('jobs', 2)], 1)).toEqual([]));

  it('is unavailable without one if it fails over with a safe store', () => {
    const findings = findingsOf([safe('jobs', 2), available('web', 2), available('__groups__', 2)]);
    expect(findings.filter(({ code }) => code === 'two-replicas')).toMatchObject([
      { problem: expect.stringMatching(/jobs .* unavailable/) },
      { problem: expect.stringMatching(/web .* unavailable/) },
    ]);
  });
});
