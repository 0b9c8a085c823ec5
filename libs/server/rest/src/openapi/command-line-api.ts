/** The OpenAPI description of the routes that report the caller's rights, list the commands and run one. */
import { ApiOperation, ApiTags } from '@nestjs/swagger';
import { SessionController } from '../access/session-controller.js';
import { CommandLineController } from '../command-line/command-line-controller.js';
import {
  databaseQuery,
  dataHeaders,
  describe,
  jsonBody,
  jsonResponse,
  operation,
  problemResponses,
  storeParameter,
} from './describe.js';

const SESSION = {
  user: 'app',
  restricted: true,
  stores: ['default'],
  first_store: 'default',
  databases: 16,
  routes: ['GET stores/{store}/scan'],
};
const COMMAND = {
  name: 'GET',
  syntax: 'GET key',
  summary: 'Returns the string value of a key.',
  dangerous: false,
  needs_connection: false,
  allowed: true,
};

export function describeCommandLine(): void {
  describe(
    SessionController,
    'read',
    ...operation('commands', 'readSession', 'Show the caller and the routes that it may use'),
    jsonResponse(200, 'The caller', 'Session', SESSION),
    ...problemResponses(),
  );
  describe(
    CommandLineController,
    'list',
    ...operation('commands', 'listCommands', 'List the commands with their syntax'),
    jsonResponse(200, 'The commands', 'Commands', { commands: [COMMAND] }),
    ...problemResponses(),
  );
  describe(
    CommandLineController,
    'run',
    ApiTags('commands'),
    ApiOperation({
      operationId: 'runCommand',
      summary: 'Run one Redis command',
      description:
        'The command runs as on a new connection of the same user, after a SELECT of the store and database.',
    }),
    storeParameter(),
    databaseQuery(),
    ...dataHeaders(),
    ...jsonBody('Command', { arguments: ['GET', 'user:1'] }),
    jsonResponse(200, 'The reply', 'CommandReply', { resp: '$3\r\nAda\r\n', encoding: 'utf8', length: 9 }),
    ...problemResponses(
      ['INVALID_REQUEST', 'arguments is missing; allowed: a list of texts'],
      ['NEEDS_CONNECTION', 'BLPOP blocks until another client or node acts. Nothing was run.'],
      ['NOT_CONFIRMED', 'FLUSHALL: Removes all keys from all databases.'],
      ['UNKNOWN_STORE', 'there is no store "sesions"; stores: default, sessions'],
    ),
  );
}
