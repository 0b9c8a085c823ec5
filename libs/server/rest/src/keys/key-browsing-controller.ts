/** Routes for keys of any type: listing them, describing one, and changing its TTL. */
import { Controller, Delete, Get, HttpCode, Inject, Param, Put, Req } from '@nestjs/common';
import { latin1Text } from '#libs/foundation/kernel';
import { authorize, callerOf, isAllowed } from '../access/authorize.js';
import type { Words } from '../access/route-commands.js';
import { textOfBytes } from '../batch/batch-text.js';
import { decodedField } from '../commands/arguments-body.js';
import { CommandRunner } from '../commands/command-runner.js';
import { keyDetails } from './key-details.js';
import { DEFAULT_PAGE_ELEMENTS, KeyQuery, MetadataQuery, ScanQuery } from './key-queries.js';
import { keyRequestOf } from './key-request.js';
import { noSuchKey } from '../problems/problem.js';
import { BodyReader } from '../http/request-body.js';
import { contextOf, type RestRequest } from '../http/request-context.js';
import { API_PREFIX, REST_BOUNDS } from '../rest-options.js';
import { allowing, validated } from '../http/validation.js';
import { between, integer, requestModel } from '../http/schema.js';
import type { KeyPageReply, MetadataReply } from './key-schemas.js';

const MAX_TTL_BODY_BYTES = 1024;

const LENGTH_COMMANDS: ReadonlyMap<string, string> = new Map([
  ['string', 'STRLEN'],
  ['hash', 'HLEN'],
  ['list', 'LLEN'],
  ['set', 'SCARD'],
  ['zset', 'ZCARD'],
  ['stream', 'XLEN'],
]);

export const TtlBody = requestModel('Ttl', 'A time to live.', {
  ttl_ms: allowing(
    `milliseconds, an integer from 1 to ${REST_BOUNDS.maxTtlMs}`,
    between(1, REST_BOUNDS.maxTtlMs, integer('Milliseconds from now.')),
  ),
});

@Controller(`${API_PREFIX}/stores/:store`)
export class KeyBrowsingController {
  constructor(
    @Inject(CommandRunner) private readonly commands: CommandRunner,
    @Inject(BodyReader) private readonly bodies: BodyReader,
  ) {}

  @Get('scan')
  async scan(@Param('store') store: string, @Req() request: RestRequest): Promise<KeyPageReply> {
    this.commands.store(store);
    const { cursor = '0', count, match, type, database, ...query } = validated(ScanQuery, request.query);
    const words: (string | Uint8Array)[] = ['SCAN', cursor, 'COUNT', count ?? String(DEFAULT_PAGE_ELEMENTS)];
    if (match !== undefined)
      words.push('MATCH', decodedField('match', match, { encoding: query.match_encoding ?? null }));
    if (type !== undefined) words.push('TYPE', type);
    const target = { store, database: this.commands.database(store, database), origin: contextOf(request).origin };
    const [next, keys] = (await this.commands.run(target, words)) as [Uint8Array, Uint8Array[]];
    const visible = callerOf(request).visibleKeys();
    const nextCursor = latin1Text(next, 0, next.length);
    return {
      keys: keys
        .filter((key) => visible === undefined || visible.showsKey(store, key, 0, key.length, target.database))
        .map((key) => textOfBytes(key))
        .map(({ value, encoding }) => ({ key: value, key_encoding: encoding })),
      next_cursor: nextCursor === '0' ? null : nextCursor,
    };
  }

  @Get('metadata/:key')
  async metadata(@Param('store') store: string, @Req() request: RestRequest): Promise<MetadataReply> {
    const { target, key, query } = keyRequestOf(this.commands, store, request, MetadataQuery);
    const run = async (words: Words) => {
      authorize(request, words, store);
      return this.commands.run(target, words);
    };
    const type = String(await run(['TYPE', key]));
    if (type === 'none') throw noSuchKey();
    const lengthCommand = LENGTH_COMMANDS.get(type);
    const lengthWords = lengthCommand === undefined ? ['MEMORY', 'USAGE', key] : [lengthCommand, key];
    const ttlMs = Number(await run(['PTTL', key]));
    if (ttlMs === -2) throw noSuchKey();
    const allows = (words: Words): boolean => isAllowed(request, words, store);
    const details = query.details === 'true' && (await keyDetails(key, type, { allows, run }));
    const reply = { type, ttl_ms: ttlMs < 0 ? null : ttlMs, length: Number(await run(lengthWords)), ...details };
    if (type !== 'string' || query.preview === undefined) return reply;
    const start = await run(['GETRANGE', key, '0', String(Number(query.preview) - 1)]);
    return { ...reply, preview: textOfBytes(start as Uint8Array, 'base64').value };
  }

  @Put('ttl/:key')
  @HttpCode(204)
  async expire(@Param('store') store: string, @Req() request: RestRequest): Promise<void> {
    const { target, key } = keyRequestOf(this.commands, store, request, KeyQuery);
    const body = validated(TtlBody, await this.bodies.readJson(request, MAX_TTL_BODY_BYTES));
    if ((await this.commands.run(target, ['PEXPIRE', key, String(body.ttl_ms)])) !== 1) throw noSuchKey();
  }

  /** Also succeeds if the key has no TTL or does not exist, because PERSIST does not distinguish the two. */
  @Delete('ttl/:key')
  @HttpCode(204)
  async persist(@Param('store') store: string, @Req() request: RestRequest): Promise<void> {
    const { target, key } = keyRequestOf(this.commands, store, request, KeyQuery);
    await this.commands.run(target, ['PERSIST', key]);
  }
}
