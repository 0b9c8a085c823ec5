// Observability on a small cluster: one trace across all services at a real OTLP receiver, the trace id in their logs,
// and the health and metrics of each service.
import { createHash } from 'node:crypto';
import { createRequire } from 'node:module';
import { createCache } from '#libs/cache';
import { withRaw } from '../client-cases/target.js';
import { startCluster, type HyperCacheCluster } from '../support/hypercache.js';
import { keyPath, rest } from '../support/rest-client.js';
import type { LogLine, ServiceProcess } from '../support/service-process.js';
import { eventually, until } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';

fileNeeds('nats-server');

type OtlpId = Uint8Array | string;

interface OtlpSpan {
  readonly name: string;
  readonly traceId: OtlpId;
  readonly spanId: OtlpId;
  readonly parentSpanId?: OtlpId;
  readonly startTimeUnixNano: unknown;
  readonly endTimeUnixNano: unknown;
}

interface OtlpTraces {
  readonly resourceSpans: readonly {
    readonly resource: {
      readonly attributes: readonly { readonly key: string; readonly value: Record<string, unknown> }[];
    };
    readonly scopeSpans: readonly { readonly spans: readonly OtlpSpan[] }[];
  }[];
}

interface Receiver {
  readonly httpUrl: URL;
  start(): Promise<void>;
  close(): Promise<void>;
}

interface SeenSpan {
  readonly service: unknown;
  readonly node: unknown;
  readonly durationMs: number;
  readonly name: string;
  readonly traceId: string;
  readonly spanId: string;
  readonly parentSpanId: string;
}

const { MockOtlpServer } = createRequire(import.meta.url)('@elastic/mockotlpserver') as {
  MockOtlpServer: new (options: object) => Receiver;
};

/** Ids arrive as bytes or as text, depending on the exporter's encoding. */
function idText(id: OtlpId | undefined): string {
  if (typeof id === 'string' && !/^[0-9a-f]+$/.test(id)) return Buffer.from(id, 'base64').toString('hex');
  return typeof id === 'string' ? id : Buffer.from(id ?? []).toString('hex');
}

const spans: SeenSpan[] = [];
let receiver: Receiver;
let cluster: HyperCacheCluster;

function onTrace({ resourceSpans }: OtlpTraces): void {
  for (const { resource, scopeSpans } of resourceSpans) {
    const service = resource.attributes.find(({ key }) => key === 'service.name')?.value['stringValue'];
    const node = resource.attributes.find(({ key }) => key === 'service.instance.id')?.value['stringValue'];
    for (const span of scopeSpans.flatMap((scope) => scope.spans)) {
      const { name, traceId, spanId, parentSpanId } = span;
      const durationMs = Number(BigInt(String(span.endTimeUnixNano)) - BigInt(String(span.startTimeUnixNano))) / 1e6;
      const ids = { traceId: idText(traceId), spanId: idText(spanId), parentSpanId: idText(parentSpanId) };
      spans.push({ service, node, name, durationMs, ...ids });
    }
  }
}

beforeAll(async () => {
  receiver = new MockOtlpServer({
    logLevel: 'error',
    services: ['http'],
    httpHostname: '127.0.0.1',
    httpPort: 0,
    onTrace,
  });
  await receiver.start();
  const environment = { OTEL_EXPORTER_OTLP_ENDPOINT: receiver.httpUrl.href, HC_PARTITIONS: '8' };
  cluster = await startCluster({ gateways: 1, storageNodes: 3, environment });
}, 120_000);
afterAll(async () => {
  await cluster?.stop();
  await receiver?.close();
});

const gateway = (): ServiceProcess => cluster.gateways[0];

async function spanNamed(name: string, isIt: (span: SeenSpan) => boolean = () => true): Promise<SeenSpan> {
  const find = (): SeenSpan | undefined => spans.find((span) => span.name === name && isIt(span));
  await until(`a span named ${name}`, () => find() !== undefined);
  return find() as SeenSpan;
}

/** A span and its ancestors, from the child of `rootParent` down, once all of them have arrived. */
async function pathTo(name: string, traceId: string, rootParent = '', node?: string): Promise<SeenSpan[]> {
  const path = [await spanNamed(name, (span) => span.traceId === traceId && (node ?? span.node) === span.node)];
  while (path[0].parentSpanId !== rootParent) {
    const parents = (): SeenSpan[] => spans.filter(({ spanId }) => spanId === path[0].parentSpanId);
    await until(`the parent of ${path[0].name}`, () => parents().length > 0);
    path.unshift(...parents());
  }
  return path;
}

