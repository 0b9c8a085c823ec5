// Traces as an operator finds them in a real Jaeger, and `hypercache sanity` against that Jaeger and a real Prometheus. The tests
// share one cluster, and the later ones take nodes away from it. JAEGER_SCREENSHOTS names a folder for pictures of the traces.
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser } from 'playwright-core';
import { stringify } from 'yaml';
import { withRaw } from '../client-cases/target.js';
import { launchChromium, openConsole } from '../support/browser.js';
import { freePort } from '../support/free-port.js';
import { type HyperCacheCluster, startCluster, startStandalone } from '../support/hypercache.js';
import { Jaeger, type JaegerSpan } from '../support/jaeger.js';
import { LATE_ELECTIONS } from '../support/patience.js';
import { fileNeeds } from '../support/prerequisites.js';
import { type Program, runProgram, startProgram } from '../support/programs.js';
import type { LogLine, ServiceProcess } from '../support/service-process.js';
import { ROOT } from '../support/source-tree.js';
import { eventually, until } from '../support/until.js';

fileNeeds('nats-server', 'jaeger-all-in-one', 'prometheus', 'chromium');

const LIMIT_MS = 180_000;
const CALLER = 'b7ad6b7169203331';

let jaeger: Jaeger;
let cluster: HyperCacheCluster;
let browser: Browser;

const gateway = (): ServiceProcess => cluster.gateways[0];
const run = (...words: string[]) => withRaw(gateway().ports.respPort, (raw) => raw.run(...words));
const fieldOf = (reply: unknown, name: string) => (reply as unknown[])[(reply as unknown[]).indexOf(name) + 1];
const named = (spans: readonly JaegerSpan[], start: string) => spans.filter(({ name }) => name.startsWith(start));
const pathOf = (span: JaegerSpan): string[] => [...(span.parent ? pathOf(span.parent) : []), span.name.split(' ')[0]];
const linesOf = (services: readonly ServiceProcess[], message: string): LogLine[] =>
  services.flatMap((service) => service.log()).filter((line) => line.message === message);

function whenSettled(): Promise<void> {
  const settled = /under_replicated:0\r\n.*changing_owners:0\r\n.*lagging:0\r/s;
  return until(
    'every partition has its replicas',
    async () => settled.test(String(await run('CLUSTER', 'INFO'))),
    90_000,
  );
}

/** Waits until the trace has `count` spans of a name and lacks no parent, and checks that Jaeger has no warning about it. */
async function wholeTrace(traceId: unknown, last: string, count = 1): Promise<JaegerSpan[]> {
  let spans: JaegerSpan[] = [];
  const warnings = (): string[] =>
    spans.flatMap((span) =>
      span.warnings.filter((text) => !text.includes(CALLER)).map((text) => `${span.name}: ${text}`),
    );
  const isWhole = async (): Promise<boolean> => {
    spans = await jaeger.trace(String(traceId));
    return named(spans, last).length >= count && !warnings().some((text) => text.includes('invalid parent'));
  };
  await until(`the trace has ${count} of ${last}, and all parents`, isWhole, 60_000);
  await screenshot(spans, last);
  expect([warnings(), spans.filter(({ parent }) => parent === undefined).length]).toEqual([[], 1]);
  return spans;
}

const pictured = new Set<string>();

/** Saves the first trace of each kind. */
async function screenshot(spans: readonly JaegerSpan[], last: string): Promise<void> {
  const folder = process.env.JAEGER_SCREENSHOTS;
  const file = `${spans[0].name}-${last}.png`;
  if (folder === undefined || pictured.has(file)) return;
  pictured.add(file);
  await jaeger.photograph(browser, spans, join(folder, file));
}

/** Runs a command in a trace of the caller, and returns the trace's id. */
async function traced(...words: string[]): Promise<string> {
  const traceId = randomBytes(16).toString('hex');
  expect(await run('TRACEPARENT', `00-${traceId}-${CALLER}-01`, ...words)).not.toBeInstanceOf(Error);
  return traceId;
}

beforeAll(async () => {
  jaeger = await Jaeger.start();
  // A new leader would end the trace of a rebalance.
  const environment = { ...jaeger.environment, ...LATE_ELECTIONS, HC_REPLICATION_FACTOR: '3', HC_PARTITIONS: '128' };
  cluster = await startCluster({ coordinators: 3, gateways: 2, environment });
  browser = await launchChromium();
  await whenSettled();
}, 300_000);
afterAll(async () => {
  await browser?.close();
  await cluster?.stop();
  await jaeger?.stop();
});

describe('the console', () => {
  it(
    'causes no trace with its polling',
    async () => {
      const { page } = await openConsole(browser, gateway().ports.httpPort);
      for (let i = 0; i < 3; i++) await page.waitForResponse(/cluster\/stats/);
      await page.close();
      // A gateway exports its spans in order.
      await wholeTrace(await traced('PING'), 'PING');
      const spans = (await jaeger.search('gateway')).flat();
      expect(named(spans, 'rest.request').map(({ tags }) => tags['http.route'])).toEqual(['/api/v1/session']);
      expect(named(spans, 'HC.')).toEqual([]);
    },
    LIMIT_MS,
  );
});

