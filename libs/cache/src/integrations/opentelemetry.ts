/** OpenTelemetry spans for the operations of a cache. */
import {
  type Attributes,
  isSpanContextValid,
  type Span,
  SpanStatusCode,
  trace,
  type TracerProvider,
} from '@opentelemetry/api';
import type { Cache } from '../cache.js';
import type { Operation } from '../observer.js';
import { checkOptions } from '../rules.js';
import { BOOLEAN, checkCache, objectWith } from './checks.js';

const TRACER_NAME = '@hypercache/cache';
const RULES = {
  tracerProvider: objectWith('getTracer', 'an OpenTelemetry tracer provider'),
  includeKeys: BOOLEAN,
  requireParentSpan: BOOLEAN,
  propagate: BOOLEAN,
};

export interface TraceOptions {
  /** Default: the global provider, which may be registered later. */
  tracerProvider?: TracerProvider | undefined;
  /** Adds `cache.key` to the spans of single-key operations. Keys often hold personal data. Default: `false`. */
  includeKeys?: boolean | undefined;
  /** Skips the operations that start outside any span. Default: `false`. */
  requireParentSpan?: boolean | undefined;
  /** Sends the active span to a HyperCache server, whose spans then join the trace. Default: `true`. */
  propagate?: boolean | undefined;
}

/**
 * Creates a span named `cache.<operation>` for each call of the cache and of the namespaces that share its connections.
 * A loader runs in the span `cache.load`, a child of the `cache.getOrSet` that started it. Returns a function that stops
 * the tracing.
 *
 * | Attribute | Present on |
 * |---|---|
 * | `cache.operation`, `cache.backend`, `cache.namespace` | Every span |
 * | `cache.hit` (no key was missing), `cache.hits`, `cache.misses`, `cache.memory_hits`, `cache.stale_hits` | Reads |
 * | `cache.key` | Single-key operations, with `includeKeys` |
 * | `error.type` | Operations that reject |
 */
export function traceCache<V>(cache: Cache<V>, options?: TraceOptions): () => void {
  checkCache(cache);
  checkOptions(options, RULES);
  const { tracerProvider = trace, includeKeys = false, requireParentSpan = false, propagate = true } = options ?? {};
  const tracer = tracerProvider.getTracer(TRACER_NAME);
  return cache.observe({
    ...(propagate && { traceparent: activeTraceparent }),
    wrap(operation, run) {
      if (requireParentSpan && trace.getActiveSpan() === undefined) return run();
      const attributes = attributesOf(operation, includeKeys);
      return tracer.startActiveSpan(`cache.${operation.name}`, { attributes }, async (span) => {
        try {
          return await run();
        } catch (error) {
          recordFailure(span, error);
          throw error;
        } finally {
          recordReads(span, operation);
          span.end();
        }
      });
    },
  });
}

function activeTraceparent(): string | undefined {
  const context = trace.getActiveSpan()?.spanContext();
  if (context === undefined || !isSpanContextValid(context)) return undefined;
  return `00-${context.traceId}-${context.spanId}-0${context.traceFlags & 1}`.toLowerCase();
}

function attributesOf({ name, backend, namespace, key }: Operation, includeKeys: boolean): Attributes {
  const attributes = { 'cache.operation': name, 'cache.backend': backend, 'cache.namespace': namespace };
  return includeKeys && typeof key === 'string' ? { ...attributes, 'cache.key': key } : attributes;
}

function recordReads(span: Span, { hits, misses, memoryHits, staleHits }: Operation): void {
  if (hits + misses === 0) return;
  span.setAttributes({
    'cache.hit': misses === 0,
    'cache.hits': hits,
    'cache.misses': misses,
    'cache.memory_hits': memoryHits,
    'cache.stale_hits': staleHits,
  });
}

/** A loader can throw any value. Only an `Error` is described, because converting another value to text can throw. */
function recordFailure(span: Span, error: unknown): void {
  if (error instanceof Error) {
    span.recordException(error);
    span.setAttribute('error.type', error.name).setStatus({ code: SpanStatusCode.ERROR, message: error.message });
  } else {
    span.setAttribute('error.type', '_OTHER').setStatus({ code: SpanStatusCode.ERROR });
  }
}