const linesOf = (service: ServiceProcess, traceId: string): LogLine[] =>
  service.log().filter((line) => line['traceId'] === traceId);

async function expectLogged(traceId: string, operation: string): Promise<void> {
  const storageLines = (): LogLine[] => cluster.storageNodes.flatMap((node) => linesOf(node, traceId));
  await until('both services have logged the trace', () => {
    return linesOf(gateway(), traceId).length > 0 && storageLines().length > 0;
  });
  expect(linesOf(gateway(), traceId)).toContainEqual(expect.objectContaining({ operation, nodeId: 'gateway-1' }));
  const [line] = storageLines();
  expect(line).toMatchObject({ operation, component: 'STORAGE_ENGINE', success: true });
  expect(line['nodeId']).toMatch(/^storage-[123]$/);
  const answered = linesOf(gateway(), traceId).find(({ component }) => component === 'GATEWAY');
  expect(answered?.['correlationId']).toBe(traceId);
  expect(line['correlationId']).toBe(answered?.['correlationId']);
}

describe('tracing', () => {
  it('shows a plain SET as one trace across gateway and storage node', async () => {
    await withRaw(gateway().ports.respPort, (raw) => raw.run('SET', 'typed', 'v'));
    const path = await pathTo('storage.execute', (await spanNamed('SET')).traceId);
    expect(path.map(({ service, name }) => [service, name])).toEqual([
      ['hypercache-gateway', 'SET'],
      ['hypercache-gateway', `send ${String(path[2].node)}`],
      ['hypercache-storage-node', 'storage.operation'],
      ['hypercache-storage-node', 'storage.execute'],
    ]);
    expect(path[0].parentSpanId).toBe('');
    await expectLogged(path[0].traceId, 'set');
  });

  it('joins the trace of the cache library', async () => {
    const [traceId, spanId] = ['c'.repeat(32), 'd'.repeat(16)];
    const cache = createCache(`hypercache://127.0.0.1:${gateway().ports.respPort}`, { timeout: 10_000 });
    cache.observe({ traceparent: () => `00-${traceId}-${spanId}-01` });
    await cache.get('from-library').finally(() => cache.close());
    const path = await pathTo('storage.execute', traceId, spanId);
    expect(path[0]).toMatchObject({ name: 'GET', service: 'hypercache-gateway' });
  });

  it('joins the trace of a REST client', async () => {
    const traceId = 'af7651916cd43dd8448eb211c80319c7';
    const parent = 'b7ad6b7169203331';
    const headers = { traceparent: `00-${traceId}-${parent}-01` };
    const { status } = await rest(gateway().ports.httpPort, 'PUT', keyPath('by-rest'), { body: 'v', headers });
    expect(status).toBe(201);
    const path = await pathTo('storage.execute', traceId, parent);
    expect(path.map(({ name }) => name.split(' ')[0])).toEqual([
      'rest.request',
      'HC.SET',
      'send',
      'storage.operation',
      'storage.execute',
    ]);
    await expectLogged(traceId, 'hc.set');
  });
});

