import { Controller, Get, HttpCode, Inject, Param, Post, Req } from '@nestjs/common';
import { assert, latin1Text, utf8Text } from '#libs/foundation/kernel';
import type { RespValue } from '#libs/protocol/resp';
import { authorize, callerOf } from '../access/authorize.js';
import { textOfBytes } from '../batch/batch-text.js';
import { CommandRunner, type CommandTarget } from '../commands/command-runner.js';
import { keyRequestOf } from '../keys/key-request.js';
import { queryTime } from '../keys/query-time.js';
import { BodyReader } from '../http/request-body.js';
import { contextOf, type RestRequest } from '../http/request-context.js';
import { API_PREFIX, REST_BOUNDS } from '../rest-options.js';
import { validated } from '../http/validation.js';
import { DatabaseQuery } from '../http/query-fields.js';
import { ForgetBody, HistoryQuery, HistoryScanQuery, RestoreBody, UndoBody } from './history-requests.js';

/** One of a key's versions: the fields of HISTORY, with the value in base64. */
export interface VersionReply {
  readonly [field: string]: string | number | null | readonly (string | number | VersionReply)[];
}

interface ChangePageReply {
  /** Null on the last page. */
  readonly cursor: string | null;
  readonly changes: readonly VersionReply[];
}

/** Reads the history of entries, restores or erases earlier versions, and undoes changes. */
@Controller(`${API_PREFIX}/stores/:store`)
export class HistoryController {
  constructor(
    @Inject(CommandRunner) private readonly commands: CommandRunner,
    @Inject(BodyReader) private readonly bodies: BodyReader,
  ) {}

  @Get('history')
  async changes(@Param('store') store: string, @Req() request: RestRequest): Promise<ChangePageReply> {
    this.commands.store(store);
    const query = validated(HistoryScanQuery, request.query);
    const { cursor = '0', match, user, addr, name, count } = query;
    const [from, until] = [query.from, query.until].map((time) => time && queryTime(time));
    const words = ['HISTORY-SCAN', cursor, ...optionWords({ match, from, until, user, addr, name, count })];
    authorize(request, words, store);
    const target = {
      store,
      database: this.commands.database(store, query.database),
      origin: contextOf(request).origin,
      visibleKeys: callerOf(request).visibleKeys(),
    };
    const [next, changes] = (await this.commands.run(target, words)) as [Uint8Array, RespValue[]];
    const nextCursor = latin1Text(next, 0, next.length);
    return { cursor: nextCursor === '0' ? null : nextCursor, changes: changes.map(fieldsOf) };
  }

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
    const database = this.commands.database(store, validated(DatabaseQuery, request.query).database);
    const json = await this.bodies.readJson(request, REST_BOUNDS.maxStoreBodyBytes);
    const { to, match, into, dry_run: isDryRun } = validated(RestoreBody, json);
    const words = ['RESTORE-TO', to, 'MATCH', match, ...(isDryRun === true ? ['DRYRUN'] : [])];
    if (typeof into === 'number') words.push('INTO', String(this.commands.database(store, String(into))));
    authorize(request, words, store);
    return fieldsOf(await this.commands.run(targetWithRights(request, store, database), words));
  }

  /** Replies only when the undo is complete, however long that takes. */
  @Post('undo')
  @HttpCode(200)
  async undo(@Param('store') store: string, @Req() request: RestRequest): Promise<VersionReply> {
    this.commands.store(store);
    const database = this.commands.database(store, validated(DatabaseQuery, request.query).database);
    const json = await this.bodies.readJson(request, REST_BOUNDS.maxStoreBodyBytes);
    const { from, until, user, addr, name, match, whole, force, dry_run: isDryRun } = validated(UndoBody, json);
    const words = ['UNDO', ...optionWords({ from, until, user, addr, name, match })];
    if (whole === false) words.push('KEY-BY-KEY');
    if (force === true) words.push('FORCE');
    if (isDryRun === true) words.push('DRYRUN');
    authorize(request, words, store);
    return fieldsOf(await this.commands.run(targetWithRights(request, store, database), words));
  }

  @Post('forget')
  @HttpCode(200)
  async forget(@Param('store') store: string, @Req() request: RestRequest): Promise<VersionReply> {
    this.commands.store(store);
    const database = this.commands.database(store, validated(DatabaseQuery, request.query).database);
    const json = await this.bodies.readJson(request, REST_BOUNDS.maxStoreBodyBytes);
    const { match, dry_run: isDryRun } = validated(ForgetBody, json);
    const words = ['HISTORY-FORGET', 'MATCH', match, ...(isDryRun === true ? ['DRYRUN'] : [])];
    authorize(request, words, store);
    const target = { store, database, origin: contextOf(request).origin, visibleKeys: callerOf(request).visibleKeys() };
    return fieldsOf(await this.commands.run(target, words));
  }
}

/** The gateway needs the user, because it checks the rights at each step and for each further database. */
function targetWithRights(request: RestRequest, store: string, database: number): CommandTarget {
  const caller = callerOf(request);
  const user = caller.user ?? (caller.isRestricted() ? 'default' : undefined);
  return { store, database, origin: contextOf(request).origin, user };
}

/** Returns the keyword and the value of each option that is set, in their order. */
function optionWords(options: Readonly<Record<string, string | null | undefined>>): string[] {
  return Object.entries(options).flatMap(([name, value]) =>
    typeof value === 'string' ? [name.toUpperCase(), value] : [],
  );
}

/** Converts a RESP3 map. A key gets a second field with its encoding. */
function fieldsOf(reply: RespValue): VersionReply {
  assert(Array.isArray(reply), 'a version is a map');
  const pairs = reply as readonly (readonly [Uint8Array, RespValue])[];
  return Object.fromEntries(pairs.flatMap(([name, value]) => Object.entries(jsonOfField(utf8Text(name), value))));
}

function jsonOfField(name: string, value: RespValue): VersionReply {
  if (Array.isArray(value)) return { [name]: value.map(jsonOfItem) };
  if (!(value instanceof Uint8Array)) return { [name]: value as number | null };
  if (name !== 'key') return { [name]: name === 'value' ? textOfBytes(value, 'base64').value : utf8Text(value) };
  const { value: key, encoding } = textOfBytes(value);
  return { key, key_encoding: encoding };
}

function jsonOfItem(item: RespValue): string | number | VersionReply {
  if (typeof item === 'number') return item;
  return item instanceof Uint8Array ? utf8Text(item) : fieldsOf(item);
}
