// Cluster ports while storage nodes join, drain, die and run long scripts, and with TLS, users and tracing.
import { execFile, spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { Cluster, Redis } from 'ioredis';
import { createCluster } from 'redis';
import { Program } from '../programs/program.js';
import { makeCertificate } from '../support/certificates.js';
import type { ClusterScript } from '../support/cluster-script.js';
import { ensureBuilt, HyperCacheCluster, temporaryFolder } from '../support/hypercache.js';
import { startNatsServer } from '../support/nats-server.js';
import { logIn, passwordOf, rejections, usersConfig } from '../support/nats-users.js';
import { fileNeeds } from '../support/prerequisites.js';
import { rest } from '../support/rest-client.js';
import { eventually } from '../support/until.js';
import { at, KEYS, LIMIT_MS, useClusterPorts, VALKEY } from './cluster-ports.js';

const PYTHON = '/usr/bin/python3';
const REDIS_PY = { name: 'redis-py', isPresent: spawnSync(PYTHON, ['-c', 'import redis']).status === 0 };
fileNeeds('nats-server', 'openssl', REDIS_PY, VALKEY);

/** Outside the range of cluster-port.e2e.spec.ts, which may run at the same time. */
const FIRST_PORT = randomInt(7_650, 7_900);

describe('cluster ports', () => {
  const { cluster, row, settled } = useClusterPorts(FIRST_PORT);

  it('serves cluster clients locally through a join, a drain and a kill', async () => {
    const ioredis = new Cluster([{ host: '127.0.0.1', port: FIRST_PORT }]).on('error', () => undefined);
    const nodeRedis = createCluster({
      rootNodes: [{ url: `redis://127.0.0.1:${FIRST_PORT}` }],
      defaults: { disableOfflineQueue: true },
      topologyRefreshOnReconnectionAttemptStrategy: 100,
    }).on('error', () => undefined);
    const stopFile = join(cluster.folder, 'stop');
    const python = new Program([PYTHON, 'cluster_app.py'], { PORT: String(FIRST_PORT), STOP_FILE: stopFile });
    const adminPortOf = (node) =>
      JSON.parse(readFileSync(join(cluster.folder, `run/storage-${node + 1}.json`), 'utf8')).adminPort;

    /** Returns the commands that the ports have received, and those that took the in-process path. */
    async function counts(nodes: number[]) {
      const pages = await Promise.all(
        nodes.map(async (node) => (await fetch(`http://127.0.0.1:${adminPortOf(node)}/metrics`)).text()),
      );
      const sum = (pattern) =>
        [...pages.join('').matchAll(pattern)].reduce((total, match) => total + Number(match[1]), 0);
      return {
        all: sum(/^hypercache_requests_total{.*operation="[GS]ET".*} (\d+)/gm),
        local: sum(/^hypercache_direct_path_operations_total{.*} (\d+)/gm),
      };
    }

    async function round(value: string) {
      await Promise.all(KEYS.map((key) => ioredis.set(key, value)));
      expect(await Promise.all(KEYS.map((key) => nodeRedis.get(key)))).toEqual(KEYS.map(() => value));
    }

    async function check(...nodes: number[]) {
      await settled(...nodes);
      const measure = async () => {
        const before = await counts(nodes);
        await round(nodes.join());
        const benchmark = [
          '--cluster',
          '-p',
          String(FIRST_PORT),
          '-t',
          'set,get',
          '-n',
          '300',
          '-c',
          '8',
          '-r',
          '1000',
          '-q',
        ];
        await promisify(execFile)(join(dirname(VALKEY.path), 'valkey-benchmark'), benchmark, { timeout: 20_000 });
        const after = await counts(nodes);
        expect((after.local - before.local) / (after.all - before.all)).toBeGreaterThan(0.99);
      };
      await eventually('the clients have the new map', measure, LIMIT_MS);
    }

    let joined: ClusterScript | undefined;
    try {
      await nodeRedis.connect();
      await python.untilPrinted(/connected/);
      await check(0, 1, 2);
      joined = await cluster.join(1);
      await check(0, 1, 2, 3);
      expect(await at(FIRST_PORT, 'CLUSTER DRAIN storage-4')).toBe('OK');
      await check(0, 1, 2);
      await eventually(
        'the node has no replica left',
        async () => {
          const { nodes } = JSON.parse((await rest(row('gateway-1').ports.http, 'GET', 'cluster/ring')).body);
          expect(nodes.find(({ id }) => id === 'storage-4').partitions).toBe(0);
        },
        LIMIT_MS,
      );
      expect(await joined.stop('SIGTERM')).toBe(0);
      process.kill(row('storage-3').pid!, 'SIGKILL');
      await check(0, 1);
      writeFileSync(stopFile, '');
      expect(await python.result()).toEqual({ values: Array.from({ length: 20 }, (_, i) => i), primaries: 2 });
    } finally {
      ioredis.disconnect();
      nodeRedis.destroy();
      await python.stop();
      await joined?.stop('SIGTERM');
    }
  }, 240_000);
});

describe('cluster ports with TLS, users, tracing and the direct carrier', () => {
  const PORTS = [FIRST_PORT + 10, FIRST_PORT + 11];
  const ENDLESS = "redis.call('MGET', unpack(KEYS)) while true do end";
  const clients: (Redis | Cluster)[] = [];
  let cluster: HyperCacheCluster;
  let login;
  let spans = '';
  const collector = createServer(async (request, response) => {
    const body = await text(request);
    spans += body;
    response.end('{}');
  });

  function connect(port: number, options = {}) {
    const client = new Redis({ host: '127.0.0.1', port, retryStrategy: () => null, ...login, ...options });
    clients.push(client.on('error', () => undefined));
    return client;
  }

  const gateway = () => connect(cluster.gateways[0].ports.respPort);
  const outcomeOf = (reply: Promise<unknown>) => reply.catch((error) => error.message);

  /** Returns the port of the node that leads the key, and then the other one. */
  async function portsOf(key: string) {
    const isMoved = String(await outcomeOf(connect(PORTS[0]).exists(key))).startsWith('MOVED');
    return isMoved ? PORTS.toReversed() : PORTS;
  }

  beforeAll(async () => {
    ensureBuilt();
    await once(collector.listen(0, '127.0.0.1'), 'listening');
    const folder = temporaryFolder();
    const issuer = makeCertificate(folder, 'ca');
    const { cert, key } = makeCertificate(folder, 'server', { issuer });
    login = { password: 'secret', tls: { ca: readFileSync(issuer.cert) } };
    const environment = {
      HC_REPLICATION_FACTOR: '2',
      HC_PASSWORD: 'secret',
      HC_SECURITY_USERS: JSON.stringify([{ name: 'reader', password: 'pw', rules: '~app:* +@read +info' }]),
      HC_TLS_RESP_CERT_FILE: cert,
      HC_TLS_RESP_KEY_FILE: key,
      HC_MAX_VALUE_BYTES: '4kb',
      HC_BINARY_ENABLED: 'true',
      HC_BINARY_PORT: '0',
      HC_TRANSACTIONS_MAX_RUN_MS: '6000',
      HC_TRACING_ENDPOINT: `http://127.0.0.1:${collector.address().port}`,
    };
    cluster = new HyperCacheCluster(await startNatsServer({ config: usersConfig() }), folder, {
      storageNodes: 2,
      environment,
    });
    for (const service of cluster.services) logIn(service);
    const gatewayLogin = { HC_NATS_GATEWAY_USER: 'gateway', HC_NATS_GATEWAY_PASSWORD: passwordOf('gateway') };
    cluster.storageNodes.forEach((node, i) => node.configure({ HC_CLUSTER_PORT: String(PORTS[i]), ...gatewayLogin }));
    await cluster.start();
    await cluster.whenReady();
  }, 120_000);

  afterEach(() => clients.splice(0).forEach((client) => client.disconnect()));

  afterAll(async () => {
    await cluster?.stop();
    collector.close().closeAllConnections();
  });

  it('serve what a gateway has written, also after a restart of a node', async () => {
    expect(await gateway().set('early', 'v')).toBe('OK');
    expect(await cluster.storageNodes[1].terminate()).toEqual({ code: 0, signal: null });
    await cluster.storageNodes[1].start();
    const check = async () => {
      for (const client of PORTS.map((port) => connect(port))) {
        expect(await client.cluster('INFO')).toMatch(/cluster_size:2\r[^]*partitions_changing_owners:0/);
        expect(await client.call('CLUSTER', 'MOVES')).toEqual([]);
      }
    };
    await eventually('both ports serve', check, LIMIT_MS);
    expect(await connect((await portsOf('early'))[0]).get('early')).toBe('v');
  }, 120_000);

  it('need TLS and a login, and apply ACL rules before they redirect', async () => {
    const client = new Cluster([{ host: '127.0.0.1', port: PORTS[0] }], { redisOptions: login });
    clients.push(client);
    expect(await Promise.all(KEYS.map((key) => client.set(key, 'v')))).toEqual(KEYS.map(() => 'OK'));
    expect(await gateway().acl('SETUSER', 'late', 'on', '>pw', '~app:*', '+@read', '+info')).toBe('OK');
    for (const port of PORTS) {
      await expect(connect(port, { tls: undefined }).ping()).rejects.toThrow('Connection is closed');
      const anonymous = connect(port, { password: undefined, enableReadyCheck: false, protocol: 2 });
      await expect(anonymous.get('app:1')).rejects.toThrow('NOAUTH');
    }
    const [owner, other] = await portsOf('app:1');
    for (const username of ['reader', 'late']) {
      const repliesAt = (port) => {
        const user = connect(port, { username, password: 'pw' });
        const replies = [user.get('app:1'), user.set('app:1', 'v'), user.get('{app:1}x')];
        return Promise.all(replies.map(async (reply) => (await outcomeOf(reply))?.split(' ')[0]));
      };
      await eventually('the ports know the user', async () => {
        expect(await repliesAt(owner)).toEqual([undefined, 'NOPERM', 'NOPERM']);
        expect(await repliesAt(other)).toEqual(['MOVED', 'NOPERM', 'NOPERM']);
      });
    }
  });

  it('apply configured and changed limits, and count in the metrics of their node', async () => {
    const [owner] = await portsOf('large');
    const large = 'v'.repeat(5_000);
    const [atPort, atGateway] = await Promise.all(
      [connect(owner), gateway()].map((each) => outcomeOf(each.set('large', large))),
    );
    expect(atPort).toMatch(/^ERR/);
    expect(atPort).toBe(atGateway);
    const operator = connect(owner);
    expect(await operator.config('SET', 'maxclients', '1')).toBe('OK');
    const node = cluster.storageNodes[PORTS.indexOf(owner)];
    await eventually('the port refuses a client', async () => {
      await outcomeOf(connect(owner).ping());
      expect((await node.admin('/metrics')).body).toMatch(/^hypercache_connections_refused_total{.*} [1-9]/m);
    });
    expect(await operator.config('SET', 'maxclients', '1000')).toBe('OK');
    const { body } = await node.admin('/metrics');
    expect(body).toMatch(/^hypercache_request_duration_seconds_count{.*operation="SET".*} [1-9]/m);
    const families = body.match(/^# TYPE \w+/gm)!;
    expect(new Set(families).size).toBe(families.length);
    await eventually('the port accepts clients again', () => connect(owner).ping());
  });

  it('trace local and forwarded commands up to the primary', async () => {
    for (const [i, port] of (await portsOf('traced')).entries()) {
      const traceId = String(i + 1).repeat(32);
      expect(await connect(port).call('TRACEPARENT', `00-${traceId}-${'b'.repeat(16)}-01`, 'SET', 'traced', 'v')).toBe(
        'OK',
      );
    }
    for (const digit of '12') {
      await eventually('the spans have arrived', async () => {
        const names = [...spans.matchAll(new RegExp(`"traceId":"${digit}{32}"[^{}]*?"name":"([^"]+)"`, 'g'))].map(
          ([, name]) => name,
        );
        expect(names).toEqual(expect.arrayContaining(['SET', expect.stringMatching(/^storage\./)]));
      });
    }
  });

  it('accept the changes to function libraries that clients send to every primary', async () => {
    const code = "#!lua name=lib\nredis.register_function('one', function() return 1 end)";
    const nodes = PORTS.map((port) => connect(port));
    await Promise.all(nodes.map((node) => node.ping()));
    const atAll = (...words) => Promise.all(nodes.map((node) => node.call('FUNCTION', ...words)));
    for (let round = 0; round < 5; round++) {
      expect(await atAll('LOAD', code)).toEqual(['lib', 'lib']);
      expect(await atAll('DELETE', 'lib')).toEqual(['OK', 'OK']);
    }
  });

  it.each([
    ['its storage node', ['{k}']],
    ['the port itself', ['{k}', ...KEYS]],
  ])(
    'stay members, and are named once, during a long script in %s',
    async (_, keys) => {
      const ports = await portsOf('{k}');
      const [runner, other] = ports.map((port) => connect(port));
      const epoch = async () => /cluster_current_epoch:\d+/.exec(await other.cluster('INFO'))![0];
      const before = [await epoch(), await other.cluster('SLOTS')];
      const script = outcomeOf(runner.eval(ENDLESS, keys.length, ...keys));
      const busy = async () => /busy_nodes:(.*)/.exec(await other.cluster('INFO'))![1];
      const named = `storage-${PORTS.indexOf(ports[0]) + 1}=script`;
      await eventually('the node is busy', async () => expect(await busy()).toBe(named));
      const forwarded = other.mget('{k}absent', 'absent');
      expect(await script).toMatch(/^ERR/);
      expect(await forwarded).toEqual([null, null]);
      expect([await epoch(), await other.cluster('SLOTS')]).toEqual(before);
      await eventually('no node is busy', async () => expect(await busy()).toBe(''));
      expect(rejections(cluster)).toEqual([]);
    },
    60_000,
  );
});