describe('a request', () => {
  it(
    'is found by the correlation id in its log lines, which can leave its key out',
    async () => {
      const changes = (): number => linesOf(cluster.services, 'settings changed at run time').length;
      const before = changes();
      await run('CONFIG', 'SET', 'logging.include_keys', 'no');
      await until('every process follows', () => changes() >= before + cluster.services.length);
      await run('CONSISTENCY', 'QUORUM', 'SET', 'private:key', 'v');
      const lines = () =>
        linesOf([gateway()], 'sampled operation answered').filter(({ operation }) => operation === 'set');
      await until('the gateway has logged it', () => lines().length > 0);
      const { correlationId } = lines()[0];
      await wholeTrace(correlationId, 'replica.receive', 2);
      expect(
        await jaeger.search('gateway', { tags: JSON.stringify({ 'hypercache.correlation_id': correlationId }) }),
      ).toHaveLength(1);
      expect(JSON.stringify(cluster.services.map((service) => service.log()))).not.toContain('private:key');
    },
    LIMIT_MS,
  );

  it(
    'has the hops of a search below it, sampled or under TRACEPARENT',
    async () => {
      await wholeTrace(await traced('FT.CREATE', 'idx', 'PREFIX', '1', 'doc:', 'SCHEMA', 't', 'TEXT'), 'raft.commit');
      await run('HSET', 'doc:1', 't', 'hello');
      await run('FT.SEARCH', 'idx', 'hello');
      const search = () => jaeger.search('gateway', { operation: 'FT.SEARCH' });
      await until('the search has a trace', async () => (await search()).length > 0);
      for (const traceId of [(await search())[0][0].traceId, await traced('FT.SEARCH', 'idx', 'hello')]) {
        const [execution] = named(await wholeTrace(traceId, 'storage.execute', 3), 'storage.execute');
        expect(pathOf(execution)).toEqual(['FT.SEARCH', 'HC.SEARCH', 'send', 'storage.operation', 'storage.execute']);
      }
    },
    LIMIT_MS,
  );

  it(
    'causes no warning of clock skew with the work that follows its reply',
    async () => {
      const writes: string[] = [];
      for (let i = 0; i < 10; i++) writes.push(await traced('SET', `k${i}`, 'v'));
      const quorum = await traced('CONSISTENCY', 'QUORUM', 'SET', 'k0', 'v');
      const rename = await traced('RENAME', 'k0', 'other');
      const publication = await withRaw(cluster.gateways[1].ports.respPort, async (subscriber) => {
        await subscriber.run('SUBSCRIBE', 'news');
        const traceId = await traced('PUBLISH', 'news', 'hello');
        return wholeTrace(traceId, 'pubsub.deliver');
      });
      expect(pathOf(named(publication, 'pubsub.deliver')[0])).toEqual(['PUBLISH', 'async', 'pubsub.deliver']);
      for (const traceId of writes) await wholeTrace(traceId, 'replica.acknowledge', 2);
      await wholeTrace(quorum, 'replica.', 6);
      const [resolve] = named(await wholeTrace(rename, 'transaction.resolve'), 'transaction.resolve');
      expect(pathOf(resolve)).toEqual(['RENAME', 'async', 'transaction.resolve']);
    },
    LIMIT_MS,
  );
});

describe('hypercache sanity', () => {
  let prometheus: Program | undefined;
  afterEach(() => prometheus?.stop());

  /** Returns its URL. */
  async function startPrometheus(services: readonly ServiceProcess[]): Promise<string> {
    const address = `127.0.0.1:${await freePort()}`;
    const targets = services.map(({ ports }) => `127.0.0.1:${ports.adminPort}`);
    const file = join(cluster.folder, 'prometheus.yml');
    writeFileSync(
      file,
      stringify({
        global: { scrape_interval: '1s' },
        scrape_configs: [{ job_name: 'hypercache', static_configs: [{ targets }] }],
      }),
    );
    const flags = [
      `--config.file=${file}`,
      `--storage.tsdb.path=${join(cluster.folder, 'tsdb')}`,
      `--web.listen-address=${address}`,
    ];
    prometheus = startProgram(['prometheus', ...flags], cluster.folder);
    await until('Prometheus is ready', () => prometheus!.output().includes('Server is ready'), 60_000);
    return `http://${address}`;
  }

  async function sanity({ ports }: ServiceProcess, ...flags: string[]): Promise<string> {
    const command = [process.execPath, join(ROOT, 'scripts/sanity.mjs'), '--gateways', `127.0.0.1:${ports.respPort}`];
    return (await runProgram([...command, '--clients', '1', '--increments', '1', ...flags], ROOT)).output;
  }

  it(
    'finds the spans of every role and the metrics of every node, and names what is missing',
    async () => {
      const standalone = await startStandalone(jaeger.environment);
      const untraced = cluster.add('gateway', 'gateway-3', { OTEL_EXPORTER_ZIPKIN_ENDPOINT: `${jaeger.url}/api/none` });
      try {
        const url = await startPrometheus([...cluster.services.filter(({ running }) => running), standalone.service]);
        const flags = ['--jaeger', jaeger.url, '--prometheus', url];
        const healthy = await sanity(gateway(), ...flags);
        expect(healthy).toContain('PASS  traces: spans of 2 gateways, 3 storage nodes and the leading coordinator');
        expect(healthy).toContain('PASS  metrics: 8 nodes scraped');
        expect(await sanity(standalone.service, ...flags)).toMatch(/PASS {2}traces: .*\nPASS {2}metrics: /);
        await untraced.start();
        const incomplete = await sanity(untraced, ...flags, '--monitoring-wait-ms', '3000');
        expect(incomplete).toContain(
          `FAIL  traces: ${jaeger.url} has no span of the gateway 127.0.0.1:${untraced.ports.respPort}`,
        );
        expect(incomplete).toContain(`FAIL  metrics: ${url} has no metrics of gateway-3 after`);
        expect(
          (await sanity(gateway(), '--jaeger', url, '--prometheus', jaeger.url)).match(/does not reply like/g),
        ).toHaveLength(2);
      } finally {
        await standalone.stop();
        if (untraced.running) await untraced.terminate();
      }
    },
    LIMIT_MS,
  );
});

