import { Controller, Get, HttpCode, Inject, Param, Post, Req } from '@nestjs/common';
import { authorize, isAllowed } from '../access/authorize.js';
import { CollectionEditBody, editResult } from './collection-edits.js';
import {
  encoder,
  encodingOf,
  fieldTtlsCommand,
  itemsOf,
  PAGE_READERS,
  REVERSIBLE_TYPES,
  withFieldTtls,
} from './collection-pages.js';
import { elementCondition } from './element-conditions.js';
import { decodedArguments } from '../commands/arguments-body.js';
import { CommandRunner } from '../commands/command-runner.js';
import { runWrite } from '../conditional/scripted-write.js';
import { CollectionEditQuery, CollectionQuery, DEFAULT_PAGE_ELEMENTS } from '../keys/key-queries.js';
import { keyRequestOf } from '../keys/key-request.js';
import { failure, invalidField, noSuchKey } from '../problems/problem.js';
import { BodyReader } from '../http/request-body.js';
import type { RestRequest } from '../http/request-context.js';
import { API_PREFIX, REST_BOUNDS } from '../rest-options.js';
import { validated } from '../http/validation.js';
import type { Static } from '../http/schema.js';
import type { CollectionPageReply, EditReply } from './collection-schemas.js';

/** Reads a hash, list, set, sorted set or stream as JSON, one page at a time, and edits its elements. */
@Controller(`${API_PREFIX}/stores/:store/collections/:key`)
export class CollectionsController {
  constructor(
    @Inject(CommandRunner) private readonly commands: CommandRunner,
    @Inject(BodyReader) private readonly bodies: BodyReader,
  ) {}

  @Get()
  async read(@Param('store') store: string, @Req() request: RestRequest): Promise<Static<typeof CollectionPageReply>> {
    const { target, key, query } = keyRequestOf(this.commands, store, request, CollectionQuery);
    const type = String(await this.commands.run(target, ['TYPE', key]));
    if (type === 'none') throw noSuchKey();
    const reader = PAGE_READERS.get(type);
    if (type === 'string') throw failure('WRONG_TYPE', 'the key holds a string: read it from keys/{key}');
    if (reader === undefined) throw failure('WRONG_TYPE', `a value of the type ${type} has no elements to list`);
    const { cursor } = query;
    if (cursor !== undefined && !reader.cursorPattern.test(cursor)) {
      throw invalidField('cursor', cursor, 'the next_cursor of the previous page');
    }
    const isReversed = query.reverse === 'true';
    if (isReversed && !REVERSIBLE_TYPES.includes(type))
      throw invalidField('reverse', 'true', 'only for a sorted set or a stream');
    const wanted = { key, cursor, isReversed, count: Number(query.count ?? DEFAULT_PAGE_ELEMENTS) };
    const words = reader.command(wanted);
    authorize(request, words, store);
    const reply = await this.commands.run(target, words);
    const encoding = encodingOf(reply, query.element_encoding);
    const page = { type, encoding, ...reader.page(itemsOf(reply), wanted, encoder(encoding)) };
    if (type !== 'hash' || query.field_ttls !== 'true' || page.elements.length === 0) return page;
    const ttlWords = fieldTtlsCommand(key, itemsOf(reply));
    if (!isAllowed(request, ttlWords, store)) return page;
    return { ...page, elements: withFieldTtls(page.elements, itemsOf(await this.commands.run(target, ttlWords))) };
  }

  @Post()
  @HttpCode(200)
  async edit(@Param('store') store: string, @Req() request: RestRequest): Promise<Static<typeof EditReply>> {
    const { target, key, query } = keyRequestOf(this.commands, store, request, CollectionEditQuery);
    const body = validated(CollectionEditBody, await this.bodies.readJson(request, REST_BOUNDS.maxBatchBodyBytes));
    const given = decodedArguments(body);
    const words = [body.command, key, ...given];
    authorize(request, words, store);
    const condition = elementCondition(body, given);
    const write = { target, words, condition, exists: body.exists ?? undefined, ttlMs: query.ttl_ms };
    return { result: editResult(await runWrite(this.commands, request, write)) };
  }
}
