import { context, propagation, SpanStatusCode, trace } from '@opentelemetry/api';
import { InMemorySpanExporter, NodeTracerProvider, SimpleSpanProcessor } from '@opentelemetry/sdk-trace-node';
import { type CacheObserver, createCache, InvalidArgumentError } from '../index.js';
import { traceCache } from './opentelemetry.js';

const exporter = new InMemorySpanExporter();
const provider = new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] });
const unregister = () => [trace, context, propagation].forEach((api) => api.disable());

beforeAll(() => {
  unregister();
  provider.register();
});
afterEach(() => exporter.reset());
afterAll(async () => {
  unregister();
  await provider.shutdown();
});

const spans = () => exporter.getFinishedSpans();
const inSpan = (name, work) =>
  trace.getTracer('app').startActiveSpan(name, (span) => Promise.resolve(work()).finally(() => span.end()));

function traced(options?) {
  const cache = createCache('memory');
  return { cache, stop: traceCache(cache, options) };
}

describe('traceCache', () => {
  it("nests the loader's work in the operation, and the operation in the caller's span", async () => {
    const { cache } = traced();
    expect(await inSpan('request', () => cache.getOrSet('key', () => inSpan('query', () => 7)))).toBe(7);
    expect(spans().map(({ name }) => name)).toEqual(['query', 'cache.load', 'cache.getOrSet', 'request']);
    const ids = spans().map((span) => span.spanContext().spanId);
    expect(spans().map((span) => span.parentSpanContext?.spanId)).toEqual([...ids.slice(1), undefined]);
  });

  it("offers the operation's span to the backend, unless `propagate` is off", async () => {
    const cache = createCache('memory');
    const observe = cache.observe.bind(cache);
    const observers: CacheObserver[] = [];
    cache.observe = (observer) => observe(observers[observers.push(observer) - 1]);
    traceCache(cache);
    const header = await cache.getOrSet('key', () => observers[0].traceparent?.());
    const { traceId, spanId } = spans()[0].spanContext();
    expect([header, observers[0].traceparent?.()]).toEqual([`00-${traceId}-${spanId}-01`, undefined]);
    traceCache(cache, { propagate: false });
    expect(observers[1]).not.toHaveProperty('traceparent');
  });

  it('records hits and misses, but no keys', async () => {
    const users = traced().cache.namespace('users');
    await users.set('secret', 1);
    await users.get('secret');
    await users.getMany(['secret', 'other']);
    const common = { 'cache.backend': 'memory', 'cache.namespace': 'cache:users' };
    const reads = { ...common, 'cache.hits': 1, 'cache.memory_hits': 1, 'cache.stale_hits': 0 };
    expect(spans().map(({ attributes }) => attributes)).toEqual([
      { ...common, 'cache.operation': 'set' },
      { ...reads, 'cache.operation': 'get', 'cache.hit': true, 'cache.misses': 0 },
      { ...reads, 'cache.operation': 'getMany', 'cache.hit': false, 'cache.misses': 1 },
    ]);
  });

  it('records keys on request, until it is stopped', async () => {
    const { cache, stop } = traced({ includeKeys: true, tracerProvider: provider });
    await cache.get('first');
    stop();
    await cache.get('second');
    expect(spans().map(({ attributes }) => attributes['cache.key'])).toEqual(['first']);
  });

  it.each([
    [new RangeError('failed'), 'RangeError'],
    [Object.create(null), '_OTHER'],
  ])('marks a failure and passes it on unchanged (%#)', async (error, type) => {
    await expect(traced().cache.getOrSet('key', () => Promise.reject(error))).rejects.toBe(error);
    const failure = [SpanStatusCode.ERROR, type];
    expect(spans().map(({ status, attributes }) => [status.code, attributes['error.type']])).toEqual([
      failure,
      failure,
    ]);
  });

  it('can skip operations outside a span', async () => {
    const { cache } = traced({ requireParentSpan: true });
    await cache.set('key', 1);
    await inSpan('request', () => cache.get('key'));
    expect(spans().map(({ name }) => name)).toEqual(['cache.get', 'request']);
  });

  it('rejects an unknown option', () => {
    expect(() => traced({ keys: true })).toThrow(InvalidArgumentError);
  });
});