describe('the trace of a replicated write', () => {
  const CALLER = 'b7ad6b7169203331';
  const run = (traceId: string, ...words: string[]) =>
    withRaw(gateway().ports.respPort, async (raw) => {
      await raw.run('SELECT', 'replicated');
      return raw.run('TRACEPARENT', `00-${traceId}-${CALLER}-01`, ...words);
    });
  let primary: string;
  let replicas: ServiceProcess[];

  beforeAll(async () => {
    await withRaw(gateway().ports.respPort, (raw) => raw.run('STORE', 'CREATE', 'replicated', 'REPLICAS', '3'));
    const traceId = '1'.repeat(32);
    let owners: string[] = [];
    await until(
      'the partition has three owners that take writes, and no move is left',
      async () => {
        const fields = (await run(traceId, 'EXPLAIN', 'CONSISTENCY', 'ALL', 'SET', 'k', 'v')) as unknown[];
        owners = (fields[fields.indexOf('owners') + 1] as unknown[]).map(String);
        const info = String(await run(traceId, 'CLUSTER', 'INFO'));
        return (
          fields[1] === 'OK' &&
          owners.length === 3 &&
          /under_replicated:0\r\n.*changing_owners:0\r\n.*lagging:0\r/s.test(info)
        );
      },
      50_000,
    );
    [primary] = owners;
    replicas = cluster.storageNodes.filter(({ id }) => id !== primary);
  }, 60_000);
  afterAll(() => withRaw(gateway().ports.respPort, (raw) => raw.run('STORE', 'DROP', 'replicated')));

  it('is one tree with spans of the gateway and all three storage nodes', async () => {
    const traceId = '3'.repeat(32);
    expect(await run(traceId, 'CONSISTENCY', 'QUORUM', 'SET', 'k', 'v')).toBe('OK');
    expect(replicas).toHaveLength(2);
    for (const { id } of replicas) {
      const path = await pathTo('replica.acknowledge', traceId, CALLER, id);
      expect(path.map(({ node, name }) => [node, name])).toEqual([
        ['gateway-1', 'SET'],
        ['gateway-1', `send ${primary}`],
        [primary, 'storage.operation'],
        [primary, 'storage.quorum_wait'],
        [primary, `replicate ${id}`],
        [id, 'replica.acknowledge'],
      ]);
    }
  });

  describe('in debug mode', () => {
    const processes = (): ServiceProcess[] => [gateway(), ...cluster.storageNodes];
    const changesOf = (service: ServiceProcess): number =>
      service.log().filter(({ message }) => message === 'settings changed at run time').length;
    async function configure(...words: string[]): Promise<void> {
      const before = processes().map(changesOf);
      expect(await withRaw(gateway().ports.respPort, (raw) => raw.run('CONFIG', 'SET', ...words))).toBe('OK');
      await until('every process follows', () => processes().every((each, i) => changesOf(each) > before[i]));
    }
    afterAll(() => configure('debug.enabled', 'no'));

    it('has one X-Request-Id in the logs of the gateway, the primary and both replicas', async () => {
      await configure('debug.enabled', 'yes');
      const id = 'order-17",\\"level":"ERROR';
      const headers = { 'X-Request-Id': id, traceparent: `00-${'5'.repeat(32)}-${CALLER}-00` };
      const path = 'stores/replicated/keys/order';
      expect((await rest(gateway().ports.httpPort, 'PUT', path, { body: 'v', headers })).status).toBe(201);
      const linesWithId = (service: ServiceProcess) => service.log().filter((line) => line['correlationId'] === id);
      await until('all four have logged the id', () => processes().every((each) => linesWithId(each).length > 0));
      const duration = expect.stringMatching(/^\d+\.\d+ms$/);
      for (const service of processes()) {
        expect(linesWithId(service)).toMatchObject([
          { level: 'DEBUG', nodeId: service.id, operation: 'hc.set', key: 'order', duration, success: true },
        ]);
      }
      const components = processes().map((service) => linesWithId(service)[0].component);
      expect(components.toSorted()).toEqual(['GATEWAY', 'REPLICATION', 'REPLICATION', 'STORAGE_ENGINE']);
    });

    it('shows every component at TRACE, and no value or secret', async () => {
      await configure('debug.enabled', 'yes', 'debug.level', 'TRACE');
      await withRaw(gateway().ports.respPort, async (raw) => {
        expect(await raw.run('ACL', 'SETUSER', 'ada', 'on', '>hunter2', '~*', '+@all')).toBe('OK');
        expect(await raw.run('CONFIG', 'SET', 'requirepass', 'hunter2')).toBe('OK');
        expect(await raw.run('AUTH', 'hunter2')).toBe('OK');
        expect(await raw.run('INFO', 'hypercache')).toContain('nats_bypasses_login:1');
        const headers = { authorization: `Basic ${btoa('ada:hunter2')}` };
        await rest(gateway().ports.httpPort, 'PUT', keyPath('k'), { body: 'hunter2', headers });
        await rest(gateway().ports.httpPort, 'GET', keyPath('k'), { headers: { authorization: 'Bearer hunter2' } });
        expect(await raw.run('CONFIG', 'SET', 'requirepass', '')).toBe('OK');
        await raw.run('HELLO', '2', 'AUTH', 'ada', 'hunter2');
      });
      expect(await run('6'.repeat(32), 'CONSISTENCY', 'ALL', 'SET', 'last', 'hunter2')).toBe('OK');
      await until('all have logged the write', () =>
        processes().every((each) => each.log().some((line) => line['key'] === 'last')),
      );
      const lines = [...processes(), ...cluster.coordinators].flatMap((service) => service.log());
      const traced = new Set(lines.filter(({ level }) => level === 'TRACE').map(({ component }) => component));
      expect([...traced]).toEqual(
        expect.arrayContaining([
          'RESP_SERVER',
          'HASH_RING',
          'EVENT_BUS',
          'STORAGE_ENGINE',
          'REPLICATION',
          'PERSISTENCE',
        ]),
      );
      const text = JSON.stringify(lines);
      const hash = createHash('sha256').update('hunter2').digest('hex');
      for (const secret of ['hunter2', hash, btoa('ada:hunter2')]) expect(text.includes(secret)).toBe(false);
    });
  });

  it('accounts for the delay of a paused replica in a span that names it', async () => {
    const traceId = '4'.repeat(32);
    const [paused, running] = replicas;
    paused.signal('SIGSTOP');
    const reply = run(traceId, 'CONSISTENCY', 'ALL', 'SET', 'k', 'v');
    try {
      await spanNamed(`replicate ${running.id}`, (span) => span.traceId === traceId);
    } finally {
      paused.signal('SIGCONT');
    }
    await reply;
    const [root, , , wait, replica] = await pathTo(`replicate ${paused.id}`, traceId, CALLER);
    const other = await spanNamed(`replicate ${running.id}`, (span) => span.traceId === traceId);
    expect(wait.name).toBe('storage.quorum_wait');
    expect(replica.durationMs).toBeGreaterThan(root.durationMs / 2);
    expect(replica.durationMs).toBeGreaterThan(other.durationMs);
  });
});

