/**
 * Serves Upstash's protocol for Redis over HTTP. Each request gets a gateway session of its own, so the gateway orders,
 * checks and accounts for its commands as for those of a connection. This is middleware and not a controller, because
 * Nest's router refuses paths that are not UTF-8.
 */
import { Inject, Injectable, type OnModuleDestroy } from '@nestjs/common';
import { DEFAULT_STORE_NAME } from '#libs/control/cluster';
import { authorize, shownProblem } from '../access/authorize.js';
import { ALL_RIGHTS, Credentials } from '../access/credentials.js';
import { CommandRunner } from '../commands/command-runner.js';
import { BodyReader } from '../http/request-body.js';
import { contextOf, type RestRequest, type RestResponse } from '../http/request-context.js';
import { failure, ProblemException } from '../problems/problem.js';
import type { RestCaller } from '../rest-gateway.js';
import { isUpstashUrl, REST_BOUNDS, REST_OPTIONS, type RestOptions } from '../rest-options.js';
import { commandRefusal } from './command-refusal.js';
import { RequestSession } from './request-session.js';
import { errorReply, formatOf, isError, sendError, sendExecReply, sendReplies, sendReply } from './upstash-reply.js';
import {
  commandOfBody,
  commandOfPath,
  commandsOfBody,
  type Entry,
  parseUrl,
  type UpstashUrl,
  type Words,
  wordsOfPath,
} from './upstash-request.js';

const METHODS = ['GET', 'HEAD', 'POST', 'PUT'];
const ERROR_WORDS: Readonly<Record<number, string>> = { 401: 'WRONGPASS', 403: 'NOPERM' };
/** Clients return the token so that a replica can wait for their writes. Primaries serve all reads here, so it is constant. */
const SYNC_TOKEN = '0';
const MULTI = [Buffer.from('MULTI')];
const EXEC = [Buffer.from('EXEC')];

@Injectable()
export class UpstashApi implements OnModuleDestroy {
  private readonly credentials: Credentials;
  private readonly subscribers = new Set<RequestSession>();

  constructor(
    @Inject(CommandRunner) private readonly commands: CommandRunner,
    @Inject(BodyReader) private readonly bodies: BodyReader,
    @Inject(REST_OPTIONS) private readonly options: RestOptions,
  ) {
    this.credentials = new Credentials(options);
  }

  readonly middleware = (request: RestRequest, response: RestResponse, next: () => void): void => {
    if (!isUpstashUrl(request.url)) return next();
    this.serve(request, response).catch((error: unknown) => this.fail(request, response, error));
  };

  /** The server waits for open responses when it stops, and a subscription never ends by itself. */
  onModuleDestroy(): void {
    for (const session of this.subscribers) session.end();
  }

  private async serve(request: RestRequest, response: RestResponse): Promise<void> {
    const url = parseUrl(request.url);
    request.route = { path: url.route };
    response.setHeader('Cache-Control', 'no-store');
    if (!METHODS.includes(request.method))
      throw failure('METHOD_NOT_ALLOWED', `${request.method} is not allowed here`, { Allow: METHODS.join(', ') });
    const caller = (request.caller = this.credentials.bearerOf(request));
    const format = formatOf(request.headers);
    const maxBytes = url.endpoint === 'path' ? this.options.maxValueBytes : REST_BOUNDS.maxBatchBodyBytes;
    const body = await this.bodies.read(request, maxBytes);
    if (response.destroyed) return;
    const session = this.open(request, response, caller, url);
    const checked = (entry: Entry): Entry =>
      typeof entry === 'string' ? entry : (commandRefusal(entry, caller, this.options.gateway) ?? entry);
    switch (url.endpoint) {
      case 'body':
      case 'path': {
        const entry = url.endpoint === 'body' ? commandOfBody(body) : commandOfPath(url, body);
        return sendReply(response, (await session.run([checked(entry)]))[0], format);
      }
      case 'pipeline':
        return sendReplies(response, await session.run(commandsOfBody(body).map(checked)), format);
      case 'multi-exec':
        return sendExecReply(response, await transact(session, commandsOfBody(body).map(checked)), format);
      case 'subscribe':
      case 'psubscribe':
        return this.subscribe(session, wordsOfPath(url), caller, response);
    }
  }

  /** Throws unless a connection of the same user could select the store. */
  private open(request: RestRequest, response: RestResponse, caller: RestCaller, url: UpstashUrl): RequestSession {
    // The users may have changed while the body arrived.
    if (!caller.isAdmitted()) throw failure('UNAUTHORIZED', 'the token is no longer accepted');
    const first = caller.ownStore() ?? DEFAULT_STORE_NAME;
    const { store = first } = url;
    if (store !== first) authorize(request, ['SELECT', store], first);
    this.commands.store(store);
    response.setHeader('upstash-sync-token', SYNC_TOKEN);
    const user = caller === ALL_RIGHTS ? undefined : (caller.user ?? 'default');
    return new RequestSession(
      this.options.gateway,
      { store, database: 0, user, ...contextOf(request).origin },
      response,
    );
  }

  /** The gateway ends the subscription if the user loses the channel. */
  private subscribe(session: RequestSession, command: Words, caller: RestCaller, response: RestResponse): void {
    const stopWatching = this.options.gateway.callers.watch(() => {
      if (!caller.isAdmitted()) session.end();
    });
    this.subscribers.add(session);
    response.once('close', () => {
      stopWatching();
      this.subscribers.delete(session);
    });
    session.stream(command);
  }

  private fail(request: RestRequest, response: RestResponse, error: unknown): void {
    const isExpected = error instanceof ProblemException;
    if (!isExpected) {
      const fields = {
        correlationId: contextOf(request).correlationId,
        operation: request.method,
        success: false,
        error,
      };
      this.options.logger.log('ERROR', 'HTTP_API', 'a request failed', fields);
    }
    if (response.headersSent) return void response.destroy();
    const { problem, headers } = isExpected
      ? error
      : failure('INTERNAL', 'see the gateway’s log for this X-Request-Id');
    const word = problem.code === 'LOADING' ? 'LOADING' : (ERROR_WORDS[problem.status] ?? 'ERR');
    sendError(response.set(headers), problem.status, `${word} ${shownProblem(request, problem).detail}`);
  }
}

/** Returns the reply to EXEC, or the error that has discarded the transaction. */
async function transact(session: RequestSession, entries: readonly Entry[]): Promise<Uint8Array> {
  const refusal = entries.find((entry) => typeof entry === 'string');
  if (refusal !== undefined) return errorReply(refusal);
  // If MULTI were refused in a pipeline, the commands after it would run one by one.
  const [begun] = await session.run([MULTI]);
  if (isError(begun)) return begun;
  const replies = await session.run([...entries, EXEC]);
  return replies.find(isError) ?? replies[entries.length];
}
