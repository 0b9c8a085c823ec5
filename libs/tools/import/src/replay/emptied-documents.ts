/**
 * If JSON.DEL removes the last member or element of a document, Redis 8 and HyperCache delete the key. RedisJSON 2 and
 * Valkey's module keep it. All of them propagate only the command, so a replay must apply the rule of its source.
 */
import { type ServerVersion, type StreamCommand, type Words, wordsOf } from '#libs/protocol/rdb';
import { textOf } from './word-text.js';

export type EmptiedDocuments = 'kept' | 'deleted';

const FIRST_DELETING_MAJOR = 8;
/** A module reports version 2.8.3 as 20803. */
const MODULE_MAJOR_UNIT = 10_000;
const ROOT_PATH = /^[$.]$/;
/** Matches the common paths that lead below a child of the root. */
const NESTED_PATH = /^(?:\$?\.\w+|\w+|\$\[\d+\])(?:\.\w|\[\d)/;

/** Only the target knows the type and the expiry that the document has at this point of a batch. */
const DELETE_AND_KEEP = `local key = KEYS[1]
local kind, expiry = redis.call('JSON.TYPE', key), redis.call('PEXPIRETIME', key)
if redis.call('JSON.DEL', key, ARGV[1]) == 0 or redis.call('EXISTS', key) == 1 then return end
redis.call('JSON.SET', key, '$', (kind.ok or kind) == 'array' and '[]' or '{}')
if expiry > 0 then redis.call('PEXPIREAT', key, string.format('%.0f', expiry)) end`;

/** Returns undefined if the reply to INFO modules names no JSON module. */
export function ruleOfModules(info: string): EmptiedDocuments | undefined {
  const module = /^module:name=(ReJSON|json),ver=(\d+)/m.exec(info);
  if (module === null) return undefined;
  return module[1] === 'ReJSON' && Number(module[2]) >= FIRST_DELETING_MAJOR * MODULE_MAJOR_UNIT ? 'deleted' : 'kept';
}

/** Assumes that a server has the module that was released for it. */
export function ruleOfServer(server: ServerVersion | undefined): EmptiedDocuments | undefined {
  if (server === undefined) return undefined;
  return server.name === 'redis' && server.major >= FIRST_DELETING_MAJOR ? 'deleted' : 'kept';
}

/** Returns a command with the same effect that keeps an emptied document, or undefined if this one cannot empty any. */
export function keepingDocument(command: StreamCommand): Words | undefined {
  if ((command.name !== 'JSON.DEL' && command.name !== 'JSON.FORGET') || command.count !== 3) return undefined;
  const [, key, path] = wordsOf(command);
  return ROOT_PATH.test(textOf(path)) || NESTED_PATH.test(textOf(path))
    ? undefined
    : ['EVAL', DELETE_AND_KEEP, '1', key, path];
}
