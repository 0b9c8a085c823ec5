// A change feed delivers every change over RESP, HTTP and JetStream, even if processes are killed.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { withRaw } from '../client-cases/target.js';
import {
  HyperCacheCluster,
  ensureBuilt,
  type Standalone,
  startStandalone,
  temporaryFolder,
} from '../support/hypercache.js';
import { startNatsServer } from '../support/nats-server.js';
import { LONG_DEADLINES, PATIENCE_MS, withSlowFailureDetector } from '../support/patience.js';
import { eventually } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';
import { ROOT } from '../support/source-tree.js';
import { enableFeed, keyOf, publishedTo, read, set, TIMEOUT_MS } from './change-feed-steps.js';

fileNeeds('nats-server');

// A build must not count against the time limit of a test.
ensureBuilt();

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
