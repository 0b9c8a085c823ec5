import { Controller, Delete, Get, HttpCode, Inject, Param, Patch, Put, Req, Res } from '@nestjs/common';
import { CommandRunner } from '../commands/command-runner.js';
import { preconditionFailed } from '../conditional/preconditions.js';
import { BodyReader } from '../http/request-body.js';
import type { RestRequest, RestResponse } from '../http/request-context.js';
import { DocumentQuery } from '../keys/key-queries.js';
import { keyRequestOf } from '../keys/key-request.js';
import { failure, invalidField, noSuchKey } from '../problems/problem.js';
import { API_PREFIX, REST_OPTIONS, type RestOptions } from '../rest-options.js';

/** The legacy path of the root, for which JSON.GET returns the document itself instead of an array of matches. */
const ROOT = '.';

/** A JSON document. The gateway never parses the text, so the order of members and large integers survive. */
@Controller(`${API_PREFIX}/stores/:store/documents/:key`)
export class DocumentsController {
  constructor(
    @Inject(CommandRunner) private readonly commands: CommandRunner,
    @Inject(BodyReader) private readonly bodies: BodyReader,
    @Inject(REST_OPTIONS) private readonly options: RestOptions,
  ) {}

  @Get()
  async get(@Param('store') store: string, @Req() request: RestRequest, @Res() response: RestResponse): Promise<void> {
    const { target, key, query } = keyRequestOf(this.commands, store, request, DocumentQuery);
    const text = await this.commands.run(target, ['JSON.GET', key, readPath(query.path ?? ROOT)]);
    if (!(text instanceof Uint8Array)) throw noSuchKey();
    response.setHeader('Content-Type', 'application/json');
    response.setHeader('Content-Length', text.length);
    response.setHeader('Cache-Control', 'private, no-cache');
    response.end(text);
  }

  @Put()
  @HttpCode(204)
  async put(@Param('store') store: string, @Req() request: RestRequest): Promise<void> {
    await this.write('JSON.SET', store, request, conditionOf(request));
  }

  @Patch()
  @HttpCode(204)
  async merge(@Param('store') store: string, @Req() request: RestRequest): Promise<void> {
    refuseConditions(request, CONDITION_HEADERS);
    await this.write('JSON.MERGE', store, request, []);
  }

  @Delete()
  @HttpCode(204)
  async delete(@Param('store') store: string, @Req() request: RestRequest): Promise<void> {
    refuseConditions(request, CONDITION_HEADERS);
    const { target, key, query } = keyRequestOf(this.commands, store, request, DocumentQuery);
    const removed = await this.commands.run(target, ['JSON.DEL', key, query.path ?? ROOT]);
    if (removed === 0) throw failure('NO_SUCH_KEY', 'the key does not exist, or the path matches nothing');
  }

  private async write(command: string, store: string, request: RestRequest, condition: string[]): Promise<void> {
    const { target, key, query } = keyRequestOf(this.commands, store, request, DocumentQuery);
    const text = await this.bodies.readJsonText(request, this.options.maxValueBytes);
    if ((await this.commands.run(target, [command, key, query.path ?? ROOT, text, ...condition])) !== null) return;
    if (condition.length > 0) throw preconditionFailed('the condition does not hold for the value at the path');
    throw failure('NO_SUCH_KEY', 'the document has no object to which the member could be added');
  }
}

/** JSON.GET would take this member's name for its option NOESCAPE, and return the whole document. */
function readPath(path: string): string {
  return path.toLowerCase() === 'noescape' ? `.${path}` : path;
}

const CONDITION_HEADERS = ['if-match', 'if-none-match', 'if-unmodified-since'] as const;

/** Returns the option of JSON.SET for `If-Match: *` or `If-None-Match: *`. */
function conditionOf(request: RestRequest): string[] {
  const header = CONDITION_HEADERS.slice(0, 2).find((name) => request.headers[name] === '*');
  refuseConditions(
    request,
    CONDITION_HEADERS.filter((name) => name !== header),
  );
  return header === undefined ? [] : [header === 'if-match' ? 'XX' : 'NX'];
}

/** Documents have no entity tags. Ignoring a condition would overwrite what the client wants to protect. */
function refuseConditions({ headers }: RestRequest, names: readonly (typeof CONDITION_HEADERS)[number][]): void {
  for (const name of names) {
    const value = headers[name];
    if (value !== undefined) throw invalidField(name, value, 'for a document, only one * in a PUT');
  }
}
