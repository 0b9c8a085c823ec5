import { Controller, Delete, Get, Head, Inject, Param, Put, Req, Res } from '@nestjs/common';
import { type CommandTarget, CommandRunner } from '../commands/command-runner.js';
import { writeConditionally } from '../conditional/conditional-write.js';
import { quotedTag } from '../conditional/entity-tags.js';
import {
  evaluate,
  NO_VALIDATORS,
  preconditionFailed,
  preconditionsOf,
  type Preconditions,
  type Validators,
} from '../conditional/preconditions.js';
import { type Entry, entryOf, writtenOf } from './entry.js';
import { CREATED_HEADER, expiryArguments, TTL_HEADER } from './expiry.js';
import { GetQuery, KeyQuery, PutQuery } from './key-queries.js';
import { keyRequestOf } from './key-request.js';
import { queryTime } from './query-time.js';
import { failure, noSuchKey } from '../problems/problem.js';
import { BodyReader } from '../http/request-body.js';
import type { RestRequest, RestResponse } from '../http/request-context.js';
import { API_PREFIX, REST_BOUNDS, REST_OPTIONS, type RestOptions } from '../rest-options.js';
import { textOfBytes } from '../batch/batch-text.js';
import type { Static } from '../http/schema.js';
import type { EntryReply } from './key-schemas.js';

const BYTES_TYPE = 'application/octet-stream';
const JSON_TYPE = 'application/json';

/** One entry of a store. Its value is the body, and its metadata is in headers. */
@Controller(`${API_PREFIX}/stores/:store/keys/:key`)
export class KeysController {
  constructor(
    @Inject(CommandRunner) private readonly commands: CommandRunner,
    @Inject(BodyReader) private readonly bodies: BodyReader,
    @Inject(REST_OPTIONS) private readonly options: RestOptions,
  ) {}

  /** Must precede `get`, whose route would handle HEAD as well. */
  @Head()
  async head(@Param('store') store: string, @Req() request: RestRequest, @Res() response: RestResponse): Promise<void> {
    await this.get(store, request, response);
  }

  @Get()
  async get(@Param('store') store: string, @Req() request: RestRequest, @Res() response: RestResponse): Promise<void> {
    const { target, key, query } = keyRequestOf(this.commands, store, request, GetQuery);
    if (query.at !== undefined) {
      const value = await this.valueAt(target, key, query.at);
      if (this.isNotModified(request, NO_VALIDATORS)) return void response.status(304).end();
      return sendBytes(response, BYTES_TYPE, value);
    }
    const entry = await this.read(target, key);
    if (entry === undefined) throw noSuchKey();
    const isNotModified = this.isNotModified(request, entry);
    describeEntry(response, entry);
    if (isNotModified) {
      response.status(304).end();
    } else if (request.accepts([BYTES_TYPE, JSON_TYPE]) === JSON_TYPE) {
      sendBytes(response, JSON_TYPE, jsonOf(key, entry));
    } else {
      sendBytes(response, BYTES_TYPE, entry.value);
    }
  }

  private async valueAt(target: CommandTarget, key: Uint8Array, at: string): Promise<Uint8Array> {
    const value = await this.commands.run(target, ['GETAT', key, queryTime(at)]);
    if (value instanceof Uint8Array) return value;
    throw failure('NO_SUCH_KEY', 'the store had no entry under this key at that time');
  }

  @Put()
  async put(@Param('store') store: string, @Req() request: RestRequest, @Res() response: RestResponse): Promise<void> {
    const { target, key, query } = keyRequestOf(this.commands, store, request, PutQuery);
    const ttlHeader = request.headers['x-ttl-ms'];
    const expiry = expiryArguments(query, typeof ttlHeader === 'string' ? ttlHeader : undefined);
    const value = await this.bodies.read(request, this.options.maxValueBytes);
    const written = await writeConditionally(this.preconditions(request), {
      read: () => this.readPrimary(target, key),
      write: async (guard) => writtenOf(await this.commands.run(target, ['HC.SET', key, value, ...expiry, ...guard])),
    });
    response.statusCode = written.created ? 201 : 204;
    response.setHeader('ETag', quotedTag(written.etag));
    response.end();
  }

