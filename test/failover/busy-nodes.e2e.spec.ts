// Long turns in real processes, under the shipped NATS configuration and its users.
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { ensureBuilt, HyperCacheCluster, startStandalone, temporaryFolder } from '../support/hypercache.js';
import { startNatsServer } from '../support/nats-server.js';
import { logIn, rejections, usersConfig } from '../support/nats-users.js';
import { fileNeeds } from '../support/prerequisites.js';
import { takeTurns } from '../support/rotation.js';
import { ROOT } from '../support/source-tree.js';
import { eventually, until } from '../support/until.js';

fileNeeds('nats-server');

const inTurn = takeTurns('long stalls', ['storage node', 'standalone']);

const LIMIT_MS = 180_000;
const TURN_MS = 25_000;
const ENDLESS = "redis.call('SET', KEYS[1], 'changed') while true do end";
/** Enough to fill the sockets of the busy node, so that NATS cannot write to it. */
const VALUE = 'v'.repeat(200_000);
const WRITES = 300;

/** How long the admin commands wait for a reply when no node is busy. */
const ADMIN_WAIT_MS = 10_000;

const connect = ({ ports }) => new Redis(ports.respPort, '127.0.0.1', { retryStrategy: () => null });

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

describe('a storage node in a turn of 25 s', () => {
  let cluster: HyperCacheCluster;
  let clients: Redis[];

  beforeAll(async () => {
    ensureBuilt();
    const nats = await startNatsServer({ config: usersConfig() });
    const environment = {
      HC_STORES: JSON.stringify([{ name: 'default', consistency: 'quorum' }]),
      // The tests end each script. It gets the longest time that can be set, and the other limits outlast that.
      HC_TRANSACTIONS_MAX_RUN_MS: '60000',
      HC_CLUSTER_MAX_BUSY_MS: '120000',
      HC_LIMITS_MAX_PAUSE_MS: '120000',
    };
    cluster = new HyperCacheCluster(nats, temporaryFolder(), { storageNodes: 3, gateways: 2, environment });
    // The second gateway uses NATS, and all other frames use the direct carrier.
    for (const service of [...cluster.storageNodes, cluster.gateways[0]])
      service.configure({ HC_BINARY_ENABLED: 'true', HC_BINARY_PORT: '0' });
    for (const service of cluster.services) logIn(service);
    await cluster.start();
    await cluster.whenReady();
    clients = [0, 0, 1, 1].map((index) => connect(cluster.gateways[index]));
    await eventually(
      'all partitions have their replicas',
      async () => {
        const info = await clients[3].cluster('INFO');
        for (const field of ['under_replicated', 'changing_owners', 'lagging'])
          expect(info).toContain(`partitions_${field}:0`);
      },
      60_000,
    );
  }, LIMIT_MS);

  afterAll(async () => {
    for (const client of clients ?? []) client.disconnect();
    await cluster?.stop();
  });

  /** Returns once the script keeps a node busy. It runs until `end` is called. */
  async function startScript() {
    const [runner, , , operator] = clients;
    let reply;
    void runner.eval(ENDLESS, 1, '{k}').catch((error) => (reply = error.message));
    let node;
    await eventually('a node is busy', async () => {
      [, node] = /busy_nodes:.*(storage-\d)=script/.exec(await operator.cluster('INFO'));
    });
    const end = async () => {
      await until('the script has ended', async () => {
        // A node that confirms the kill too late causes NOTBUSY.
        await operator.script('KILL').catch(({ message }) => expect(message).toMatch(/^NOTBUSY/));
        return reply !== undefined;
      });
      expect(reply).toMatch(/^ERR Script killed/);
    };
    return { node, end };
  }

  const admin = (...words) => cli(...words, '--gateways', `127.0.0.1:${cluster.gateways[1].ports.respPort}`);

  inTurn('storage node', it)(
    'keeps its role and its connections, is named, and answers everything afterwards',
    async () => {
      const [runner, direct, overNats, operator] = clients;
      await runner.set('{k}', 'before');
      const logLengths = cluster.services.map((service) => service.log().length);
      const epoch = async () => /cluster_current_epoch:\d+/.exec(await operator.cluster('INFO'))[0];
      const epochBefore = await epoch();
      const { node, end } = await startScript();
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
      const lines = cluster.services.flatMap((service, i) =>
        service
          .log()
          .slice(logLengths[i])
          .map(({ message }) => message),
      );
      expect(lines.filter((line) => /is down|using NATS instead|lost|reconnected/.test(line))).toEqual([]);
      expect(cluster.nats.log()).not.toMatch(/Slow Consumer|Stale/i);
      expect(rejections(cluster)).toEqual([]);
    },
    LIMIT_MS,
  );

  describe('and the commands that ask all nodes', () => {
    const KEYS = 200;
    const others: Redis[] = [];
    afterAll(() => others.forEach((client) => client.disconnect()));

    /** Each command has its own connection, so that it does not wait behind another. */
    const ask = (...words) => {
      others.push(connect(cluster.gateways[1]));
      return others.at(-1).call(...words);
    };
    const rest = async (path) =>
      (await fetch(`http://127.0.0.1:${cluster.gateways[1].ports.httpPort}/api/v1/${path}`)).json();

    /** The keys are written just before the turn, so the busy node's last heartbeat does not count them. */
    async function beginTurn() {
      const [runner] = clients;
      await runner.flushall();
      await Promise.all(Array.from({ length: KEYS }, (_, i) => runner.set(`{k}${i}`, 'v')));
      return startScript();
    }

    it(
      'wait for the node or name it',
      async () => {
        const { node, end } = await beginTurn();
        const scan = async (cursor = '0') => {
          const [next, keys] = await ask('SCAN', cursor, 'COUNT', 1_000);
          return next === '0' ? keys : [...keys, ...(await scan(next))];
        };
        const waiting = {
          dbsize: ask('DBSIZE'),
          keys: ask('KEYS', '*'),
          scan: scan(),
          keyspace: ask('INFO', 'keyspace'),
          memory: ask('MEMORY', 'STATS'),
          repairs: rest('cluster/repair'),
          stats: rest('cluster/stats'),
          storeStats: rest('stores/default/stats'),
          stores: admin('stores', '--json'),
        };
        for (const each of Object.values(waiting)) each.catch(() => undefined);
        const url = `http://127.0.0.1:${cluster.gateways[1].ports.httpPort}`;
        let notices = '';
        waiting.stores.child.stderr.on('data', (text) => (notices += text));
        const stdoutOf =
          (...words) =>
          async () =>
            (await admin(...words)).stdout;
        const row = new RegExp(`${node} .* up, busy \\(script\\)`);
        await Promise.all([
          untilShown(() => ask('INFO'), `busy_nodes:${node}\r\n`),
          ask('SLOWLOG', 'LEN').then((length) => expect(length).toEqual(expect.any(Number))),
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

    it(
      'FLUSHALL waits beyond the request timeout',
      async () => {
        const { end } = await beginTurn();
        const [flushed] = await Promise.all([ask('FLUSHALL'), sleep(3_000).then(end)]);
        expect([flushed, await ask('DBSIZE')]).toEqual(['OK', 0]);
      },
      LIMIT_MS,
    );
  });
});

inTurn('standalone', describe)('a standalone server that gets no CPU', () => {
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