describe('a change of the cluster', () => {
  it(
    'is one trace for a rebalance, with the nodes that copy',
    async () => {
      await withRaw(gateway().ports.respPort, (raw) =>
        raw.run('MSET', ...Array.from({ length: 2000 }, (_, i) => `key:${i}`)),
      );
      await cluster.add('storage-node', 'storage-4').start();
      const starts = () =>
        linesOf(cluster.coordinators, 'MoveStarted').filter(({ details }) => details?.target === 'storage-4');
      await until('a move starts', () => starts().length > 0, 60_000);
      const { traceId } = starts()[0];
      await until(
        'the rebalance ends',
        async () => named(await jaeger.trace(String(traceId)), 'cluster.rebalance').length > 0,
        120_000,
      );
      const spans = await wholeTrace(traceId, 'move.send', 64);
      expect(spans[0]).toMatchObject({
        name: 'cluster.rebalance',
        tags: { 'hypercache.moves': String(starts().length) },
      });
      expect([starts().length > 64, named(spans, 'partition.move').length]).toEqual([true, 64]);
      expect(new Set(starts().map((line) => line.traceId))).toEqual(new Set([traceId]));
      const [copy] = named(spans, 'move.receive storage-4');
      expect([copy.service, ...pathOf(copy)]).toEqual([
        'hypercache-storage-node',
        'cluster.rebalance',
        'partition.move',
        'async',
        'move.receive',
      ]);
    },
    LIMIT_MS,
  );

  it(
    'shows a write through a failover with its own duration and the reason of each retry',
    async () => {
      await whenSettled();
      const [primary] = fieldOf(await run('EXPLAIN', 'GET', 'k'), 'owners') as unknown[];
      await cluster.services.find(({ id }) => id === String(primary))!.kill();
      const reply = await run('EXPLAIN', 'SET', 'k', 'v');
      expect(fieldOf(reply, 'reply')).toBe('OK');
      const spans = await wholeTrace(fieldOf(reply, 'trace_id'), `replicate ${primary}`);
      const [dead] = named(spans, `replicate ${primary}`);
      expect(dead.tags['otel.status_code']).toBe('ERROR');
      expect(dead.endMs).toBeLessThanOrEqual(spans[0].endMs);
      const errors = named(spans, 'send').map(({ tags }) => tags['error.message']);
      expect([errors[0], errors.at(-1)]).toEqual([expect.stringMatching(/^no reply: the node/), undefined]);
      for (const error of errors.slice(0, -1)) expect(error).toMatch(/^(no reply|not executed): \w/);

      const down = linesOf(cluster.coordinators, 'a member is down').findLast(
        ({ details }) => details?.target === String(primary),
      );
      expect((await wholeTrace(down?.traceId, 'promote'))[0].tags['hypercache.failed_node']).toBe(String(primary));
    },
    LIMIT_MS,
  );

  it(
    'has a trace for an election',
    async () => {
      const leader = String(fieldOf(await run('CLUSTER', 'LEADER'), 'id'));
      const others = cluster.coordinators.filter(({ id }) => id !== leader);
      const before = linesOf(others, 'LeaderElected').map(({ traceId }) => traceId);
      await cluster.coordinators.find(({ id }) => id === leader)!.kill();
      const traceId = await eventually('another coordinator leads', async () => {
        const [line] = linesOf(others, 'LeaderElected').filter((each) => !before.includes(each.traceId));
        return line.traceId;
      });
      const spans = await wholeTrace(traceId, 'raft.commit');
      expect(new Set(spans.map(({ name }) => name))).toEqual(
        new Set(['raft.election', 'failure.detection', 'raft.pre_vote', 'raft.vote', 'raft.commit']),
      );
      expect(named(spans, 'raft.election')[0].tags['hypercache.raft.outcome']).toBe('won');
    },
    LIMIT_MS,
  );
});
