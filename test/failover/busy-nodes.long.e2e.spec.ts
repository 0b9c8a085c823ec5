// Long turns and stalls in real processes.
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { startStandalone } from '../support/hypercache.js';
import { rejections } from '../support/nats-users.js';
import { fileNeeds } from '../support/prerequisites.js';
import { ROOT } from '../support/source-tree.js';
import { eventually, until } from '../support/until.js';
import { BusyCluster, connect, KEYS, LIMIT_MS } from './busy-cluster.js';

fileNeeds('nats-server');

const TURN_MS = 25_000;
/** Enough to fill the sockets of the busy node, so that NATS cannot write to it. */
const VALUE = 'v'.repeat(200_000);
const WRITES = 300;

/** How long the admin commands wait for a reply when no node is busy. */
const ADMIN_WAIT_MS = 10_000;

/** The promise has the running process as `child`. */
function cli(...words) {
  let child;
  const ended = new Promise((resolve) => {
    child = execFile(process.execPath, [join(ROOT, 'dist/apps/cli/src/main.js'), ...words], (error, stdout, stderr) =>
      resolve({ code: error?.code ?? 0, stdout, stderr }),
    );
  });
  return Object.assign(ended, { child });
}

/** A busy report is valid for only half a second, so a stalled process can miss it at any one moment. */
const untilShown = (read, text) =>
  eventually(`the busy node is shown as ${text}`, async () => expect(await read()).toMatch(text));

