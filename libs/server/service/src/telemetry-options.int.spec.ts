// The standard OpenTelemetry variables, from the environment through the settings to what a collector receives.
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { createTelemetry } from '#libs/adapters/telemetry-otel';
import { loadConfig, type Environment } from '#libs/server/config';
import { CollectingLogger } from '#libs/testing/test-ports';
import { telemetryOptions } from './telemetry-options.js';

let server: Server;
let base: string;
let logger: CollectingLogger;
let requests: { path: string | undefined; type: string | undefined; body: Buffer }[];
/** The collector's status code; it never replies while this is undefined. */
let status: number | undefined;

beforeEach(async () => {
  [requests, status, logger] = [[], 200, new CollectingLogger()];
  server = createServer(async (request, response) => {
    requests.push({ path: request.url, type: request.headers['content-type'], body: await buffer(request) });
    if (status !== undefined) response.writeHead(status).end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  base = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
});
afterEach(() => server.close().closeAllConnections());

const load = (env: Environment, argv: string[] = []) => loadConfig({ argv, env, role: 'gateway' });

function start(env: Environment, sendTimeoutMs = 30_000) {
  const options = telemetryOptions(load(env), 'gateway', 'gateway-1');
  return createTelemetry({ ...options, environment: env, logger, sendTimeoutMs });
}

async function exportOneSpan(env: Environment) {
  const telemetry = await start(env);
  telemetry.startSpan('SET', 'server', undefined).end();
  await telemetry.shutdown();
  return requests;
}

async function resourceWith(env: Environment) {
  const [{ body }] = await exportOneSpan({ OTEL_EXPORTER_OTLP_ENDPOINT: base, ...env });
  const { attributes } = JSON.parse(body.toString()).resourceSpans[0].resource;
  return Object.fromEntries(
    attributes.map(({ key, value }: { key: string; value: { stringValue: string } }) => [key, value.stringValue]),
  );
}

describe('the collector address', () => {
  it.each([
    [{ OTEL_EXPORTER_OTLP_ENDPOINT: '/all' }, '/all/v1/traces'],
    [{ OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: '' }, '/'],
    [{ OTEL_EXPORTER_OTLP_ENDPOINT: '/all', OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: '/traces' }, '/traces'],
    [{ OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: '/traces', HC_TRACING_ENDPOINT: '/hc' }, '/hc/v1/traces'],
  ])('%j leads to %s', async (paths, expected) => {
    const env = Object.fromEntries(Object.entries(paths).map(([name, path]) => [name, base + path]));
    expect((await exportOneSpan(env)).map(({ path }) => path)).toEqual([expected]);
  });
});

describe('the exporter', () => {
  it.each([
    [{}, 'application/json'],
    [{ OTEL_EXPORTER_OTLP_PROTOCOL: 'http/protobuf' }, 'application/x-protobuf'],
    [
      { OTEL_EXPORTER_OTLP_PROTOCOL: 'http/protobuf', OTEL_EXPORTER_OTLP_TRACES_PROTOCOL: 'http/json' },
      'application/json',
    ],
  ])('with %j sends %s', async (env, type) => {
    const [request] = await exportOneSpan({ OTEL_EXPORTER_OTLP_ENDPOINT: base, ...env });
    expect([request.type, request.body.includes('SET')]).toEqual([type, true]);
  });

  it.each([
    ['zipkin', ['/api/v2/spans']],
    ['OTLP, Zipkin', ['/api/v2/spans', '/v1/traces']],
  ])('%s sends to %j', async (exporters, paths) => {
    await exportOneSpan({
      OTEL_TRACES_EXPORTER: exporters,
      OTEL_EXPORTER_OTLP_ENDPOINT: base,
      OTEL_EXPORTER_ZIPKIN_ENDPOINT: `${base}/api/v2/spans`,
    });
    expect(requests.map(({ path }) => path).sort()).toEqual(paths);
    expect(JSON.parse(String(requests.find(({ path }) => path === paths[0])?.body))).toMatchObject([
      { name: 'SET', kind: 'SERVER', localEndpoint: { serviceName: 'hypercache-gateway' } },
    ]);
  });

  it.each([
    [{ OTEL_SDK_DISABLED: 'TRUE' }, false],
    [{ OTEL_SDK_DISABLED: '1' }, true],
    [{ OTEL_SDK_DISABLED: 'true', HC_TRACING_DISABLED: 'no' }, true],
    [{ OTEL_TRACES_EXPORTER: 'none' }, false],
    [{ OTEL_TRACES_SAMPLER: 'always_off' }, false],
  ])('with %j is enabled: %s', async (env, enabled) => {
    const telemetry = await start({ HC_TRACING_ENDPOINT: base, ...env });
    expect(telemetry.enabled).toBe(enabled);
    await telemetry.shutdown();
  });

  it('passes tracestate on to children and to the collector', async () => {
    const telemetry = await start({ HC_TRACING_ENDPOINT: base });
    const traceState = 'congo=t61rcWkgMzE,rojo=00f067aa0ba902b7';
    const parent = { traceId: new Uint8Array(16).fill(1), spanId: new Uint8Array(8).fill(2), traceState };
    const span = telemetry.startSpan('SET', 'server', parent);
    telemetry.startSpan('child', 'client', span.context).end();
    span.end();
    await telemetry.shutdown();
    const { spans } = JSON.parse(requests[0].body.toString()).resourceSpans[0].scopeSpans[0];
    expect(spans).toMatchObject([{ traceState }, { traceState }]);
  });
});

describe('the resource', () => {
  const OTEL_RESOURCE_ATTRIBUTES = 'service.name=from-attributes, team = a%2Cb%20%C3%A9';

  it('names the role and the node by default', async () => {
    const expected = { 'service.name': 'hypercache-gateway', 'service.instance.id': 'gateway-1' };
    expect(await resourceWith({})).toMatchObject({ ...expected, 'telemetry.sdk.language': 'nodejs' });
  });

  it('takes decoded attributes', async () => {
    const expected = { 'service.name': 'from-attributes', team: 'a,b é' };
    expect(await resourceWith({ OTEL_RESOURCE_ATTRIBUTES })).toMatchObject(expected);
  });

  it('prefers OTEL_SERVICE_NAME to the attribute', async () => {
    const resource = await resourceWith({ OTEL_RESOURCE_ATTRIBUTES, OTEL_SERVICE_NAME: 'cache' });
    expect(resource['service.name']).toBe('cache');
  });
});

describe('the sampler', () => {
  const ratio = { OTEL_TRACES_SAMPLER: 'TraceIdRatio', OTEL_TRACES_SAMPLER_ARG: '0.25' };

  it.each([
    [{}, 10],
    [{ OTEL_TRACES_SAMPLER_ARG: '0' }, 10],
    [{ OTEL_TRACES_SAMPLER: 'always_on' }, 400],
    [ratio, 100],
    [{ ...ratio, HC_TRACING_SAMPLE_RATIO: '0.5' }, 200],
    [{ ...ratio, HC_TRACING_SAMPLES_PER_SECOND: '7' }, 7],
  ])('with %j takes %i of 400 simultaneous requests', async (env, expected) => {
    const telemetry = await start({ HC_TRACING_ENDPOINT: base, ...env });
    expect(Array.from({ length: 400 }).filter(() => telemetry.shouldSample(0))).toHaveLength(expected);
    await telemetry.shutdown();
  });
});

describe('an unsupported value', () => {
  it.each([
    ['OTEL_SDK_DISABLED', 'yes', 'HC_TRACING_DISABLED', 'maybe'],
    ['OTEL_TRACES_EXPORTER', 'jaeger', 'HC_TRACING_EXPORTERS'],
    ['OTEL_EXPORTER_OTLP_PROTOCOL', 'grpc', 'HC_TRACING_PROTOCOL'],
    ['OTEL_EXPORTER_OTLP_TRACES_ENDPOINT', 'http://[secret', 'HC_TRACING_ENDPOINT'],
    ['OTEL_TRACES_SAMPLER', 'xray', 'HC_TRACING_SAMPLER'],
    ['OTEL_TRACES_SAMPLER_ARG', '1.5', 'HC_TRACING_SAMPLE_RATIO'],
    ['OTEL_RESOURCE_ATTRIBUTES', 'a=b,secret', 'HC_TRACING_RESOURCE_ATTRIBUTES'],
    ['OTEL_RESOURCE_ATTRIBUTES', 'a=100%', 'HC_TRACING_RESOURCE_ATTRIBUTES'],
  ])('in %s=%s is ignored with a warning, and is an error in %s', (...[name, value, ownName, ownValue = value]) => {
    const { tracing, origin } = load({ [name]: value });
    expect(tracing).toEqual(load({}).tracing);
    const warnings = origin.warnings.filter((line) => line.includes(`${name} is ignored`));
    expect(warnings).toEqual([expect.not.stringContaining(value)]);
    expect(() => load({ [ownName]: ownValue })).toThrow(ownName);
  });
});

describe.each(['otlp', 'zipkin'])('a failing %s collector', (exporter) => {
  const startFailing = (sendTimeoutMs?: number) => {
    const url = `${base.replace('//', '//user:secret@')}/spans?token=secret`;
    const env = { OTEL_TRACES_EXPORTER: exporter, HC_TRACING_ENDPOINT: url, OTEL_EXPORTER_ZIPKIN_ENDPOINT: url };
    return start(env, sendTimeoutMs);
  };
  const sendThreeBatches = async (telemetry: Awaited<ReturnType<typeof start>>) => {
    for (let batch = 0; batch < 3; batch++) {
      telemetry.startSpan('SET', 'server', undefined).end();
      await telemetry.flush();
    }
  };
  const levels = () => logger.lines.map(({ level }) => level);

  it.each([
    ['refuses connections', () => server.close()],
    ['never replies', () => (status = undefined)],
  ])('that %s causes one warning and does not block shutdown', async (_, fail) => {
    fail();
    const telemetry = await startFailing(50);
    await sendThreeBatches(telemetry);
    await telemetry.shutdown();
    expect(levels()).toEqual(['WARN']);
    expect(logger.lines[0].message).toContain(`cannot export traces to ${base}: `);
    expect(JSON.stringify(logger.lines)).not.toContain('secret');
  });

  it('is reported once per outage, and when it recovers', async () => {
    const telemetry = await startFailing();
    for (status of [400, 200, 400]) await sendThreeBatches(telemetry);
    await telemetry.shutdown();
    expect(levels()).toEqual(['WARN', 'INFO', 'WARN']);
    expect(logger.lines[1]).toMatchObject({ fields: { details: { droppedSpans: 3 } } });
  });
});
