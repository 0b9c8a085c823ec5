// A change feed delivers every change over RESP, HTTP and JetStream, even if processes are killed.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { connect } from '@nats-io/transport-node';
import { withRaw } from '../client-cases/target.js';
import {
  HyperCacheCluster,
  ensureBuilt,
  type Standalone,
  startStandalone,
  temporaryFolder,
} from '../support/hypercache.js';
import { type NatsServer, startNatsServer } from '../support/nats-server.js';
import { LONG_DEADLINES, PATIENCE_MS, withSlowFailureDetector } from '../support/patience.js';
import type { Printable } from '../support/raw-connection.js';
import { takeTurns } from '../support/rotation.js';
import { eventually } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';
import { ROOT } from '../support/source-tree.js';

fileNeeds('nats-server');

const inTurn = takeTurns('faults of change feeds', ['kill', 'raise', 'raise and kill']);

// A build must not count against the time limit of a test.
ensureBuilt();

const FEED = '__changes__:default';
const TIMEOUT_MS = 4 * PATIENCE_MS;

type Entry = readonly [id: string, fields: readonly string[]];

const keyOf = ([, fields]: Entry): string => fields[fields.indexOf('key') + 1];

/** Returns all changes after an id, once there are at least `count`. A change is visible only some time after its reply. */
function read(port: number, after: string, count: number): Promise<readonly Entry[]> {
  const attempt = async (): Promise<readonly Entry[]> => {
    const streams = await withRaw(port, (raw) => raw.run('XREAD', 'STREAMS', FEED, after));
    expect(streams).toEqual([[FEED, expect.any(Array)]]);
    const entries = (streams as Printable[][])[0][1] as unknown as readonly Entry[];
    expect(entries.length).toBeGreaterThanOrEqual(count);
    return entries;
  };
  return eventually('the feed has all changes', attempt, PATIENCE_MS);
}

async function enableFeed(port: number, mode: 'keys' | 'values'): Promise<void> {
  expect(await withRaw(port, (raw) => raw.run('STORE', 'ALTER', 'default', 'CHANGES', mode))).toBe('OK');
}

async function set(port: number, from: number, to: number): Promise<readonly string[]> {
  const keys = Array.from({ length: to - from }, (_, i) => `key:${from + i}`);
  await withRaw(port, async (raw) => {
    for (const key of keys) raw.send('SET', key, 'x'.repeat(100));
    for (let i = from; i < to; i++) expect(await raw.next()).toBe('OK');
  });
  return keys;
}

/** Writes keys before, during and after raises to two and three replicas, and returns them. */
async function setWhileRaising(port: number): Promise<readonly string[]> {
  const keys: string[] = [];
  const setMore = async (): Promise<unknown> => keys.push(...(await set(port, keys.length, keys.length + 20)));
  for (const replicas of ['2', '3']) {
    await setMore();
    expect(await withRaw(port, (raw) => raw.run('STORE', 'ALTER', 'default', 'REPLICAS', replicas))).toBe('OK');
    const attempt = async (): Promise<void> => {
      await setMore();
      expect(await withRaw(port, (raw) => raw.run('STORE', 'INFO', 'default'))).not.toContain('raise_status');
    };
    await eventually('the raise is in effect', attempt, PATIENCE_MS);
  }
  await setMore();
  return keys;
}

interface PublishedChange {
  readonly key: string;
  readonly partition: number;
  readonly sequence: number;
}

/** Returns all changes in JetStream, once there are at least `count`. Each message is fetched only once. */
async function publishedTo(nats: NatsServer, count: number): Promise<readonly PublishedChange[]> {
  const client = await connect({ servers: nats.url });
  const call = async (name: string, body = {}): Promise<Record<string, Record<string, unknown>>> =>
    (await client.request(`$JS.API.STREAM.${name}`, JSON.stringify(body), { timeout: PATIENCE_MS })).json();
  const changes: PublishedChange[] = [];
  let seq = 1;
  const fetchNew = async (): Promise<void> => {
    const { state } = await call('INFO.HC_hypercache_changes');
    for (; seq <= Number(state['messages']); seq++) {
      const { message } = await call('MSG.GET.HC_hypercache_changes', { seq });
      const text = Buffer.from(String(message['data']), 'base64').toString().trimEnd();
      changes.push(...text.split('\n').map((line) => JSON.parse(line)));
    }
    expect(changes.length).toBeGreaterThanOrEqual(count);
  };
  try {
    await eventually('all changes are published', fetchNew, PATIENCE_MS);
    return changes;
  } finally {
    await client.close();
  }
}

