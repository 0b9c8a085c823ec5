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
import { startStandalone, temporaryFolder } from '../support/hypercache.js';
import { describeWith } from '../support/prerequisites.js';
import { ROOT } from '../support/source-tree.js';
import { eventually } from '../support/until.js';
import {
  host,
  ignore,
  LIMIT_MS,
  name,
  password,
  PATIENCE_MS,
  sentinelPassword,
  sentinelPortOf,
  tcpPortIn,
  useSentinelGateways,
} from './sentinel-gateways.js';

const PYTHON = '/usr/bin/python3';
const REDIS_PY = { name: 'redis-py', isPresent: spawnSync(PYTHON, ['-c', 'import redis']).status === 0 };

describeWith(['nats-server', 'redis-server', REDIS_PY], 'three gateways with a Sentinel port', () => {
  const { cluster, sentinels, cleanups, connect, agreedMaster } = useSentinelGateways();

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
      const ports = [await startRealSentinels(), sentinels()[0].port];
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
      const replica = new Redis({ sentinels: sentinels(), name, password, sentinelPassword, role: 'slave' }).on(
        'error',
        ignore,
      );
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
    'let ioredis, node-redis and redis-py continue after the master is killed, and after the next one stops',
    async () => {
      // ioredis prints the errors of its failover detector's connections.
      const printed = mock.method(console, 'error', ignore);
      cleanups.push(() => printed.mock.restore());
      const options = { sentinels: sentinels(), name, password, sentinelPassword, maxRetriesPerRequest: null };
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
        sentinelRootNodes: sentinels(),
        nodeClientOptions: { password },
        sentinelClientOptions: { password: sentinelPassword },
      }).on('error', ignore);
      const python = new Program([PYTHON, 'sentinel_app.py'], {
        SENTINEL_PORTS: sentinels()
          .map(({ port }) => port)
          .join(','),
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
        const witnesses = cluster().gateways.filter((each) => each.running && (how === 'terminate' || each !== old));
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
