/**
 * The middleware that runs before Nest's router: security headers, the request context, the rules for browsers,
 * Upstash's protocol, the API documentation and the web console. Nest must not parse bodies, because a value is stored
 * exactly as received, regardless of its content type.
 */
import type { NestApplicationOptions } from '@nestjs/common';
import type { NestExpressApplication } from '@nestjs/platform-express';
import helmet from 'helmet';
import { answerBadRequests } from './http/bad-requests.js';
import { browserGuard } from './http/browser-guard.js';
import { consoleFiles } from './console-files.js';
import { documentation } from './openapi/documentation.js';
import { inPipelineOrder } from './http/pipeline-order.js';
import { requestContext } from './http/request-context.js';
import { requiresLogin, REST_OPTIONS, type RestOptions } from './rest-options.js';
import { UpstashApi } from './upstash/upstash-api.js';

/** The options for creating an application that imports RestModule. */
export const REST_APPLICATION_OPTIONS = { bodyParser: false } as const satisfies NestApplicationOptions;

/** Installs the middleware. Call this once, before the application listens. */
export function setUpRest(app: NestExpressApplication): void {
  const options = app.get<RestOptions>(REST_OPTIONS, { strict: false });
  app.disable('x-powered-by');
  app.set('etag', false);
  app.use(inPipelineOrder);
  app.use(helmet(SECURITY_HEADERS));
  app.use(requestContext(options));
  app.use(browserGuard(options.browsers, () => requiresLogin(options), options.isProtectedFrom));
  app.use(app.get(UpstashApi, { strict: false }).middleware);
  app.use(documentation(app, options.softwareVersion));
  if (options.consoleFolder !== undefined) app.use(consoleFiles(options.consoleFolder));
  answerBadRequests(app.getHttpServer());
}

/**
 * HSTS is off because it applies to every port of a host name, including the plain admin port. Requests are not
 * upgraded to HTTPS, because TLS is optional.
 */
const SECURITY_HEADERS = {
  strictTransportSecurity: false,
  contentSecurityPolicy: {
    useDefaults: false,
    directives: {
      defaultSrc: ["'self'"],
      imgSrc: ["'self'", 'data:'],
      styleSrc: ["'self'", "'unsafe-inline'"],
      objectSrc: ["'none'"],
      baseUri: ["'none'"],
      frameAncestors: ["'none'"],
    },
  },
} as const satisfies Parameters<typeof helmet>[0];
