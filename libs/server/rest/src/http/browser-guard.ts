/**
 * Keeps web pages from using a port through their visitor's browser. A page on another origin is recognized by the
 * headers that the browser adds. A page that points its own DNS name at this machine (DNS rebinding) counts as the same
 * origin for the browser, so it is recognized by the Host header.
 */
import { isIP, type Socket } from 'node:net';
import cors from 'cors';
import type { Request, RequestHandler } from 'express';
import type { BrowserPolicy } from './browser-policy.js';
import { CREATED_HEADER, TTL_HEADER } from '../keys/expiry.js';
import { problem, shortened, type Problem } from '../problems/problem.js';
import { sendProblem } from '../problems/problem-filter.js';
import { CORRELATION_HEADER, type RestRequest } from './request-context.js';
import { isUpstashUrl } from '../rest-options.js';

const METHODS = ['GET', 'HEAD', 'PUT', 'POST', 'PATCH', 'DELETE'];
const EXPOSED_HEADERS = [
  'ETag',
  'Location',
  'Allow',
  'Retry-After',
  'WWW-Authenticate',
  TTL_HEADER,
  CREATED_HEADER,
  CORRELATION_HEADER,
];
const PREFLIGHT_CACHE_SECONDS = 600;
/** Load balancers send any Host with their probes. */
const HEALTH_PATHS = ['/healthz', '/health', '/readyz'];
/** Nobody can register a public name under these. */
const PRIVATE_SUFFIX = /\.(?:localhost|local|internal|svc)$/;
const HOST_HEADER = /^(?:\[([^\]]+)\]|([^:]+))(?::\d*)?$/;

/**
 * `requiresLogin` is asked for each request. A rebound page has no credentials, so a login replaces the Host check.
 * `isProtectedFrom` applies protected mode to the client's connection.
 */
export function browserGuard(
  policy: BrowserPolicy,
  requiresLogin: () => boolean,
  isProtectedFrom?: (socket: Socket) => boolean,
): RequestHandler {
  const origins = new Set(policy.allowedOrigins.map(normalizedOrigin));
  const hosts = new Set(policy.knownHosts.map(normalizedHost));
  const addCorsHeaders = cors({
    origin: true,
    credentials: true,
    methods: METHODS,
    exposedHeaders: EXPOSED_HEADERS,
    maxAge: PREFLIGHT_CACHE_SECONDS,
  });
  // With TLS, the browser itself rejects a name that is not in the certificate.
  const checksHost = ({ secure, path, socket }: Request): boolean =>
    !secure && !HEALTH_PATHS.includes(path) && policy.checksHostOn(socket.localAddress ?? '') && !requiresLogin();
  return (request: RestRequest, response, next) => {
    const refuse = (reason: Problem): void =>
      sendProblem(response, {
        ...reason,
        ...(request.rest && { correlation_id: request.rest.correlationId }),
        // Upstash's clients show only this field.
        ...(isUpstashUrl(request.url) && { error: `NOPERM ${reason.detail}` }),
      });
    if (isProtectedFrom?.(request.socket) === true && !HEALTH_PATHS.includes(request.path)) {
      return refuse(problem('PROTECTED_MODE', 'give the user default a password, or turn off security.protected_mode'));
    }
    const { host, origin } = request.headers;
    if (host !== undefined && !isKnownHost(host, hosts) && checksHost(request)) {
      return refuse(problem('HOST_NOT_ALLOWED', `the host ${shortened(host)} is not in http.allowed_hosts`));
    }
    if (origin !== undefined && origins.has(origin)) return addCorsHeaders(request, response, next);
    if (origins.size > 0) response.vary('Origin');
    if (!isCrossOrigin(request)) return next();
    const page = origin === undefined ? 'the page’s origin' : `the origin ${shortened(origin)}`;
    refuse(problem('ORIGIN_NOT_ALLOWED', `${page} may not use this port; for REST, see http.allowed_origins`));
  };
}

function isCrossOrigin({ headers, method, protocol }: Request): boolean {
  const { origin, host, 'sec-fetch-site': site, 'sec-fetch-dest': destination } = headers;
  if (origin === undefined) {
    // Images, scripts and frames are loaded without Origin. Following a link is allowed.
    return (site === 'cross-site' || site === 'same-site') && !(method === 'GET' && destination === 'document');
  }
  if (origin === 'null') return true;
  // Behind a proxy that ends TLS or rewrites Host, only the browser knows the origin. Pages cannot set this header.
  if (site === 'same-origin') return false;
  return host === undefined || origin !== normalizedOrigin(`${protocol}://${host}`);
}

function isKnownHost(header: string, hosts: ReadonlySet<string>): boolean {
  const [, address, name = ''] = HOST_HEADER.exec(header) ?? [];
  const host = normalizedHost(address ?? name);
  // With a final dot, a single label is a top-level domain, which can have a public address.
  const isShortName = /^[\w-]+$/.test(name) || host === 'localhost';
  return isIP(host) !== 0 || isShortName || PRIVATE_SUFFIX.test(host) || hosts.has(host);
}

function normalizedHost(host: string): string {
  return host.toLowerCase().replace(/\.$/, '');
}

/** Returns an origin as browsers send it: in lower case, without a default port or a trailing slash. */
function normalizedOrigin(text: string): string {
  if (!URL.canParse(text)) return text;
  const { protocol, host } = new URL(text);
  return `${protocol}//${host}`;
}
