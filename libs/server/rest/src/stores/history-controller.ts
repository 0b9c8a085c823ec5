import { Controller, Get, HttpCode, Inject, Param, Post, Req } from '@nestjs/common';
import { assert, DATABASE_COUNT, utf8Text } from '#libs/foundation/kernel';
import type { RespValue } from '#libs/protocol/resp';
import { IsBoolean, IsIn, IsOptional, IsString } from '#libs/server/validation';
import { authorize } from '../access/authorize.js';
import { CommandRunner } from '../commands/command-runner.js';
import { databaseOf } from '../commands/database.js';
import { DatabaseQuery, HistoryQuery } from '../keys/key-queries.js';
import { keyRequestOf } from '../keys/key-request.js';
import { BodyReader } from '../http/request-body.js';
import { contextOf, type RestRequest } from '../http/request-context.js';
import { API_PREFIX, REST_BOUNDS } from '../rest-options.js';
import { validated } from '../http/validation.js';

/** Body of a restore. */
export class RestoreBody {
  @IsString({ message: 'Unix milliseconds as a text, ISO 8601, or a time before now such as -10m' })
  to!: string;

  @IsString({ message: 'a pattern such as user:*, or * for all keys' })
  match!: string;

  @IsOptional()
  @IsIn(Array.from({ length: DATABASE_COUNT }, (_, database) => database), {
    message: `an integer from 0 to ${DATABASE_COUNT - 1}`,
  })
  into?: number | null;

  @IsOptional()
  @IsBoolean({ message: 'true or false' })
  dry_run?: boolean | null;
}

/** One of a key's versions: the fields of HISTORY, with the value in base64. */
export type VersionReply = Readonly<Record<string, string | number | null | readonly string[]>>;

/** Reads the history of entries, and restores earlier versions. */
@Controller(`${API_PREFIX}/stores/:store`)
export class HistoryController {
  constructor(
    @Inject(CommandRunner) private readonly commands: CommandRunner,
    @Inject(BodyReader) private readonly bodies: BodyReader,
  ) {}

  @Get('history/:key')
  async versions(
    @Param('store') store: string,
    @Req() request: RestRequest,
  ): Promise<{ readonly versions: readonly VersionReply[] }> {
    const { target, key, query } = keyRequestOf(this.commands, store, request, HistoryQuery);
    const reply = await this.commands.run(target, ['HISTORY', key, 'COUNT', query.count ?? '10']);
    assert(Array.isArray(reply), 'HISTORY answers a list');
    return { versions: (reply as readonly RespValue[]).map(fieldsOf) };
  }

  /** Replies only when the restore is complete, however long that takes. */
  @Post('restore')
  @HttpCode(200)
  async restore(@Param('store') store: string, @Req() request: RestRequest): Promise<VersionReply> {
    this.commands.store(store);
    const database = databaseOf(store, validated(DatabaseQuery, request.query).database);
    const json = await this.bodies.readJson(request, REST_BOUNDS.maxStoreBodyBytes);
    const { to, match, into, dry_run: isDryRun } = validated(RestoreBody, json);
    const words = ['RESTORE-TO', to, 'MATCH', match, ...(isDryRun === true ? ['DRYRUN'] : [])];
    if (typeof into === 'number') words.push('INTO', String(databaseOf(store, String(into))));
    authorize(request, words, store);
    return fieldsOf(await this.commands.run({ store, database, origin: contextOf(request).origin }, words));
  }
}

/** Converts a RESP3 map. */
function fieldsOf(reply: RespValue): VersionReply {
  assert(Array.isArray(reply), 'a version is a map');
  return Object.fromEntries(
    (reply as readonly (readonly [Uint8Array, RespValue])[]).map(([bytes, value]) => {
      const name = utf8Text(bytes);
      if (Array.isArray(value)) return [name, (value as readonly Uint8Array[]).map((key) => utf8Text(key))];
      if (!(value instanceof Uint8Array)) return [name, value as number | null];
      return [name, name === 'value' ? Buffer.from(value).toString('base64') : utf8Text(value)];
    }),
  );
}
