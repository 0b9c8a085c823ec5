// Storage nodes that serve Redis Cluster clients on their cluster ports, with real processes and clients.
import { execFile } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { Cluster } from 'ioredis';
import { createCluster } from 'redis';
import { temporaryFolder } from '../support/hypercache.js';
import { fileNeeds } from '../support/prerequisites.js';
import { eventually, until } from '../support/until.js';
import { at, KEYS, LIMIT_MS, useClusterPorts, VALKEY } from './cluster-ports.js';

fileNeeds('nats-server', 'redis-cli', VALKEY);

/** Outside the range of the long spec, which may run at the same time. */
const FIRST_PORT = randomInt(7_400, 7_640);

describe('cluster ports', () => {
  const { row } = useClusterPorts(FIRST_PORT);

  it('redirects a command for one slot, and forwards the others', async () => {
    const ports = [0, 1, 2].map((node) => FIRST_PORT + node);
    const replies = await Promise.all(ports.map((port) => at(port, 'SET foo 1')));
    const owner = ports[replies.indexOf('OK')];
    const other = ports.find((port) => port !== owner)!;
    const moved = `-MOVED 12182 127.0.0.1:${owner}`;
    expect(replies.filter((reply) => reply !== 'OK')).toEqual([moved, moved]);
    expect(await at(other, 'EVAL return(1) 1 foo')).toBe(moved);
    expect(await at(other, 'READONLY', 'SET foo 2')).toBe(moved);
    expect(await at(other, 'MGET foo bar')).toEqual(['1', null]);
    expect(await at(other, 'MULTI', 'INCR foo', 'EXEC')).toEqual([2]);
    expect(await at(other, 'CLUSTER NODES')).toMatch(/@0 myself,master/);
    expect(await at(row('gateway-1').ports.resp, 'CLUSTER NODES')).toMatch(/^[^\n]+ 0-16383\n$/);
    expect(await at(other, 'CLIENT LIST')).not.toContain(`laddr=127.0.0.1:${owner}`);
  });

  it('reads from a replica after READONLY, if the store allows it', async () => {
    await at(FIRST_PORT, 'STORE CREATE near REPLICAS 3 REPLICA-STALENESS-MS 1000');
    const read = (...lines) => Promise.all([0, 1, 2].map((node) => at(FIRST_PORT + node, ...lines, 'GET absent')));
    await eventually('all replicas answer', async () =>
      expect(await read('SELECT near', 'READONLY')).toEqual([null, null, null]),
    );
    for (const line of ['SELECT near', 'READONLY'])
      expect((await read(line)).filter((reply) => reply === null)).toHaveLength(1);
  });

  it('counts, lists, announces and flushes each key at one port, TOGETHER keys included', async () => {
    const gateway = row('gateway-1').ports.resp;
    expect(await at(gateway, 'STORE CREATE jobs TOGETHER key:1')).toBe('OK');
    await at(gateway, 'CONFIG SET notify-keyspace-events E$');
    const client = new Cluster([{ host: '127.0.0.1', port: FIRST_PORT }]);
    try {
      await client.ping();
      const events: string[] = [];
      const listeners = client
        .nodes('master')
        .map((node) => node.duplicate({ lazyConnect: false, enableOfflineQueue: true }));
      for (const listener of listeners)
        await listener.on('message', (_, key) => events.push(key)).subscribe('__keyevent@jobs__:set');
      for (const node of client.nodes('master')) await node.call('SELECT', 'jobs');
      await Promise.all(KEYS.map((key) => client.set(key, 'v')));
      await until('all events have arrived', () => new Set(events).size === KEYS.length);
      for (const listener of listeners) await listener.quit();
      expect(events.toSorted()).toEqual(KEYS.toSorted());
      const all: string[] = [];
      for (const node of client.nodes('master')) {
        const keys = await node.keys('*');
        expect((await node.scanStream({ count: 7 }).toArray()).flat().toSorted()).toEqual(keys.toSorted());
        expect(await node.dbsize()).toBe(keys.length);
        await node.flushdb();
        all.push(...keys);
        expect(await at(gateway, 'SELECT jobs', 'DBSIZE')).toBe(KEYS.length - all.length);
      }
      expect(all.toSorted()).toEqual(KEYS.toSorted());
    } finally {
      client.disconnect();
    }
  });

  it('gives --cluster backup one file for each port, with the keys of that port', async () => {
    expect(await at(FIRST_PORT, `MSET ${KEYS.map((key) => `<${key}> v`).join(' ')}`)).toBe('OK');
    for (const cli of ['redis-cli', join(dirname(VALKEY.path), 'valkey-cli')]) {
      const folder = temporaryFolder();
      await promisify(execFile)(cli, ['--cluster', 'backup', `127.0.0.1:${FIRST_PORT}`, folder], { timeout: LIMIT_MS });
      for (const port of [0, 1, 2].map((node) => FIRST_PORT + node)) {
        const file = readdirSync(folder).find((name) => name.includes(`-${port}-`))!;
        const saved = readFileSync(join(folder, file), 'latin1').match(/<key:\d+>/g)!;
        expect(saved.toSorted()).toEqual((await at(port, 'KEYS <*')).toSorted());
      }
    }
  }, 120_000);

  it('moves the subscribers of a shard channel with its slot, and delivers each message once', async () => {
    const gateway = row('gateway-1').ports.resp;
    const ioredis = new Cluster([{ host: '127.0.0.1', port: FIRST_PORT }], { shardedSubscribers: true });
    const nodeRedis = createCluster({ rootNodes: [{ url: `redis://127.0.0.1:${FIRST_PORT}` }] });
    const received: string[][] = [[], []];
    const subscribers = () =>
      Promise.all([0, 1, 2].map(async (node) => (await at(FIRST_PORT + node, 'PUBSUB SHARDNUMSUB foo'))[1]));
    try {
      await Promise.all([ioredis.ping(), nodeRedis.connect()]);
      await ioredis.on('smessage', (_, message) => received[0].push(message)).ssubscribe('foo');
      await nodeRedis.sSubscribe('foo', (message) => received[1].push(message));
      const first = (await subscribers()).indexOf(2);
      const sent: string[] = [];
      for (const target of [(first + 1) % 3, first]) {
        // The slot of `foo` is in partition 11 of 16.
        expect(await at(gateway, `CLUSTER FAILOVER 11 storage-${target + 1}`)).toBe('OK');
        const check = async () => {
          ioredis.refreshSlotsCache();
          expect(await subscribers()).toEqual([0, 1, 2].map((node) => (node === target ? 2 : 0)));
        };
        await eventually('both clients have followed the slot', check, LIMIT_MS);
        sent.push(`at-${target}`);
        await at(FIRST_PORT + target, `SPUBLISH foo ${sent.at(-1)}`);
        await until('the message has arrived', () => received.every(({ length }) => length >= sent.length));
      }
      expect(received).toEqual([sent, sent]);
    } finally {
      ioredis.disconnect();
      nodeRedis.destroy();
    }
  }, 120_000);
});
