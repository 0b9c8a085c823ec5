// How scale-down.mjs checks the memory and waits for the history, against a stand-in gateway.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { runProgram } from '../support/programs.js';
import { ROOT } from '../support/source-tree.js';

const OWNERS = ['a', 'b', 'c'];
const node = (id: string, state: string, copies: number) => ({
  id,
  role: 'storage-node',
  state,
  copies,
  capacity_bytes: 1_000,
});

async function runAgainst(routes: Record<string, () => unknown>, ...flags: string[]) {
  const server = createServer(({ url = '' }, response) => response.end(JSON.stringify(routes[url]())));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const args = ['--url', url, '--keep', OWNERS.join(), '--timeout', '10', ...flags];
  return runProgram([process.execPath, 'infra/docker/scale-down.mjs', ...args], ROOT, {}).finally(() => server.close());
}

/** All partitions have moved. The gateway returns the statistics in turn, and then repeats the last ones. */
function scaleDown(surplusState: string, statistics: object[]) {
  const nodes = [...OWNERS.map((id) => node(id, 'up', 1)), ...['d', 'e'].map((id) => node(id, surplusState, 0))];
  return runAgainst({
    '/api/v1/cluster': () => ({ nodes, copies: { wanted: 3 } }),
    '/api/v1/cluster/partitions': () => ({ partitions: [{ owners: OWNERS, outgoing: [] }] }),
    '/api/v1/stores': () => ({ stores: [{ name: 'default', history_ms: 60_000 }] }),
    '/api/v1/stores/default/stats': () => (statistics.length > 1 ? statistics.shift() : statistics[0]),
  });
}

it('waits until every new owner reports that it has the history', async () => {
  const { output } = await scaleDown('draining', [
    { nodes: 2, history_awaited_shards: 0 },
    { nodes: 3, history_awaited_shards: 7 },
    { nodes: 3, history_awaited_shards: 0 },
  ]);
  expect(output).toMatch(/not all storage nodes have reported.*7 replicas still wait.*safe to stop: d, e/s);
}, 30_000);

it('does not hold up an upgrade for nodes that were removed earlier', async () => {
  expect(await scaleDown('left', [{ nodes: 3, history_awaited_shards: 1 }])).toMatchObject({ code: 0 });
}, 30_000);

it.each([
  ['sieve', 'all', ['--allow-eviction'], /safe to stop: d/],
  ['sieve', 'all', [], /do not remove any node.*pass --allow-eviction/],
  ['noeviction', 'all', ['--allow-eviction'], /do not remove any node.*delete entries\n/],
  ['lru', 'volatile', ['--allow-eviction'], /do not remove any node.*delete entries\n/],
])(
  'checks the memory for a store with the policy %s, the scope %s and %j',
  async (policy, scope, flags, expected) => {
    const nodes = [...OWNERS, 'd'].map((id) => node(id, 'up', 1));
    const { output } = await runAgainst(
      {
        '/api/v1/cluster': () => ({ nodes, copies: { wanted: 3 } }),
        '/api/v1/cluster/partitions': () => ({ partitions: [{ owners: OWNERS, outgoing: [] }] }),
        '/api/v1/cluster/nodes/d/drain': () => Object.assign(nodes[3], { state: 'draining' }),
        '/api/v1/stores': () => ({
          stores: [{ name: 'default', policy, eviction_scope: scope, memory_limit_bytes: 0 }],
        }),
        '/api/v1/stores/default/stats': () => ({ nodes: 4, used_bytes: 3_500, reclaimable_bytes: 0 }),
      },
      ...flags,
    );
    expect(output).toMatch(expected);
  },
  30_000,
);
