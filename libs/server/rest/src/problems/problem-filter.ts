/**
 * Converts every failure of the API to a problem document. The filter is global, so that it also handles unknown
 * routes. Errors of other modules on their own paths, such as the 503 of a health check, are left to Nest.
 */
import { type ArgumentsHost, Catch, HttpException, Inject, Injectable } from '@nestjs/common';
import { BaseExceptionFilter, HttpAdapterHost } from '@nestjs/core';
import type { Response } from 'express';
import { shownProblem } from '../access/authorize.js';
import { NotModified } from '../conditional/precondition-interceptor.js';
import { failure, type Problem, problem, PROBLEM_CONTENT_TYPE, ProblemException, problemOfStatus } from './problem.js';
import { contextOf, type RestRequest } from '../http/request-context.js';
import { API_PREFIX, isUpstashUrl, REST_OPTIONS, type RestOptions } from '../rest-options.js';
import { methodsAt } from '../http/routes.js';

/** Upstash's clients show only the field `error`. */
const UPSTASH_HINT = 'ERR Redis over HTTP is served under /upstash: use the URL http(s)://<host>:<port>/upstash';

@Catch()
@Injectable()
export class ProblemFilter extends BaseExceptionFilter {
  constructor(
    @Inject(HttpAdapterHost) adapterHost: HttpAdapterHost,
    @Inject(REST_OPTIONS) private readonly options: RestOptions,
  ) {
    super(adapterHost.httpAdapter);
  }

  override catch(error: unknown, host: ArgumentsHost): void {
    const request = host.switchToHttp().getRequest<RestRequest>();
    const response = host.switchToHttp().getResponse<Response>();
    if (error instanceof NotModified) return void response.status(304).end();
    if (isLeftToNest(error, request)) return super.catch(error, host);
    const failed = this.problemOf(error, request);
    if (response.headersSent) {
      response.destroy();
      return;
    }
    for (const [name, value] of Object.entries(failed.headers)) response.setHeader(name, value);
    const hint = isFromUpstashClient(request) && { error: UPSTASH_HINT };
    sendProblem(response, {
      ...shownProblem(request, failed.problem),
      correlation_id: contextOf(request).correlationId,
      ...hint,
    });
  }

  private problemOf(error: unknown, request: RestRequest): ProblemException {
    if (error instanceof ProblemException) return error;
    if (isNotFound(error)) return this.routeProblem(request);
    if (error instanceof HttpException && error.getStatus() < 500) {
      return new ProblemException(problemOfStatus(error.getStatus(), error.message));
    }
    const { correlationId } = contextOf(request);
    this.options.logger.log('ERROR', 'HTTP_API', 'a request failed', {
      correlationId,
      operation: request.method,
      success: false,
      error,
    });
    return new ProblemException(problem('INTERNAL', 'see the gateway’s log for this correlation id'));
  }

  private routeProblem(request: RestRequest): ProblemException {
    const methods = methodsAt(request.path);
    if (methods === undefined) {
      return failure('UNKNOWN_ROUTE', `no route for ${request.method} on this path; /docs lists all`);
    }
    const allowed = methods.join(', ');
    return failure('METHOD_NOT_ALLOWED', `${request.method} is not allowed here; allowed: ${allowed}`, {
      Allow: allowed,
    });
  }
}

export function sendProblem(response: Response, body: Problem): void {
  const bytes = Buffer.from(JSON.stringify(body));
  response.statusCode = body.status;
  response.setHeader('Content-Type', PROBLEM_CONTENT_TYPE);
  response.setHeader('Cache-Control', 'no-store');
  response.setHeader('Content-Length', bytes.length);
  response.removeHeader('ETag');
  response.end(bytes);
}

/** Recognizes such a client at a wrong URL, by its headers or by the paths that it posts to. */
function isFromUpstashClient({ url, method, path, headers }: RestRequest): boolean {
  if (isUpstashUrl(url)) return false;
  const isUpstashPath = method === 'POST' && ['/', '/pipeline', '/multi-exec'].includes(path);
  return isUpstashPath || Object.keys(headers).some((name) => name.startsWith('upstash-'));
}

function isNotFound(error: unknown): boolean {
  return error instanceof HttpException && error.getStatus() === 404;
}

function isLeftToNest(error: unknown, request: RestRequest): boolean {
  if (error instanceof ProblemException || request.url.startsWith(`/${API_PREFIX}/`)) return false;
  return error instanceof HttpException && !(isNotFound(error) && error.message.startsWith('Cannot '));
}
