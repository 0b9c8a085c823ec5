// How scale-down.mjs waits for the history, against a stand-in gateway of a cluster whose partitions have all moved.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { runProgram } from '../support/programs.js';
import { ROOT } from '../support/source-tree.js';

/** The gateway returns the statistics in turn, and then repeats the last ones. */
async function scaleDown(surplusState: string, statistics: object[]) {
  const node = (id: string, state: string, copies: number) => ({ id, role: 'storage-node', state, copies });
  const owners = ['a', 'b', 'c'];
  const nodes = [...owners.map((id) => node(id, 'up', 1)), ...['d', 'e'].map((id) => node(id, surplusState, 0))];
  const routes: Record<string, () => unknown> = {
    '/api/v1/cluster': () => ({ nodes, copies: { wanted: 3 } }),
    '/api/v1/cluster/partitions': () => ({ partitions: [{ owners, outgoing: [] }] }),
    '/api/v1/stores': () => ({ stores: [{ name: 'default', history_ms: 60_000 }] }),
    '/api/v1/stores/default/stats': () => (statistics.length > 1 ? statistics.shift() : statistics[0]),
  };
  const server = createServer(({ url = '' }, response) => response.end(JSON.stringify(routes[url]())));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const args = ['--url', url, '--keep', owners.join(), '--timeout', '10'];
  return runProgram([process.execPath, 'infra/docker/scale-down.mjs', ...args], ROOT, {}).finally(() => server.close());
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
