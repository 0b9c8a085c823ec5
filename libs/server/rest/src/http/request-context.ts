/**
 * The context of a request: its correlation id, its key as bytes, and its span if it is sampled. The middleware is
 * installed before Nest's router, which would refuse keys that are not UTF-8.
 */
import { randomUUID } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import { unescape } from 'node:querystring';
import type { NextFunction, Request, Response } from 'express';
import { logsOperations, SPANS, type Span, type TraceContext } from '#libs/foundation/ports';
import { parseTraceparent } from '#libs/adapters/telemetry-otel';
import { requestClient } from '../access/request-client.js';
import type { RestCaller, RestClient } from '../rest-gateway.js';
import { API_PREFIX, isUpstashUrl, REST_BOUNDS, type RestOptions } from '../rest-options.js';

/** In decorator metadata, the name `Response` would mean the global class, for which Node loads its whole HTTP client. */
export type RestResponse = Response;

/** The context that a request's commands pass on to the gateway and the storage nodes. */
export interface RequestOrigin {
  /** Set if the request is sampled. */
  readonly trace?: TraceContext;
  readonly isUnsampled?: boolean;
  /** Set only if the id can appear in a log, because carrying it has a cost on every node. */
  readonly correlationId?: string;
  readonly client?: () => RestClient;
  /** Set for the reads of a tool such as the console, which must not displace the application in the diagnostics. */
  readonly isObserver?: true;
}

export interface RequestContext {
  readonly correlationId: string;
  readonly origin: RequestOrigin;
  /** The key in the path, still encoded. Undefined for paths without a key. */
  readonly encodedKey: string | undefined;
}

export interface RestRequest extends Request {
  rest?: RequestContext;
  /** Set by the access guard. */
  caller?: RestCaller;
}

export const CORRELATION_HEADER = 'X-Request-Id';
const CORRELATION_HEADERS = [CORRELATION_HEADER.toLowerCase(), 'x-correlation-id'] as const;
const CORRELATION_ID = new RegExp(`^[\\x21-\\x7e]{1,${REST_BOUNDS.maxCorrelationIdChars}}$`);

/** Health checks and the documentation are not traced. */
const API_PATH = `/${API_PREFIX}/`;

/** The console and other monitors poll these routes, which would use up the samples. */
const POLLED_PATH = new RegExp(`^/${API_PREFIX}/(?:cluster/|(?:cluster|stores)(?:\\?|$))`);

/** Captures the path up to a key, and the key, which is the rest of the path including slashes. */
const KEY_PATH = new RegExp(
  `^(/${API_PREFIX}/stores/[^/?]+/(?:keys|history|collections|documents|groups|metadata|ttl)/)([^?]+)`,
);
/** Replaces the key in the URL that the router sees. */
const KEY_PLACEHOLDER = 'key';

const UNSAMPLED: RequestOrigin = { isUnsampled: true };

export function requestContext(options: RestOptions) {
  return (request: RestRequest, response: Response, next: NextFunction): void => {
    const key = KEY_PATH.exec(request.url);
    if (key !== null) request.url = key[1] + KEY_PLACEHOLDER + request.url.slice(key[0].length);
    const span = sampledSpan(options, request);
    const correlationId = correlationIdOf(request.headers) ?? (span ? traceIdOf(span.context) : randomUUID());
    const client = (): RestClient => requestClient(request.socket, request.caller);
    const isObserver = request.method === 'GET' && request.headers['x-observer'] === 'true';
    const origin = { ...originOf(options, span, correlationId), client, ...(isObserver && { isObserver }) };
    request.rest = { correlationId, origin, encodedKey: key?.[2] };
    response.setHeader(CORRELATION_HEADER, correlationId);
    if (span || options.logsEveryRequest()) finishWithResponse(options, span, request, response, correlationId);
    next();
  };
}

/** The context of a request that came through {@link requestContext}. */
export function contextOf(request: RestRequest): RequestContext {
  if (request.rest === undefined) throw new Error('setUpRest was not called on this application');
  return request.rest;
}

function originOf(options: RestOptions, span: Span | undefined, correlationId: string): RequestOrigin {
  if (span !== undefined) return { trace: span.context, correlationId };
  return options.logsEveryRequest() || logsOperations(options.logger) ? { ...UNSAMPLED, correlationId } : UNSAMPLED;
}

function correlationIdOf(headers: IncomingHttpHeaders): string | undefined {
  for (const name of CORRELATION_HEADERS) {
    const value = headers[name];
    if (typeof value === 'string' && CORRELATION_ID.test(value)) return value;
  }
  return undefined;
}

function sampledSpan({ telemetry, clock }: RestOptions, request: RestRequest): Span | undefined {
  if (!telemetry.enabled || !(request.url.startsWith(API_PATH) || isUpstashUrl(request.url))) return undefined;
  const header = request.headers.traceparent;
  const parent = typeof header === 'string' ? parseTraceparent(header) : undefined;
  if (parent === undefined && request.method === 'GET' && POLLED_PATH.test(request.url)) return undefined;
  if (!telemetry.shouldSample(clock.monotonicMs(), parent)) return undefined;
  // Node.js joins repeated tracestate headers with commas, as the specification asks.
  const context = parent && { ...parent.context, traceState: request.get('tracestate') };
  return telemetry.startSpan(SPANS.restRequest, 'server', context, { 'http.request.method': request.method });
}

/**
 * Ends the span, if there is one, and logs the request once the response has been sent or the connection has closed.
 * A request without a span is logged at DEBUG.
 */
function finishWithResponse(
  { clock, logger }: RestOptions,
  span: Span | undefined,
  request: RestRequest,
  response: Response,
  correlationId: string,
): void {
  if (span === undefined && !logger.isEnabled('DEBUG', 'HTTP_API')) return;
  const startedMs = clock.monotonicMs();
  response.once('close', () => {
    const status = response.statusCode;
    const success = status < 500 && response.writableFinished;
    const route = routeOf(request);
    if (span !== undefined) {
      span.setAttribute('http.route', route);
      span.setAttribute('http.response.status_code', status);
      span.setAttribute('hypercache.correlation_id', correlationId);
      span.end(success ? undefined : response.writableFinished ? `HTTP ${status}` : 'the client went away');
      if (!logger.isEnabled('INFO', 'HTTP_API')) return;
    }
    logger.log(span === undefined ? 'DEBUG' : 'INFO', 'HTTP_API', 'request', {
      correlationId,
      ...(span && { traceId: traceIdOf(span.context), spanId: hex(span.context.spanId) }),
      operation: `${request.method} ${route}`,
      key: keyOf(request),
      durationMs: clock.monotonicMs() - startedMs,
      success,
      details: { status },
    });
  });
}

/** Decodes the key for a log line. Invalid escapes do not throw. */
function keyOf(request: RestRequest): string | undefined {
  const { encodedKey } = contextOf(request);
  return encodedKey === undefined ? undefined : unescape(encodedKey);
}

/** Returns the matched route pattern, so that each key does not create its own name. */
export function routeOf(request: RestRequest): string {
  const route = request.route as { path?: unknown } | undefined;
  return typeof route?.path === 'string' ? route.path : 'none';
}

function traceIdOf(context: TraceContext): string {
  return hex(context.traceId);
}

function hex(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('hex');
}
