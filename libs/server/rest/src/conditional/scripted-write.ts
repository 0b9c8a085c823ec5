/** Makes a write atomic with conditions and a TTL that its command has no option for. A script runs them together. */
import type { RespValue } from '#libs/protocol/resp';
import { authorize } from '../access/authorize.js';
import type { Words } from '../access/route-commands.js';
import type { CommandRunner, CommandTarget } from '../commands/command-runner.js';
import type { RestRequest } from '../http/request-context.js';
import { ttlOf } from '../keys/expiry.js';
import { noSuchKey } from '../problems/problem.js';
import { preconditionFailed } from './preconditions.js';

/** A condition on a part of the key's value. */
export interface PartCondition {
  /** Lua that sets `holds` from `key`, `part` and `expected`. It may also change `write`, the words of the command. */
  readonly lua: string;
  /** The command that reads the part. The user needs the right to it, because the outcome reveals the part. */
  readonly reader: string;
  readonly part: string | Uint8Array;
  readonly expected: string | Uint8Array;
}

export interface ScriptedWrite {
  readonly target: CommandTarget;
  /** The second word is the only key. */
  readonly words: Words;
  readonly condition?: PartCondition | undefined;
  /** Whether the key must exist, or must not. */
  readonly exists?: boolean | undefined;
  /** As given in the query. */
  readonly ttlMs?: string | undefined;
}

const script = (condition = ''): string => `local key, part, expected = KEYS[1], ARGV[3], ARGV[4]
local holds, write = true, {unpack(ARGV, 5)}
if ARGV[1] ~= '' and redis.call('EXISTS', key) ~= tonumber(ARGV[1]) then return 0 end
${condition}
if not holds then return false end
local reply = redis.pcall(unpack(write))
if type(reply) == 'table' and reply.err then return reply end
if reply and ARGV[2] ~= '' then redis.call('PEXPIRE', key, ARGV[2]) end
return {reply}`;

/** Resolves with the command's reply. A write without a condition or a TTL runs as it is. */
export async function runWrite(
  commands: CommandRunner,
  request: RestRequest,
  { target, words, condition, exists, ttlMs }: ScriptedWrite,
): Promise<RespValue> {
  if (condition === undefined && exists === undefined && ttlMs === undefined) return commands.run(target, words);
  const key = words[1];
  const ttl = ttlMs === undefined ? '' : String(ttlOf('ttl_ms', ttlMs, 1));
  if (ttl !== '') authorize(request, ['PEXPIRE', key], target.store);
  if (condition !== undefined) authorize(request, [condition.reader, key], target.store);
  const { lua, part = '', expected = '' } = condition ?? {};
  const count = exists === undefined ? '' : String(Number(exists));
  const reply = await commands.run(target, ['EVAL', script(lua), '1', key, count, ttl, part, expected, ...words]);
  if (reply === 0) throw exists === true ? noSuchKey() : preconditionFailed('the key exists');
  if (reply === null) throw preconditionFailed('the element has another value, or is gone');
  return (reply as readonly RespValue[])[0];
}
