import { createHash } from 'node:crypto';
import { Controller, Delete, Get, HttpCode, Inject, Param, Patch, Put, Req, Res } from '@nestjs/common';
import { CommandRunner } from '../commands/command-runner.js';
import { quotedTag } from '../conditional/entity-tags.js';
import { preconditionFailed } from '../conditional/preconditions.js';
import { runWrite } from '../conditional/scripted-write.js';
import { BodyReader } from '../http/request-body.js';
import type { RestRequest, RestResponse } from '../http/request-context.js';
import { DocumentPutQuery, DocumentQuery } from '../keys/key-queries.js';
import { keyRequestOf } from '../keys/key-request.js';
import { failure, invalidField, noSuchKey } from '../problems/problem.js';
import { API_PREFIX, REST_OPTIONS, type RestOptions } from '../rest-options.js';

/** The legacy path of the root, for which JSON.GET returns the document itself instead of an array of matches. */
const ROOT = '.';
/** An entity tag is the SHA-1 of the text at a path, which a script can compute too. */
const TAG = /^"([\da-f]{40})"$/;
const HAS_TAG = `local text = redis.pcall('JSON.GET', key, part)
holds = type(text) == 'string' and redis.sha1hex(text) == expected`;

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
    response.setHeader('ETag', quotedTag(createHash('sha1').update(text).digest('hex')));
    response.setHeader('Cache-Control', 'private, no-cache');
    response.end(text);
  }

  @Put()
  @HttpCode(204)
  async put(@Param('store') store: string, @Req() request: RestRequest): Promise<void> {
    const tag = TAG.exec(request.headers['if-match'] ?? '')?.[1];
    if (tag !== undefined) refuseConditions(request, CONDITION_HEADERS.slice(1));
    const option = tag === undefined ? conditionOf(request) : [];
    const { target, key, query } = keyRequestOf(this.commands, store, request, DocumentPutQuery);
    const { path = ROOT, ttl_ms: ttlMs } = query;
    const text = await this.bodies.readJsonText(request, this.options.maxValueBytes);
    const words = ['JSON.SET', key, path, text, ...option];
    const condition =
      tag === undefined ? undefined : { lua: HAS_TAG, reader: 'JSON.GET', part: readPath(path), expected: tag };
    if ((await runWrite(this.commands, request, { target, words, condition, ttlMs })) !== null) return;
    throw option.length > 0 ? preconditionFailed('the condition does not hold for the value at the path') : noParent();
  }

  @Patch()
  @HttpCode(204)
  async merge(@Param('store') store: string, @Req() request: RestRequest): Promise<void> {
    refuseConditions(request, CONDITION_HEADERS);
    const { target, key, query } = keyRequestOf(this.commands, store, request, DocumentQuery);
    const text = await this.bodies.readJsonText(request, this.options.maxValueBytes);
    if ((await this.commands.run(target, ['JSON.MERGE', key, query.path ?? ROOT, text])) === null) throw noParent();
  }

  @Delete()
  @HttpCode(204)
  async delete(@Param('store') store: string, @Req() request: RestRequest): Promise<void> {
    refuseConditions(request, CONDITION_HEADERS);
    const { target, key, query } = keyRequestOf(this.commands, store, request, DocumentQuery);
    const removed = await this.commands.run(target, ['JSON.DEL', key, query.path ?? ROOT]);
    if (removed === 0) throw failure('NO_SUCH_KEY', 'the key does not exist, or the path matches nothing');
  }
}

function noParent(): Error {
  return failure('NO_SUCH_KEY', 'the document has no object to which the member could be added');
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

/** Ignoring a condition would overwrite what the client wants to protect. */
function refuseConditions({ headers }: RestRequest, names: readonly (typeof CONDITION_HEADERS)[number][]): void {
  for (const name of names) {
    const value = headers[name];
    if (value !== undefined)
      throw invalidField(name, value, 'for a document, only in a PUT: one *, or If-Match with its ETag');
  }
}