/** Returns a service's samples, keyed by `name{labels}` without the labels that all samples share. */
async function metricsOf(service: ServiceProcess): Promise<Map<string, number>> {
  const { body } = await service.admin('/metrics');
  const samples = body.split('\n').filter((line) => line !== '' && !line.startsWith('#'));
  return new Map(
    samples.map((line) => {
      const space = line.lastIndexOf(' ');
      return [line.slice(0, space), Number(line.slice(space + 1))] as const;
    }),
  );
}

describe('the admin port', () => {
  it('of each service reports health and readiness', async () => {
    for (const service of cluster.services) {
      expect(await service.admin('/healthz')).toEqual({ status: 200, body: '{"status":"ok"}' });
      // An earlier test has paused a storage node.
      await eventually(`${service.id} is ready`, async () =>
        expect(await service.admin('/readyz')).toEqual({ status: 200, body: '{"status":"ready","reasons":[]}' }),
      );
      expect((await service.admin('/nothing')).status).toBe(404);
    }
    const { httpPort } = gateway().ports;
    expect((await fetch(`http://127.0.0.1:${httpPort}/healthz`)).status).toBe(200);
    expect((await fetch(`http://127.0.0.1:${httpPort}/readyz`)).status).toBe(200);
  });

  it('counts the traffic of each service', async () => {
    const labels = 'node="gateway-1",role="gateway"';
    const count = (samples: Map<string, number>, operation: string, name = 'requests_total'): number =>
      samples.get(`hypercache_${name}{operation="${operation}",${labels}}`) ?? 0;
    const before = await metricsOf(gateway());
    await withRaw(gateway().ports.respPort, async (raw) => {
      for (let i = 0; i < 10; i++) await raw.run('SET', `metric:${i}`, 'v');
      for (let i = 0; i < 15; i++) await raw.run('GET', `metric:${i}`);
      await raw.run('DEL', 'metric:0', 'metric:1');
      await raw.run('INCR', 'metric:2');
    });
    const after = await metricsOf(gateway());
    const added = (operation: string, name?: string): number =>
      count(after, operation, name) - count(before, operation, name);
    expect([added('SET'), added('GET'), added('DEL'), added('INCR')]).toEqual([10, 15, 1, 1]);
    expect(added('GET', 'request_duration_seconds_count')).toBe(15);
    expect(added('INCR', 'request_errors_total')).toBe(1);
    const storage = await Promise.all(cluster.storageNodes.map(metricsOf));
    const sum = (name: string): number =>
      storage
        .flatMap((samples) => [...samples])
        .reduce((total, [key, value]) => total + (key.startsWith(`${name}{`) ? value : 0), 0);
    expect(sum('hypercache_cache_hits_total')).toBeGreaterThanOrEqual(10);
    expect(sum('hypercache_cache_misses_total')).toBeGreaterThanOrEqual(5);
    expect(sum('hypercache_memory_usage_bytes')).toBeGreaterThan(0);
    expect(sum('hypercache_entries')).toBe(Number(await withRaw(gateway().ports.respPort, (raw) => raw.run('DBSIZE'))));
    await eventually('all members are up', async () => {
      const coordinator = await metricsOf(cluster.coordinator);
      expect(coordinator.get('hypercache_members{state="up",node="coordinator-1",role="coordinator"}')).toBe(5);
    });
    for (const service of cluster.services) {
      const names = [...(await metricsOf(service)).keys()];
      expect(names.some((name) => name.startsWith('hypercache_bus_messages_total{'))).toBe(true);
      expect(names.some((name) => name.startsWith('hypercache_table_version{'))).toBe(true);
    }
  });
});
