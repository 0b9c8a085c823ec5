/**
 * Runs any command for the console's command line. Unlike the other routes, it leaves the ACL rules to the gateway, so
 * scripts, wrapped commands and filtered replies are checked exactly as on a connection of the same user.
 */
import { Controller, Get, HttpCode, Inject, Param, Post, Req } from '@nestjs/common';
import {
  arityMatches,
  type CommandRow,
  commandSyntax,
  requestOfWords,
  spokenName,
  unknownCommandText,
  wordsOf,
} from '#libs/commands';
import { DEFAULT_STORE_NAME } from '#libs/control/cluster';
import { ReplyWriter } from '#libs/protocol/resp';
import { authorize, callerOf, mayRun } from '../access/authorize.js';
import { commandLineRefusal } from '../access/command-line-access.js';
import { ALL_RIGHTS } from '../access/credentials.js';
import { textOfBytes } from '../batch/batch-text.js';
import { argumentList, decodedArguments } from '../commands/arguments-body.js';
import { CommandRunner } from '../commands/command-runner.js';
import { consistencyOf } from '../commands/consistency.js';
import { connectionNeed, innermost, isDangerous } from './command-rules.js';
import { BodyReader } from '../http/request-body.js';
import { contextOf, type RestRequest } from '../http/request-context.js';
import { validated } from '../http/validation.js';
import { failure } from '../problems/problem.js';
import { API_PREFIX, REST_BOUNDS, REST_OPTIONS, type RestOptions } from '../rest-options.js';
import { DatabaseQuery } from '../http/query-fields.js';
import {
  count,
  encoding,
  flag,
  list,
  model,
  object,
  optional,
  requestModel,
  type Static,
  text,
} from '../http/schema.js';

export const CommandBody = requestModel('Command', 'A command to run.', {
  confirmed: optional(flag('Allows a dangerous command.')),
  arguments: argumentList('A word.', 'The name and the arguments.'),
  encoding: optional(encoding('The encoding of all words.')),
});

const CommandDescription = object('A command or subcommand.', {
  name: text('In upper case.', 'GET'),
  syntax: text('The name and the arguments.', 'GET key'),
  summary: text('What it does.', 'Returns the string value of a key.'),
  dangerous: flag('Whether it needs `confirmed`.'),
  needs_connection: flag('Whether it is refused with any arguments, because it needs a Redis client.'),
  allowed: flag('Whether the caller may run it, at least with some keys and stores.', true),
});
export const CommandsReply = model('Commands', 'The command table.', {
  commands: list(CommandDescription, 'By name.'),
});

export const CommandReply = model('CommandReply', 'The reply of a command, which may be an error.', {
  resp: text(`The reply in RESP3, cut after ${REST_BOUNDS.maxCommandReplyBytes} bytes.`, '$3\r\nAda\r\n'),
  encoding: encoding('The encoding of `resp`: base64 if it is not UTF-8.'),
  length: count('The bytes of the whole reply.', 9),
});
type CommandReply = Static<typeof CommandReply>;

@Controller(API_PREFIX)
export class CommandLineController {
  constructor(
    @Inject(CommandRunner) private readonly commands: CommandRunner,
    @Inject(BodyReader) private readonly bodies: BodyReader,
    @Inject(REST_OPTIONS) private readonly options: RestOptions,
  ) {}

  @Get('commands')
  list(@Req() request: RestRequest): Static<typeof CommandsReply> {
    const describe = (row: CommandRow): Static<typeof CommandDescription> => ({
      name: spokenName(row),
      syntax: commandSyntax(row),
      summary: row.summary,
      dangerous: isDangerous(row),
      needs_connection: connectionNeed(row) !== undefined,
      allowed: mayRun(request, row.name.split('|')),
    });
    const rows = this.options.gateway.commands.all().filter((row) => !('container' in row));
    return { commands: rows.map(describe).toSorted((a, b) => (a.name < b.name ? -1 : 1)) };
  }

  @Post('stores/:store/command')
  @HttpCode(200)
  async run(@Param('store') store: string, @Req() request: RestRequest): Promise<CommandReply> {
    const database = this.commands.database(store, validated(DatabaseQuery, request.query).database);
    const consistency = consistencyOf(request.headers);
    this.admittedUser(request, store, database);
    const body = validated(CommandBody, await this.bodies.readJson(request, REST_BOUNDS.maxBatchBodyBytes));
    const words = decodedArguments(body);
    // The rights may have changed while the body arrived.
    const user = this.admittedUser(request, store, database);
    this.commands.store(store);
    const { command, inner } = innermost(this.options.gateway.commands, requestOfWords(words));
    // The gateway closes a connection without a reply for some unknown commands, such as POST.
    if (command === undefined) return errorReply(unknownCommandText(this.options.gateway.commands, inner));
    if (arityMatches(command, inner.count)) {
      const name = spokenName(command);
      const need = connectionNeed(command, inner);
      if (need !== undefined) throw failure('NEEDS_CONNECTION', `${name} ${need}. Nothing was run.`);
      if (isDangerous(command) && body.confirmed !== true) {
        authorize(request, wordsOf(inner), store);
        throw failure('NOT_CONFIRMED', `${name}: ${command.summary}`);
      }
    }
    const target = { store, database, consistency, origin: contextOf(request).origin, user };
    return this.commands.execute(target, words, commandReply);
  }

  /** Throws a 403 unless a connection with the same credentials could select this store and database. */
  private admittedUser(request: RestRequest, store: string, database: number): string {
    const caller = callerOf(request);
    const refusal = commandLineRefusal(caller, this.options);
    if (refusal !== undefined) throw failure('NO_PERMISSION', refusal);
    // A token has all rights on the other routes, but here it has those of `default`.
    if (caller === ALL_RIGHTS) request.caller = this.options.gateway.callers.anonymous('name=rest');
    const first = callerOf(request).ownStore() ?? DEFAULT_STORE_NAME;
    const selected = store === first ? [String(database)] : [store, String(database)];
    // A connection starts in database 0, without a SELECT. Checking HELLO only verifies that the login is still valid.
    const isInitial = store === first && database === 0;
    authorize(request, isInitial ? ['HELLO'] : ['SELECT', ...selected], first);
    return caller.user ?? 'default';
  }
}

function commandReply(reply: Uint8Array): CommandReply {
  const { value, encoding } = textOfBytes(reply.subarray(0, REST_BOUNDS.maxCommandReplyBytes));
  return { resp: value, encoding, length: reply.length };
}

function errorReply(text: string): CommandReply {
  const writer = new ReplyWriter();
  writer.error(text);
  return commandReply(writer.written());
}