describe('a storage node in a long turn', () => {
  const rig = new BusyCluster();
  beforeAll(() => rig.start(), LIMIT_MS);
  afterAll(() => rig.stop());

  const admin = (...words) => cli(...words, '--gateways', `127.0.0.1:${rig.cluster.gateways[1].ports.respPort}`);
  const rest = async (path) =>
    (await fetch(`http://127.0.0.1:${rig.cluster.gateways[1].ports.httpPort}/api/v1/${path}`)).json();

  it(
    'keeps its role and its connections for 25 s, is named, and answers everything afterwards',
    async () => {
      const [runner, direct, overNats, operator] = rig.clients;
      await runner.set('{k}', 'before');
      const logLengths = rig.cluster.services.map((service) => service.log().length);
      const epoch = async () => /cluster_current_epoch:\d+/.exec(await operator.cluster('INFO'))[0];
      const epochBefore = await epoch();
      const { node, end } = await rig.startScript();
      const writes = [direct, overNats].flatMap((client, side) =>
        Array.from({ length: WRITES }, (_, i) =>
          client.set(i % 4 === 0 ? `spread:${side}:${i}` : `{k}:${side}:${i}`, VALUE),
        ),
      );
      const read = overNats.get('{k}');
      const doctor = async () => (await admin('doctor')).stdout;
      const named = new RegExp(
        `^(?!.*Check its)(?=.*${node} is busy with long work \\(script\\)).*"[0-9a-f]{40}" of the user "default"`,
        's',
      );
      await Promise.all([sleep(TURN_MS / 5).then(() => untilShown(doctor, named)), sleep(TURN_MS)]).finally(end);
      expect(await Promise.all(writes)).toEqual(writes.map(() => 'OK'));
      expect(await read).toBe('before');
      expect(await operator.dbsize()).toBe(2 * WRITES + 1);
      expect(await epoch()).toBe(epochBefore);
      const lines = rig.cluster.services.flatMap((service, i) =>
        service
          .log()
          .slice(logLengths[i])
          .map(({ message }) => message),
      );
      expect(lines.filter((line) => /is down|using NATS instead|lost|reconnected/.test(line))).toEqual([]);
      expect(rig.cluster.nats.log()).not.toMatch(/Slow Consumer|Stale/i);
      expect(rejections(rig.cluster)).toEqual([]);
    },
    LIMIT_MS,
  );

  it(
    'is named or awaited by the commands that ask all nodes',
    async () => {
      const { node, end } = await rig.beginTurn();
      const scan = async (cursor = '0') => {
        const [next, keys] = await rig.ask('SCAN', cursor, 'COUNT', 1_000);
        return next === '0' ? keys : [...keys, ...(await scan(next))];
      };
      const waiting = {
        dbsize: rig.ask('DBSIZE'),
        keys: rig.ask('KEYS', '*'),
        scan: scan(),
        keyspace: rig.ask('INFO', 'keyspace'),
        memory: rig.ask('MEMORY', 'STATS'),
        repairs: rest('cluster/repair'),
        stats: rest('cluster/stats'),
        storeStats: rest('stores/default/stats'),
        stores: admin('stores', '--json'),
      };
      for (const each of Object.values(waiting)) each.catch(() => undefined);
      const url = `http://127.0.0.1:${rig.cluster.gateways[1].ports.httpPort}`;
      let notices = '';
      waiting.stores.child.stderr.on('data', (text) => (notices += text));
      const stdoutOf =
        (...words) =>
        async () =>
          (await admin(...words)).stdout;
      const row = new RegExp(`${node} .* up, busy \\(script\\)`);
      await Promise.all([
        untilShown(() => rig.ask('INFO'), `busy_nodes:${node}\r\n`),
        rig.ask('SLOWLOG', 'LEN').then((length) => expect(length).toEqual(expect.any(Number))),
        eventually('REST names the node', async () =>
          expect((await rest('cluster')).health.busy_nodes).toMatchObject([{ id: node, work: 'script' }]),
        ),
        untilShown(stdoutOf('status'), `${node} is busy with long work (script)`),
        untilShown(stdoutOf('nodes'), row),
        untilShown(stdoutOf('top', '--count', '1', '--interval', '1'), row),
        untilShown(async () => (await cli('inspect', 'node', node, '--url', url)).stderr, `"${node}" is busy`),
        // The notice comes seconds after the request, so the command outlasts its usual limit.
        until('the command stores waits', () => notices !== '').then(() => sleep(ADMIN_WAIT_MS)),
      ]).finally(end);

      expect([await waiting.dbsize, (await waiting.keys).length, (await waiting.scan).length]).toEqual([
        KEYS,
        KEYS,
        KEYS,
      ]);
      expect(await waiting.keyspace).toContain(`db0:keys=${KEYS},`);
      const memory = await waiting.memory;
      expect(memory[memory.indexOf('keys.count') + 1]).toBe(KEYS);
      expect((await waiting.repairs).nodes.map(({ state }) => state)).toEqual(['idle', 'idle', 'idle']);
      expect((await waiting.stats).stores[0].items).toBe(KEYS);
      expect((await waiting.storeStats).items).toBe(KEYS);
      const stores = await waiting.stores;
      expect(stores).toMatchObject({
        code: 0,
        stderr: `Waiting for ${node}, which is busy with long work (script).\n`,
      });
      expect(JSON.parse(stores.stdout).stores[0].keys).toBe(KEYS);
    },
    LIMIT_MS,
  );
});

describe('a standalone server that gets no CPU', () => {
  it(
    'answers every write of a pipeline with OK',
    async () => {
      const { service, stop } = await startStandalone({ HC_REQUEST_TIMEOUT_MS: '50', HC_APPENDFSYNC: 'always' });
      const client = connect(service);
      try {
        const pipeline = client.pipeline();
        for (let i = 0; i < 20_000; i += 2) pipeline.set(`k${i}`, 'v').mset(`a${i}`, 'v', `b${i}`, 'v');
        await client.ping();
        let isDone = false;
        const replies = pipeline.exec().finally(() => (isDone = true));
        for (let round = 0; round < 20; round++) {
          await sleep(10);
          if (isDone) break;
          process.kill(service.pid, 'SIGSTOP');
          await sleep(round % 2 === 0 ? 100 : 400);
          process.kill(service.pid, 'SIGCONT');
        }
        expect((await replies).filter(([, reply]) => reply !== 'OK')).toEqual([]);
      } finally {
        client.disconnect();
        await stop();
      }
    },
    LIMIT_MS,
  );
});
