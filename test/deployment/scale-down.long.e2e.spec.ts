// The chart's job prepares the removal of storage nodes, also with a node that is down and during a password change.
// The tests share one cluster and run in order.
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually, until } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';
import { chartCluster, KEYS, LIMIT_MS, outcome, STORES } from './chart-cluster.js';

fileNeeds('helm', 'nats-server', 'openssl');

const WRITE_PAUSE_MS = 10;

describe('scaling the chart down', () => {
  const chart = chartCluster();
  const { secrets, services, storage, clients, startJob, runJob, cluster, ring, ringNode, settled, fill, read } = chart;

  it(
    'leaves a node its replicas after SIGTERM, as a restart needs',
    async () => {
      expect(await storage[4].terminate()).toEqual({ code: 0, signal: null });
      expect((await ringNode(storage[4])).partitions).toBeGreaterThan(0);
      expect((await ring())['under-replicated']).toBeGreaterThan(0);
    },
    LIMIT_MS,
  );

  it(
    'drains nothing in an upgrade that removes no node, even while one is down',
    async () => {
      expect(await runJob(5)).toMatchObject(outcome(0, 'no storage node is being removed'));
    },
    LIMIT_MS,
  );

  it(
    'fails while a surplus node is down with replicas, and cancels its drains',
    async () => {
      expect(await runJob(3, { scaleDown: { timeoutSeconds: 2 } })).toMatchObject(outcome(1, 'not finished after 2 s'));
      // The other surplus node may have transferred all its partitions in that time. An empty node is `joining`.
      const { state, partitions } = await ringNode(storage[3]);
      expect(state).toBe(partitions > 0 ? 'up' : 'joining');
    },
    LIMIT_MS,
  );

  it(
    'cancels its drains when it is stopped',
    async () => {
      const job = await startJob(3);
      await until('the job waits', () => job.output().includes('partitions are still on'), LIMIT_MS);
      expect(await ringNode(storage[3])).toMatchObject({ state: 'draining' });
      expect(await job.stop('SIGTERM')).toMatchObject(outcome(1, 'interrupted'));
      await storage[4].start();
      await settled(5);
    },
    2 * LIMIT_MS,
  );

  it(
    'refuses if the entries would not fit into the remaining nodes',
    async () => {
      const client = clients['default'];
      await client.call('STORE', 'CREATE', 'tight', 'MAXMEMORY', '8mb', 'CONSISTENCY', 'ALL');
      await client.call('SELECT', 'tight');
      // Three replicas of 7.5 MB are about half of five nodes' limits, and over 80 % of three nodes' limits.
      for (let first = 0; first < 750; first += 50) {
        const entries = KEYS.slice(first, first + 50).flatMap((key) => [key, randomBytes(10_000)]);
        await eventually('the keys are written', () => client.mset(entries));
      }
      await client.call('SELECT', 'default');
      expect(await runJob(3)).toMatchObject(outcome(1, 'bytes of the store "tight" exceed'));
      await client.call('STORE', 'DROP', 'tight');
    },
    LIMIT_MS,
  );

  it(
    'loses nothing when the drained nodes are killed at once, also in a store with one replica',
    async () => {
      await clients['single'].call('STORE', 'CREATE', 'single', 'REPLICAS', '1');
      await clients['single'].call('SELECT', 'single');
      await fill('single');
      let isWriting = true;
      const writers = STORES.map(async (store) => {
        const acknowledged: string[] = [];
        for (let i = 0; isWriting; i++, await sleep(WRITE_PAUSE_MS)) {
          const reply = await clients[store].set(`late:${i}`, `late:${i}`).catch(() => undefined);
          if (reply === 'OK') acknowledged.push(`late:${i}`);
        }
        return acknowledged;
      });
      const result = await runJob(3).finally(() => (isWriting = false));
      expect(result).toMatchObject(outcome(0, 'safe to stop'));
      expect(result.output).toContain('partitions are still on');
      await Promise.all(storage.slice(3).map((node) => node.kill()));
      for (const [index, late] of (await Promise.all(writers)).entries()) {
        expect(late.length).toBeGreaterThan(0);
        expect(await read(STORES[index], [...KEYS, ...late])).toEqual([...KEYS, ...late]);
      }
      for (const node of storage.slice(3)) {
        await eventually(
          'the node is down',
          async () => expect(await ringNode(node)).toMatchObject({ state: 'down', partitions: 0 }),
          30_000,
        );
      }
      expect(await ring()).toMatchObject({ 'under-replicated': 0, 'changing-owners': 0 });
      expect(await runJob(3)).toMatchObject({ code: 0 });
    },
    2 * LIMIT_MS,
  );

  it(
    'brings no old entry back when it scales up on the retained volumes',
    async () => {
      for (const store of STORES) await clients[store].del(KEYS.slice(1_000));
      // One node returns as a member, and the other as a new node.
      await cluster('FORGET', storage[4].id);
      await Promise.all(storage.slice(3).map((node) => node.start()));
      await settled(5);
      for (const store of STORES)
        expect(await read(store, KEYS)).toEqual(KEYS.map((key, i) => (i < 1_000 ? key : null)));
    },
    2 * LIMIT_MS,
  );

  it(
    'lets the job log in with a new secret during a password change, and refuses the old password after a restart',
    async () => {
      secrets['next-auth'] = { password: 'next-password' };
      const next = { auth: { existingSecret: 'next-auth' } };
      const setUser = (...rules: string[]) => clients['default'].call('ACL', 'SETUSER', 'default', ...rules);
      await setUser('>next-password');
      expect([await runJob(5), await runJob(5, next)]).toMatchObject([{ code: 0 }, { code: 0 }]);
      await setUser('resetpass', '>next-password');
      await expect(clients['default'].auth('my-password')).rejects.toThrow('WRONGPASS');
      for (const client of Object.values(clients)) client.disconnect();
      const gateway = services.find(({ role }) => role === 'gateway')!;
      await gateway.terminate();
      gateway.configure({ HC_PASSWORD: 'next-password' });
      await gateway.start(LIMIT_MS);
      expect([await runJob(5), await runJob(5, next)]).toMatchObject([outcome(1, '401'), { code: 0 }]);
    },
    2 * LIMIT_MS,
  );
});
