/** Streams a store's changes as server-sent events, for EventSource in browsers and `curl -N`. */
import { Controller, Get, Inject, Param, Query, Req, Res } from '@nestjs/common';
import { type ChangeId, ChangeReader, idText, parseId } from '#libs/data/change-feed';
import type { TableStore } from '#libs/control/cluster';
import { type FeedOutcome, readableChange } from '#libs/commands';
import { authorize, forbidden } from '../access/authorize.js';
import { feedCommand } from '../access/route-commands.js';
import { CommandRunner } from '../commands/command-runner.js';
import { failure, invalidField } from '../problems/problem.js';
import type { RestRequest, RestResponse } from '../http/request-context.js';
import { API_PREFIX, REST_BOUNDS, REST_OPTIONS, type RestOptions } from '../rest-options.js';

/**
 * The number of changes that are read and sent at a time. The next ones are read once the client has received these.
 */
const PIECE = 1_000;

@Controller(`${API_PREFIX}/stores`)
export class ChangesController {
  constructor(
    @Inject(CommandRunner) private readonly commands: CommandRunner,
    @Inject(REST_OPTIONS) private readonly options: RestOptions,
  ) {}

  /** Ends when the client disconnects, its user loses the right, the gateway stops or changes are no longer kept. */
  @Get(':store/changes')
  async follow(
    @Param('store') name: string,
    @Query('after') given: string | undefined,
    @Req() request: RestRequest,
    @Res() response: RestResponse,
  ): Promise<void> {
    const store = this.commands.store(name);
    if (store.changes === 'off') throw failure('CONFLICT', `the store has no change feed; PATCH it with "changes"`);
    let after = startOf(request.get('last-event-id'), 'Last-Event-ID') ?? startOf(given, 'after');
    // Reads once before the first event, so that the status can report whether there is a feed to follow.
    let outcome = await this.read(store, after, undefined, response);
    if (!outcome.ok) throw refusalOf(outcome);
    authorize(request, feedCommand(name), name);
    response.writeHead(200, {
      'Content-Type': 'text/event-stream',
      'Cache-Control': 'no-store',
      'X-Accel-Buffering': 'no',
    });
    if (request.method === 'HEAD') return void response.end();
    response.write(': following\n\n');
    this.endWhenForbidden(request, response, name);
    while (outcome.ok && !isOver(response)) {
      const [part] = outcome.parts;
      after = part?.upTo ?? after;
      const text = part === undefined || part.count === 0 ? nothingUpTo(after) : eventsOf(part.changes, name);
      if (!response.write(text)) await drained(response);
      outcome = await this.read(store, after, REST_BOUNDS.heartbeatMs, response);
    }
    if (isOver(response)) return;
    if (!outcome.ok && outcome.reason === 'trimmed') {
      response.write(`event: trimmed\ndata: ${JSON.stringify({ first: idText(outcome.first) })}\n\n`);
    }
    response.end();
  }

  private endWhenForbidden(request: RestRequest, response: RestResponse, store: string): void {
    if (isOver(response)) return;
    const stopWatching = this.options.gateway.callers.watch(() => {
      if (forbidden(request, feedCommand(store), store) === undefined) return;
      stopWatching();
      response.end();
    });
    response.once('close', stopWatching);
  }

  private read(
    store: TableStore,
    after: ChangeId | undefined,
    blockMs: number | undefined,
    response: RestResponse,
  ): Promise<FeedOutcome> {
    const asked = { ranges: [{ store, after }], count: PIECE, blockMs, isGone: () => isOver(response) };
    return new Promise((resolve) => this.options.gateway.readFeeds(asked, resolve));
  }
}

function isOver(response: RestResponse): boolean {
  return response.destroyed || response.writableEnded;
}

function startOf(text: string | undefined, field: string): ChangeId | undefined {
  if (text === undefined || text === '') return undefined;
  const id = parseId(text);
  if (id === undefined) throw invalidField(field, text, 'the id of a change, such as 1700000000000-0');
  return id;
}

function refusalOf(outcome: Extract<FeedOutcome, { ok: false }>): Error {
  if (outcome.reason === 'trimmed') {
    return failure(
      'CHANGES_TRIMMED',
      `earlier changes are no longer kept; the first is behind ${idText(outcome.first)}`,
    );
  }
  if (outcome.reason === 'busy') return failure('BUSY', 'too many readers of change feeds');
  return failure('CLUSTER_DOWN', 'a storage node whose changes are needed does not answer');
}

/** An id without data is not an event for the client, but the client resumes after it when it reconnects. */
function nothingUpTo(id: ChangeId | undefined): string {
  return id === undefined ? ': nothing new\n\n' : `: nothing new\nid: ${idText(id)}\n\n`;
}

function eventsOf(changes: Uint8Array, store: string): string {
  const reader = new ChangeReader();
  let text = '';
  reader.open(changes);
  while (reader.advance()) {
    const change = readableChange(reader, store);
    text += `id: ${change.id}\nevent: ${change.cause}\ndata: ${JSON.stringify(change)}\n\n`;
  }
  return text;
}

/** Resolves once the client has received the written data or has disconnected. */
function drained(response: RestResponse): Promise<void> {
  return new Promise((resolve) => {
    const finish = (): void => {
      response.off('drain', finish);
      response.off('close', finish);
      resolve();
    };
    response.on('drain', finish);
    response.on('close', finish);
  });
}
