import { Controller, Delete, Get, Head, Inject, Param, Put, Req, Res, UseGuards } from '@nestjs/common';
import type { Response } from 'express';
import type { RespValue } from '#libs/protocol/resp';
import { BearerGuard } from './bearer-guard.js';
import { type CommandTarget, CommandRunner } from './command-runner.js';
import { type Entry, entryOf, writtenOf } from './entry.js';
import { namesTag, quotedTag, writeCondition, type WriteCondition } from './entity-tags.js';
import { CREATED_HEADER, expiryArguments, expiryOf, TTL_HEADER } from './expiry.js';
import { GetQuery, KeyQuery, PutQuery } from './key-queries.js';
import { keyRequestOf } from './key-request.js';
import { failure, invalidField } from './problem.js';
import { BodyReader } from './request-body.js';
import type { RestRequest } from './request-context.js';
import { API_PREFIX, REST_BOUNDS, REST_OPTIONS, type RestOptions } from './rest-options.js';

const BYTES_TYPE = 'application/octet-stream';
const JSON_TYPE = 'application/json';

/** One entry of a store: its value is the body, and all else stands in headers. */
@Controller(`${API_PREFIX}/stores/:store/keys/:key`)
@UseGuards(BearerGuard)
export class KeysController {
  constructor(
    @Inject(CommandRunner) private readonly commands: CommandRunner,
    @Inject(BodyReader) private readonly bodies: BodyReader,
    @Inject(REST_OPTIONS) private readonly options: RestOptions,
  ) {}

  /** Before `get`, whose route would answer HEAD as well. */
  @Head()
  async head(@Param('store') store: string, @Req() request: RestRequest, @Res() response: Response): Promise<void> {
    await this.get(store, request, response);
  }

  @Get()
  async get(@Param('store') store: string, @Req() request: RestRequest, @Res() response: Response): Promise<void> {
    const { target, key, query } = keyRequestOf(this.commands, store, request, GetQuery);
    if (query.at !== undefined) return sendBytes(response, BYTES_TYPE, await this.valueAt(target, key, query.at));
    const entry = entryOf(await this.commands.run(target, ['HC.GET', key, 'TIMES']));
    if (entry === undefined) throw noSuchKey();
    const { 'if-match': ifMatch, 'if-none-match': ifNoneMatch } = request.headers;
    if (ifMatch !== undefined && !namesTag(ifMatch, entry.etag)) throw preconditionFailed();
    describeEntry(response, entry);
    if (ifNoneMatch !== undefined && namesTag(ifNoneMatch, entry.etag)) {
      response.statusCode = 304;
      response.end();
    } else if (request.accepts([BYTES_TYPE, JSON_TYPE]) === JSON_TYPE) {
      sendBytes(response, JSON_TYPE, jsonOf(key, entry));
    } else {
      sendBytes(response, BYTES_TYPE, entry.value);
    }
  }

  private async valueAt(target: CommandTarget, key: Uint8Array, at: string): Promise<Uint8Array> {
    const value = await this.commands.run(target, ['GETAT', key, at]);
    if (value instanceof Uint8Array) return value;
    throw failure('NO_SUCH_KEY', 'the store had no entry under this key at that time');
  }

  @Put()
  async put(@Param('store') store: string, @Req() request: RestRequest, @Res() response: Response): Promise<void> {
    const { target, key, query } = keyRequestOf(this.commands, store, request, PutQuery);
    const { 'if-match': ifMatch, 'if-none-match': ifNoneMatch, 'x-ttl-ms': ttlHeader } = request.headers;
    const condition = writeCondition(ifMatch, ifNoneMatch);
    const expiry = expiryArguments(expiryOf(query, typeof ttlHeader === 'string' ? ttlHeader : undefined));
    const value = await this.bodies.read(request, this.options.maxValueBytes);
    const words = [...expiry, ...conditionArguments(condition)];
    const written = writtenOf(await this.commands.run(target, ['HC.SET', key, value, ...words]));
    response.statusCode = written.created ? 201 : 204;
    response.setHeader('ETag', quotedTag(written.etag));
    response.end();
  }

  @Delete()
  async delete(@Param('store') store: string, @Req() request: RestRequest, @Res() response: Response): Promise<void> {
    const { target, key } = keyRequestOf(this.commands, store, request, KeyQuery);
    const { 'if-match': ifMatch, 'if-none-match': ifNoneMatch } = request.headers;
    const condition = writeCondition(ifMatch, ifNoneMatch);
    if (condition.kind === 'absent')
      throw invalidField('If-None-Match', ifNoneMatch, 'nothing; use If-Match to delete');
    const words = condition.kind === 'tag' ? ['IFTAG', condition.tag] : [];
    const deleted: RespValue = await this.commands.run(target, ['HC.DEL', key, ...words]);
    if (deleted !== 1) throw condition.kind === 'present' ? preconditionFailed() : noSuchKey();
    response.statusCode = 204;
    response.end();
  }
}

function conditionArguments(condition: WriteCondition): string[] {
  switch (condition.kind) {
    case 'none':
      return [];
    case 'absent':
      return ['IFABSENT'];
    case 'present':
      return ['IFPRESENT'];
    case 'tag':
      return ['IFTAG', condition.tag];
  }
}

/** `no-cache` lets caches keep a value, but not serve it without asking. */
function describeEntry(response: Response, entry: Entry): void {
  response.setHeader('ETag', quotedTag(entry.etag));
  response.setHeader('Cache-Control', 'private, no-cache');
  response.setHeader('Vary', 'Accept, Authorization');
  if (entry.ttlMs !== null) response.setHeader(TTL_HEADER, entry.ttlMs);
  if (entry.createdAtMs !== null) response.setHeader(CREATED_HEADER, entry.createdAtMs);
  if (entry.modifiedAtMs !== null) response.setHeader('Last-Modified', new Date(entry.modifiedAtMs).toUTCString());
}

/** For HEAD, Node leaves the bytes away. */
function sendBytes(response: Response, type: string, bytes: Uint8Array): void {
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
  const fields = {
    key: base64(key),
    value: base64(entry.value),
    encoding: 'base64',
    etag: entry.etag,
    ttl_ms: entry.ttlMs,
    created_at_ms: entry.createdAtMs,
    modified_at_ms: entry.modifiedAtMs,
  };
  return Buffer.from(JSON.stringify(fields));
}

function base64(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('base64');
}

function noSuchKey(): Error {
  return failure('NO_SUCH_KEY', 'the store has no entry under this key');
}

function preconditionFailed(): Error {
  return failure('PRECONDITION_FAILED', 'the entry is not the version that If-Match names');
}
