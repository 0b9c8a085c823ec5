/** The body of a request that adds, changes or removes elements of a collection. */
import type { RespValue } from '#libs/protocol/resp';
import { textOfBytes } from '../batch/batch-text.js';
import { argumentList } from '../commands/arguments-body.js';
import { between, choice, encoding, flag, integer, optional, requestModel, type Static, text } from '../http/schema.js';
import { allowing } from '../http/validation.js';

/** Each of these has exactly one key, as its first argument, and replies with a single value. */
export const EDIT_COMMANDS = 'HSET HSETEX HDEL LPUSH RPUSH LSET LREM SADD SREM ZADD ZREM XADD XDEL'.split(' ');

const MAX_INDEX = 2 ** 32 - 1;
const INDEX = integer(
  'With LREM and the count 1: the element at this index is removed, only if it has the given value.',
);

export const CollectionEditBody = requestModel('CollectionEdit', 'A command for the key in the path.', {
  command: allowing(EDIT_COMMANDS.join(', '), choice(EDIT_COMMANDS, 'The name of the command.')),
  exists: optional(flag('Whether the key must exist, or must not.')),
  expected: optional(text('The value or score that the one element to change or remove must have.')),
  index: optional(allowing(`an integer from 0 to ${MAX_INDEX}`, between(0, MAX_INDEX, INDEX))),
  arguments: argumentList('An argument.', 'The arguments after the key.'),
  encoding: optional(encoding('The encoding of all arguments and of `expected`.')),
});
export type CollectionEditBody = Static<typeof CollectionEditBody>;

/** JSON has no infinity, so an infinite score is written as text. */
export function editResult(reply: RespValue): string | number | null {
  if (reply instanceof Uint8Array) return textOfBytes(reply).value;
  if (typeof reply === 'number') return Number.isFinite(reply) ? reply : reply > 0 ? 'inf' : '-inf';
  return reply === null ? null : String(reply);
}
