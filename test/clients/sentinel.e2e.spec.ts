// Clients in Sentinel mode against real processes, and the replies of the Sentinel port beside those of a real Sentinel.
import { spawnSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { mock } from 'node:test';
import { Redis } from 'ioredis';
import { createSentinel } from 'redis';
import { Program } from '../programs/program.js';
import { makeCertificate } from '../support/certificates.js';
import { freePort } from '../support/free-port.js';
import { startCluster, startStandalone, temporaryFolder } from '../support/hypercache.js';
import { NO_SLOW_NODES } from '../support/patience.js';
import { describeWith } from '../support/prerequisites.js';
import { RawConnection } from '../support/raw-connection.js';
import { ROOT } from '../support/source-tree.js';
import { areAllThreadsStopped } from '../support/stopped-threads.js';
import { eventually, until } from '../support/until.js';

const PYTHON = '/usr/bin/python3';
const REDIS_PY = { name: 'redis-py', isPresent: spawnSync(PYTHON, ['-c', 'import redis']).status === 0 };
const LIMIT_MS = 180_000;
const PATIENCE_MS = 60_000;
const host = '127.0.0.1';
const name = 'mymaster';

const sentinelPortOf = (service) =>
  service.log().find(({ message }) => message === 'the Sentinel port is open').details.port;
const tcpPortIn = (info) => Number(/tcp_port:(\d+)/.exec(info)[1]);
const ignore = () => undefined;

describeWith(['nats-server', 'redis-server', REDIS_PY], 'three gateways with a Sentinel port', () => {
  const [password, sentinelPassword] = ['for data', 'for sentinels'];
  const cleanups = [];
  let cluster;
  let sentinels;

  async function connect(port) {
    const raw = await RawConnection.open(port);
    cleanups.push(() => raw.close());
    await raw.run('AUTH', sentinelPassword);
    return raw;
  }

  /** Waits until the running gateways know each other and name the same master, and returns it. */
  async function agreedMaster() {
    const running = cluster.gateways.filter((gateway) => gateway.running);
    let master;
    const check = async () => {
      const raws = await Promise.all(running.map((gateway) => connect(sentinelPortOf(gateway))));
      const addresses = await Promise.all(raws.map((raw) => raw.run('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', name)));
      master = running.find(({ ports }) => `${ports.respPort}` === addresses[0][1]);
      expect(addresses).toEqual(running.map(() => [host, `${master.ports.respPort}`]));
      for (const raw of raws) expect(await raw.run('SENTINEL', 'SENTINELS', name)).toHaveLength(running.length - 1);
    };
    await eventually('the gateways agree', check, PATIENCE_MS);
    return master;
  }

  /** The master is first, so that the clients lose their Sentinel together with it. */
  function sentinelsFrom(master) {
    const gateways = [master, ...cluster.gateways.filter((gateway) => gateway !== master)];
    return gateways.map((gateway) => ({ host, port: sentinelPortOf(gateway) }));
  }

  beforeAll(async () => {
    const environment = {
      ...NO_SLOW_NODES,
      HC_PASSWORD: password,
      HC_SENTINEL_MASTER_NAMES: name,
      HC_SENTINEL_PASSWORD: sentinelPassword,
      HC_SENTINEL_EMULATE_REPLICATION: 'true',
    };
    cluster = await startCluster({ storageNodes: 1, gateways: 3, environment });
    await cluster.whenReady();
  }, LIMIT_MS);

  beforeEach(async () => {
    sentinels = sentinelsFrom(await agreedMaster());
  }, LIMIT_MS);

  afterEach(() => Promise.all(cleanups.splice(0).map((cleanup) => cleanup())));
  afterAll(() => cluster?.stop());

  /** Starts a master, its replica and three Sentinels, and returns the port of a Sentinel that knows all of them. */
  async function startRealSentinels() {
    const folder = temporaryFolder();
    const start = async (lines, ...flags) => {
      const port = await freePort();
      const file = join(folder, `${port}.conf`);
      writeFileSync(file, [`port ${port}`, `bind ${host}`, `dir ${folder}`, ...lines].join('\n'));
      const program = new Program(['redis-server', file, ...flags], {});
      cleanups.push(() => program.stop().then(() => rmSync(folder, { recursive: true, force: true })));
      await program.untilPrinted(/Ready to accept|\+monitor/);
      return { port, program };
    };
    const master = await start(['repl-diskless-sync-delay 0']);
    await (await start([`replicaof ${host} ${master.port}`])).program.untilPrinted(/Finished with success/);
    const lines = [`sentinel monitor ${name} ${host} ${master.port} 1`, `requirepass "${sentinelPassword}"`];
    const first = await start(lines, '--sentinel');
    for (let i = 0; i < 2; i++) await start(lines, '--sentinel');
    await first.program.untilPrinted(/\+sentinel [^]*\+sentinel /);
    return first.port;
  }

  it(
    'reply as a real Sentinel does, in RESP2 and RESP3',
    async () => {
      const ports = [await startRealSentinels(), sentinels[0].port];
      const commands = [
        ...['masters', 'myid', 'nonsense', 'master'].map((each) => `sentinel ${each}`),
        ...['get-master-addr-by-name', 'master', 'sentinels', 'ckquorum', 'replicas', 'slaves'].flatMap((each) => [
          `sentinel ${each} ${name}`,
          `sentinel ${each} other`,
        ]),
        ...['sentinel', 'role', 'ping', 'ping a', 'auth wrong', 'hello 4', 'publish +switch-master x'],
        ...['client getname', 'client setname app', 'client getname', 'unsubscribe', 'subscribe +switch-master'],
        ...['psubscribe *', 'ping', 'punsubscribe', 'unsubscribe +switch-master'],
      ];
      // Ids and numbers differ, and the real master has one replica instead of two.
      const shapeOf = (bytes, command) => {
        const text = Buffer.from(bytes).toString();
        const single = /^sentinel (replicas|slaves)/.test(command)
          ? text.split(/(?=[*%]\d+\r\n\$4\r\nname)/)[1]
          : undefined;
        return (single ?? text)
          .replaceAll(/\$40\r\n[0-9a-f]{40}/g, 'ID')
          .replaceAll(/\$\d+\r\n[\d.:]+(?=\r)/g, 'NUMBER')
          .replace(/(?<=id\r\n):\d+/, 'CLIENT');
      };
      for (const version of [2, 3]) {
        const compare = async () => {
          const [real, ours] = await Promise.all(
            ports.map(async (port) => {
              const raw = await connect(port);
              const all = [`hello ${version}`, ...commands];
              raw.write(all.map((command) => `${command}\r\n`).join(''));
              return (await raw.replies(all.length)).map((reply, i) => [all[i], shapeOf(reply, all[i])]);
            }),
          );
          expect(ours).toEqual(real);
        };
        await eventually('the real Sentinel has connected to all its peers', compare, 20_000);
      }
    },
    LIMIT_MS,
  );

  it(
    'serve a client that insists on a replica, and the admin commands',
    async () => {
      const replica = new Redis({ sentinels, name, password, sentinelPassword, role: 'slave' }).on('error', ignore);
      cleanups.push(() => replica.disconnect());
      const { ports } = await agreedMaster();
      expect(tcpPortIn(await replica.info('server'))).not.toBe(ports.respPort);
      for (const [command, ...flags] of [['status'], ['sanity', '--clients', '2', '--increments', '10']]) {
        const words = [join(ROOT, 'dist/apps/cli/src/main.js'), command, '--gateways', `${host}:${ports.respPort}`];
        const result = spawnSync(process.execPath, [...words, '--password', password, ...flags], { encoding: 'utf8' });
        expect(result).toMatchObject({ status: 0, stderr: '' });
      }
    },
    LIMIT_MS,
  );

  it(
    'let ioredis and node-redis with timeouts leave a frozen master that is also their first Sentinel',
    async () => {
      const frozen = await agreedMaster();
      const nodes = sentinelsFrom(frozen);
      const ioredis = new Redis({
        sentinels: nodes,
        name,
        password,
        sentinelPassword,
        sentinelCommandTimeout: 2_000,
        socketTimeout: 5_000,
      }).on('error', ignore);
      const nodeRedis = createSentinel({
        name,
        sentinelRootNodes: nodes,
        scanInterval: 10_000,
        nodeClientOptions: { password },
        sentinelClientOptions: { password: sentinelPassword, pingInterval: 1_000, socket: { socketTimeout: 3_000 } },
      }).on('error', ignore);
      cleanups.push(
        () => frozen.signal('SIGCONT'),
        () => ioredis.disconnect(),
        () => nodeRedis.destroy(),
      );
      await Promise.all([ioredis.ping(), nodeRedis.connect()]);
      frozen.signal('SIGSTOP');
      await until('the master is frozen', () => areAllThreadsStopped(frozen.pid));
      const infos = await Promise.all([ioredis, nodeRedis].map((client) => client.info('server')));
      expect(infos.map(tcpPortIn)).not.toContain(frozen.ports.respPort);
    },
    LIMIT_MS,
  );

  it(
    'let ioredis, node-redis and redis-py continue after the master is killed, and after the next one stops',
    async () => {
      // ioredis prints the errors of its failover detector's connections.
      const printed = mock.method(console, 'error', ignore);
      cleanups.push(() => printed.mock.restore());
      const options = { sentinels, name, password, sentinelPassword, maxRetriesPerRequest: null };
      const ioredis = [{ protocol: 2 }, { protocol: 3, failoverDetector: true }].map((each) =>
        new Redis({ ...options, ...each }).on('error', ignore),
      );
      // ioredis gives up if its detector receives +switch-master while it is asking a Sentinel for the master.
      const [, detecting] = ioredis;
      detecting.on('error', ({ message, stack }) => {
        if (message !== 'Connection is closed.' || !stack.includes('SentinelConnector')) return;
        detecting.once('end', () => isOver || detecting.connect().catch(ignore));
      });
      let isOver = false;
      cleanups.push(() => (isOver = true));
      const nodeRedis = createSentinel({
        name,
        sentinelRootNodes: sentinels,
        nodeClientOptions: { password },
        sentinelClientOptions: { password: sentinelPassword },
      }).on('error', ignore);
      const python = new Program([PYTHON, 'sentinel_app.py'], {
        SENTINEL_PORTS: sentinels.map(({ port }) => port).join(','),
        SENTINEL_PASSWORD: sentinelPassword,
        PASSWORD: password,
      });
      cleanups.push(
        () => ioredis.forEach((client) => client.disconnect()),
        () => nodeRedis.destroy(),
        () => python.stop(),
      );
      await nodeRedis.connect();
      let count = 0;
      const expectClientsAt = async ({ ports }) => {
        for (const client of [...ioredis, nodeRedis]) {
          const check = async () => expect(tcpPortIn(await client.info('server'))).toBe(ports.respPort);
          await eventually('the client uses the master', check, PATIENCE_MS);
          expect(await client.incr('count')).toBe(++count);
        }
        await python.untilPrinted(new RegExp(`wrote to ${ports.respPort}`));
      };
      const subscribe = async (gateway) => {
        const raw = await connect(sentinelPortOf(gateway));
        await raw.run('SUBSCRIBE', '+switch-master');
        return raw;
      };

      let master = await agreedMaster();
      await expectClientsAt(master);
      for (const how of ['kill', 'terminate']) {
        const old = master;
        const witnesses = cluster.gateways.filter((each) => each.running && (how === 'terminate' || each !== old));
        const subscribers = await Promise.all(witnesses.map(subscribe));
        await old[how]();
        master = await agreedMaster();
        const message = `${name} ${host} ${old.ports.respPort} ${host} ${master.ports.respPort}`;
        for (const raw of subscribers) expect(await raw.next()).toEqual(['message', '+switch-master', message]);
        await expectClientsAt(master);
      }
    },
    LIMIT_MS,
  );
});

describeWith(['openssl'], 'a standalone server with TLS', () => {
  it.each([true, false])(
    'is found without a Sentinel password, with sentinel.tls %s',
    async (isSecure) => {
      const folder = temporaryFolder();
      const issuer = makeCertificate(folder, 'ca');
      const { cert, key } = makeCertificate(folder, 'server', { issuer });
      const port = await freePort();
      const { service, stop } = await startStandalone({
        HC_PASSWORD: 'secret',
        HC_SENTINEL_PORT: `${port}`,
        HC_SENTINEL_MASTER_NAMES: name,
        HC_SENTINEL_TLS: `${isSecure}`,
        HC_TLS_RESP_CERT_FILE: cert,
        HC_TLS_RESP_KEY_FILE: key,
      });
      const tls = { ca: readFileSync(issuer.cert) };
      const client = new Redis({
        sentinels: [{ host, port }],
        name,
        password: 'secret',
        tls,
        enableTLSForSentinelMode: true,
        ...(isSecure && { sentinelTLS: tls }),
      }).on('error', ignore);
      try {
        expect(await client.set('k', 'v')).toBe('OK');
        expect(await service.terminate()).toMatchObject({ code: 0 });
      } finally {
        client.disconnect();
        await stop();
        rmSync(folder, { recursive: true, force: true });
      }
    },
    LIMIT_MS,
  );
});