/** Returns the ids in an event stream. Calls `end` once there are `count` of them, and reads on until the stream ends. */
async function eventIds(response: Response, count: number, end: () => Promise<unknown>): Promise<readonly string[]> {
  let text = '';
  let ending: Promise<unknown> | undefined;
  const ids = (): string[] => [...text.matchAll(/^id: (\S+)\n/gm)].map(([, id]) => id);
  for await (const chunk of response.body!.pipeThrough(new TextDecoderStream())) {
    text += chunk;
    if (ids().length >= count) ending ??= end();
  }
  await ending;
  return ids();
}

describe('a change feed', () => {
  let standalone: Standalone | undefined;
  let cluster: HyperCacheCluster | undefined;
  afterEach(async () => {
    await standalone?.stop();
    await cluster?.stop();
    standalone = cluster = undefined;
  });

  it(
    'resumes after the last change read before kill -9, and ends an HTTP stream cleanly at shutdown',
    async () => {
      standalone = await startStandalone(LONG_DEADLINES);
      const { service } = standalone;
      await enableFeed(service.ports.respPort, 'values');
      const first = await set(service.ports.respPort, 0, 500);
      const seen = await read(service.ports.respPort, '0', first.length);
      expect(seen.map(keyOf).toSorted()).toEqual(first.toSorted());
      const missed = await set(service.ports.respPort, 500, 3_000);
      await service.kill();
      await service.start();
      const last = seen.at(-1)![0];
      const later = await read(service.ports.respPort, last, missed.length);
      expect(later.map(keyOf).toSorted()).toEqual(missed.toSorted());

      const url = `http://127.0.0.1:${service.ports.httpPort}/api/v1/stores/default/changes`;
      const response = await fetch(url, { headers: { 'last-event-id': later.at(-3)![0] } });
      expect(response.status).toBe(200);
      expect(await eventIds(response, 2, () => service.terminate())).toEqual(later.slice(-2).map(([id]) => id));
    },
    TIMEOUT_MS,
  );

  it(
    'keeps the read model of the example, which starts from existing data and resumes after kill -9',
    async () => {
      standalone = await startStandalone(LONG_DEADLINES);
      const { ports, dataFolder } = standalone.service;
      const run = (command: string) => withRaw(ports.respPort, (raw) => raw.run(...command.split(' ')));
      const env = { REDIS_URL: `redis://127.0.0.1:${ports.respPort}`, MODEL_FILE: `${dataFolder}-orders.json` };
      /** Runs the example, and each command once it has printed the line before it. */
      const follow = async (...dialogue: string[]): Promise<void> => {
        const child = spawn(process.execPath, [join(ROOT, 'examples/read-model/main.js')], { env });
        let output = '';
        child.stdout.on('data', (chunk) => (output += chunk));
        try {
          for (const [at, text] of dialogue.entries()) {
            if (at % 2 === 1) await run(text);
            else await eventually(text, async () => expect(output.split('\n').at(-2)).toBe(text), PATIENCE_MS);
          }
        } finally {
          if (child.kill('SIGKILL')) await once(child, 'exit');
        }
      };
      await run('HSET order:1 status open');
      await enableFeed(ports.respPort, 'values');
      await follow('open=1', 'HSET order:2 status open', 'open=2', 'HSET order:1 status paid', 'open=1 paid=1');
      for (const command of ['DEL order:2', 'HSET order:3 status paid']) await run(command);
      await run('CONFIG RESETSTAT');
      await follow('paid=2');
      expect(await run('INFO commandstats')).not.toMatch(/scan|hgetall/);

      const [[id, fields]] = (await read(ports.respPort, '0', 4))
        .slice(-3)
        .filter((entry) => keyOf(entry) === 'order:1');
      const events = await fetch(`http://127.0.0.1:${ports.httpPort}/api/v1/stores/default/changes?after=0`);
      const expected = `"type":"hash","commands":[["HSET","order:1","status","paid"]]`;
      expect(fields.slice(-4)).toEqual(['type', 'hash', 'commands', '[["HSET","order:1","status","paid"]]']);
      let text = '';
      for await (const chunk of events.body!.pipeThrough(new TextDecoderStream()))
        if ((text += chunk).includes(id) && text.endsWith('\n\n')) break;
      expect(text).toContain(expected);
    },
    TIMEOUT_MS,
  );

  inTurn('kill', it)(
    'publishes each change to JetStream once and in order, even if its storage node is killed',
    async () => {
      const nats = await startNatsServer({ args: ['-js'] });
      const environment = { ...LONG_DEADLINES, HC_CHANGES_JETSTREAM: 'true' };
      cluster = new HyperCacheCluster(nats, temporaryFolder(), { storageNodes: 1, environment });
      await cluster.start();
      await cluster.whenReady();
      const { respPort } = cluster.gateways[0].ports;
      await enableFeed(respPort, 'keys');
      const keys = [...(await withSlowFailureDetector(respPort, () => set(respPort, 0, 2_000)))];
      await cluster.storageNodes[0].kill();
      await cluster.storageNodes[0].start();
      await cluster.whenReady();
      keys.push(...(await withSlowFailureDetector(respPort, () => set(respPort, 2_000, 3_000))));

      const published = await publishedTo(nats, keys.length);
      expect(published.map(({ key }) => key).toSorted()).toEqual(keys.toSorted());
      const last = new Map<number, number>();
      for (const { partition, sequence } of published) {
        expect(sequence).toBeGreaterThan(last.get(partition) ?? 0);
        last.set(partition, sequence);
      }
    },
    TIMEOUT_MS,
  );

  inTurn('raise', it)(
    'publishes each change to JetStream once while the replication factor is raised',
    async () => {
      const nats = await startNatsServer({ args: ['-js'] });
      const environment = { ...LONG_DEADLINES, HC_CHANGES_JETSTREAM: 'true' };
      cluster = new HyperCacheCluster(nats, temporaryFolder(), { storageNodes: 2, environment });
      await cluster.start();
      await cluster.whenReady();
      const { respPort } = cluster.gateways[0].ports;
      await enableFeed(respPort, 'keys');
      const keys = await setWhileRaising(respPort);
      expect((await publishedTo(nats, keys.length)).map(({ key }) => key).toSorted()).toEqual(keys.toSorted());
    },
    TIMEOUT_MS,
  );

  inTurn('raise and kill', it)(
    'has the changes from before and after a raise of the replication factor, also after kill -9',
    async () => {
      standalone = await startStandalone(LONG_DEADLINES);
      const { service } = standalone;
      await enableFeed(service.ports.respPort, 'keys');
      const keys = await setWhileRaising(service.ports.respPort);
      await service.kill();
      await service.start();
      expect((await read(service.ports.respPort, '0', keys.length)).map(keyOf).toSorted()).toEqual(keys.toSorted());
      expect(await withRaw(service.ports.respPort, (raw) => raw.run('DBSIZE'))).toBe(keys.length);
    },
    TIMEOUT_MS,
  );

  it(
    'publishes the first change to JetStream if two storage nodes create the stream at the same time',
    async () => {
      const nats = await startNatsServer({ args: ['-js'] });
      const environment = { ...LONG_DEADLINES, HC_CHANGES_JETSTREAM: 'true', HC_CLUSTER_REPLICATION_FACTOR: '2' };
      cluster = new HyperCacheCluster(nats, temporaryFolder(), { storageNodes: 2, environment });
      await cluster.start();
      await cluster.whenReady();
      const { respPort } = cluster.gateways[0].ports;
      await withSlowFailureDetector(respPort, () =>
        withRaw(respPort, async (raw) => {
          expect(await raw.run('STORE', 'CREATE', 'ev', 'CHANGES', 'values')).toBe('OK');
          expect(await raw.run('SELECT', 'ev')).toBe('OK');
          expect(await raw.run('SET', 'first', '1')).toBe('OK');
        }),
      );
      expect(await publishedTo(nats, 1)).toMatchObject([{ key: 'first', store: 'ev', value: '1' }]);
    },
    TIMEOUT_MS,
  );
});
