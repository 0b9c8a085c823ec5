import { MAX_ARGUMENTS } from '../commands/arguments-body.js';
import { REST_BOUNDS } from '../rest-options.js';
import { count, encoding, flag, list, nullable, object, text } from './schema-parts.js';

/** The bodies of the routes that report the caller's rights, list the commands and run one. */
export const COMMAND_LINE_SCHEMAS = {
  Session: object('The caller and its rights.', {
    user: nullable('string', 'Null for a token, and without a login.'),
    restricted: flag('Whether ACL rules limit the caller.'),
    stores: list(text('A name.'), 'The stores whose entries the caller may use.'),
    first_store: text('The store in which its connections start: `default`, unless it is confined to another.'),
    databases: count('The number of databases in every store.'),
    routes: list(
      text('A method and a path.'),
      'The routes that the caller may use, at least with some keys and stores.',
    ),
  }),
  Commands: object('The command table.', {
    commands: list(
      object('A command or subcommand.', {
        name: text('In upper case.'),
        syntax: text('The name and the arguments.'),
        summary: text('What it does.'),
        dangerous: flag('Whether it needs `confirmed`.'),
        needs_connection: flag('Whether it is refused with any arguments, because it needs a Redis client.'),
        allowed: flag('Whether the caller may run it, at least with some keys and stores.'),
      }),
      'By name.',
    ),
  }),
  Command: object(
    'A command to run.',
    {
      arguments: { ...list(text('A word.'), 'The name and the arguments.'), minItems: 1, maxItems: MAX_ARGUMENTS },
      encoding: encoding('The encoding of all words.'),
      confirmed: flag('Allows a dangerous command.'),
    },
    ['encoding', 'confirmed'],
  ),
  CommandReply: object('The reply of a command, which may be an error.', {
    resp: text(`The reply in RESP3, cut after ${REST_BOUNDS.maxCommandReplyBytes} bytes.`),
    encoding: encoding('The encoding of `resp`: base64 if it is not UTF-8.'),
    length: count('The bytes of the whole reply.'),
  }),
};
