/**
 * Routes for groups of keys: their memory by prefix, and deleting those that match a pattern. The gateway applies the
 * user's key patterns, because only it sees the keys.
 */
import { Controller, Get, HttpCode, Inject, Param, Post, Req } from '@nestjs/common';
import { utf8Bytes, utf8Text } from '#libs/foundation/kernel';
import type { RespValue } from '#libs/protocol/resp';
import { authorize, callerOf } from '../access/authorize.js';
import { ALL_RIGHTS } from '../access/credentials.js';
import type { Words } from '../access/route-commands.js';
import { bytesOf, textOfBytes } from '../batch/batch-text.js';
import { CommandRunner } from '../commands/command-runner.js';
import { decodeBase64Url } from '../http/percent-decoding.js';
import { BodyReader } from '../http/request-body.js';
import { contextOf, type RestRequest } from '../http/request-context.js';
import { allowing, validated } from '../http/validation.js';
import { invalidField } from '../problems/problem.js';
import { API_PREFIX, REST_BOUNDS } from '../rest-options.js';
import { MemoryQuery, PATTERN } from './key-queries.js';
import { DatabaseQuery } from '../http/query-fields.js';
import { encoding, flag, optional, requestModel, type Static, text } from '../http/schema.js';
import type { UnlinkedReply } from './key-schemas.js';

export const UnlinkBody = requestModel('Unlink', 'The keys to delete.', {
  match: allowing(`${PATTERN}, or * for all keys`, text('A glob pattern.')),
  encoding: optional(encoding('How the pattern is written.')),
  dry_run: optional(flag('Only counts the keys.')),
});

@Controller(`${API_PREFIX}/stores/:store`)
export class PrefixesController {
  constructor(
    @Inject(CommandRunner) private readonly commands: CommandRunner,
    @Inject(BodyReader) private readonly bodies: BodyReader,
  ) {}

  @Get('memory')
  async memory(@Param('store') store: string, @Req() request: RestRequest): Promise<object> {
    this.commands.store(store);
    const { prefix = '', encoding, separator, database, count } = validated(MemoryQuery, request.query);
    const bytes = encoding === 'base64url' && prefix !== '' ? decodeBase64Url(prefix) : utf8Bytes(prefix);
    if (bytes === undefined) throw invalidField('prefix', prefix, 'valid base64url');
    const options = Object.entries({ SEPARATOR: separator, DB: database, COUNT: count });
    const given = options.flatMap(([name, value]) => (value === undefined ? [] : [name, value]));
    return jsonOf(await this.run(request, store, database, ['MEMORY', 'PREFIXES', 'PREFIX', bytes, ...given]));
  }

  /** Replies only when all keys are deleted, however long that takes. */
  @Post('unlink')
  @HttpCode(200)
  async unlink(@Param('store') store: string, @Req() request: RestRequest): Promise<Static<typeof UnlinkedReply>> {
    this.commands.store(store);
    const { database } = validated(DatabaseQuery, request.query);
    const body = validated(UnlinkBody, await this.bodies.readJson(request, REST_BOUNDS.maxStoreBodyBytes));
    const encoding = body.encoding ?? 'utf8';
    const pattern = bytesOf(body.match, encoding);
    if (pattern === undefined) throw invalidField('match', body.match, `valid ${encoding}`);
    const words = ['UNLINK-MATCH', pattern, ...(body.dry_run === true ? ['DRYRUN'] : [])];
    return { keys: Number(await this.run(request, store, database, words)) };
  }

  private run(request: RestRequest, store: string, database: string | undefined, words: Words): Promise<RespValue> {
    authorize(request, words, store);
    const caller = callerOf(request);
    // A token has no user and no rules. Any other caller without a user has the rules of `default`.
    const user = caller === ALL_RIGHTS ? undefined : (caller.user ?? 'default');
    const { origin } = contextOf(request);
    return this.commands.run({ store, database: this.commands.database(store, database), origin, user }, words);
  }
}

/** Converts a map in the reply of MEMORY PREFIXES. A key or prefix gets a second field with its encoding. */
function jsonOf(map: RespValue): object {
  const fields = (map as readonly (readonly [Uint8Array, RespValue])[]).flatMap(
    ([bytes, value]): [string, unknown][] => {
      const name = utf8Text(bytes);
      if (Array.isArray(value)) return [[name, name === 'types' ? jsonOf(value) : value.map(jsonOf)]];
      if (!(value instanceof Uint8Array)) return [[name, value]];
      const { value: text, encoding } = textOfBytes(value);
      return name === 'type'
        ? [[name, text]]
        : [
            [name, text],
            [`${name}_encoding`, encoding],
          ];
    },
  );
  return Object.fromEntries(fields);
}