  @Delete()
  async delete(
    @Param('store') store: string,
    @Req() request: RestRequest,
    @Res() response: RestResponse,
  ): Promise<void> {
    const { target, key } = keyRequestOf(this.commands, store, request, KeyQuery);
    await writeConditionally(this.preconditions(request), {
      read: () => this.readPrimary(target, key),
      write: async (guard) => {
        // HC.DEL has only IFTAG. A delete on the condition that the key is absent deletes nothing either way.
        if (guard[0] === 'IFABSENT') {
          throw (await this.readPrimary(target, key)) ? preconditionFailed('the entry exists') : noSuchKey();
        }
        const deleted = await this.commands.run(target, ['HC.DEL', key, ...(guard[0] === 'IFTAG' ? guard : [])]);
        if (deleted !== 1)
          throw guard[0] === 'IFPRESENT' ? preconditionFailed('the entry does not exist') : noSuchKey();
      },
    });
    response.statusCode = 204;
    response.end();
  }

  private async read(target: CommandTarget, key: Uint8Array): Promise<Entry | undefined> {
    return entryOf(await this.commands.run(target, ['HC.GET', key, 'TIMES']));
  }

  /** An explicit level of `one` would allow a stale replica to reply. */
  private readPrimary(target: CommandTarget, key: Uint8Array): Promise<Entry | undefined> {
    return this.read(target.consistency === 'one' ? { ...target, consistency: undefined } : target, key);
  }

  private preconditions(request: RestRequest): Preconditions | undefined {
    return preconditionsOf(request, this.options.clock.wallMs());
  }

  /** Throws a 412 if a precondition fails. */
  private isNotModified(request: RestRequest, current: Validators): boolean {
    const conditions = this.preconditions(request);
    return conditions !== undefined && evaluate(conditions, current) === 'not-modified';
  }
}

/** `no-cache` lets caches keep a value, but not serve it without asking. */
function describeEntry(response: RestResponse, entry: Entry): void {
  response.setHeader('ETag', quotedTag(entry.etag));
  response.setHeader('Cache-Control', 'private, no-cache');
  response.vary('Accept, Authorization');
  if (entry.ttlMs !== null) response.setHeader(TTL_HEADER, entry.ttlMs);
  if (entry.createdAtMs !== null) response.setHeader(CREATED_HEADER, entry.createdAtMs);
  if (entry.modifiedAtMs !== null) response.setHeader('Last-Modified', new Date(entry.modifiedAtMs).toUTCString());
}

/** For HEAD, Node omits the body. */
function sendBytes(response: RestResponse, type: string, bytes: Uint8Array): void {
  response.setHeader('Content-Type', type);
  response.setHeader('Content-Length', bytes.length);
  response.end(bytes);
}

function jsonOf(key: Uint8Array, entry: Entry): Uint8Array {
  if (entry.value.length > REST_BOUNDS.maxJsonValueBytes) {
    throw failure(
      'NOT_ACCEPTABLE',
      `a value longer than ${REST_BOUNDS.maxJsonValueBytes} bytes is not shown as JSON; ask for ${BYTES_TYPE}`,
    );
  }
  const fields: Static<typeof EntryReply> = {
    key: textOfBytes(key, 'base64').value,
    value: textOfBytes(entry.value, 'base64').value,
    encoding: 'base64',
    etag: entry.etag,
    ttl_ms: entry.ttlMs,
    created_at_ms: entry.createdAtMs,
    modified_at_ms: entry.modifiedAtMs,
  };
  return Buffer.from(JSON.stringify(fields));
}
