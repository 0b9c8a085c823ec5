/**
 * The two ways to apply a lane's writes together with its marker, and only if the marker is unchanged. One server gets WATCH and
 * MULTI. A sharded target gets a script per slot, because the first EXEC of a pipeline would end the watches of all other slots.
 */
import { createHash } from 'node:crypto';
import type { WantedKey } from '#libs/commands';
import { errorText } from '#libs/foundation/kernel';
import { isTransient, listOf, textOf, type Words } from '#libs/protocol/rdb';
import { RespError, type RespValue } from '#libs/protocol/resp';
import { type Connection, ConnectionLost, type Place, selectOf } from '#libs/tools/client';
import { Refusal } from './failures.js';

export interface TargetWrite {
  /** The key that the command changes, or whose marker it changes. */
  readonly subject: WantedKey;
  readonly place: Place;
  readonly words: Words;
  /** Whether it must be in the same commit as the previous write. */
  readonly isJoined?: boolean;
}

export interface LaneCommit {
  readonly marker: string;
  /** The marker's fields before and after the commit. */
  readonly expected: string;
  readonly token: string;
  readonly state: string;
  readonly writes: readonly TargetWrite[];
}

/** A command that failed in a commit that succeeded, or a probe whose key was missing. */
export interface FailedWrite {
  readonly write: TargetWrite;
  readonly message: string;
}

const PROBE = 'EXISTS';
const MISSING = 'the key is missing';
const CHANGED = 'the position at the target has changed';
/** Besides the transient errors, these follow a failover or a slot migration. */
const REDIRECTIONS: ReadonlySet<string> = new Set(['MOVED', 'ASK', 'READONLY']);

/** Words share an argument of the script up to this size. A longer word has its own. */
const MAX_CHUNK_BYTES = 1024 * 1024;

/**
 * The marker comes first, because a full server refuses only the first write of a script. The commands are packed, because
 * ElastiCache Serverless allows 3,999 arguments: ARGV[4] has a line with the word lengths of each command, and the later
 * arguments have the words.
 */
const SCRIPT = `if (redis.call('HGET', KEYS[1], 'token') or '') ~= ARGV[1] then return false end
redis.call('HSET', KEYS[1], 'token', ARGV[2], 'state', ARGV[3])
local function run(words) return redis.pcall(unpack(words)) end
local failures, index, chunk, at = {}, 0, 5, 0
for line in string.gmatch(ARGV[4], '[%d ]+') do
  local words = {}
  for digits in string.gmatch(line, '%d+') do
    local length = tonumber(digits)
    if at + length > #ARGV[chunk] then chunk, at = chunk + 1, 0 end
    words[#words + 1] = string.sub(ARGV[chunk], at + 1, at + length)
    at = at + length
  end
  local hasRun, reply = pcall(run, words)
  if not hasRun then reply = { err = tostring(reply) } end
  if words[1] == '${PROBE}' and reply == 0 then reply = { err = '${MISSING}' } end
  if type(reply) == 'table' and reply.err then failures[#failures + 1] = { index, reply.err } end
  index = index + 1
end
return failures`;
const SCRIPT_SHA = createHash('sha1').update(SCRIPT).digest('hex');

/** A *probe* precedes the commands that need a key which may have expired at the target. It fails if the key is missing. */
export function probeOf(key: Uint8Array): Words {
  return [PROBE, key];
}

export function isProbe({ words }: TargetWrite): boolean {
  return words[0] === PROBE;
}

/** Returns the keys that a script must declare for the writes, besides its marker. */
export function declaredKeys(marker: string, writes: readonly TargetWrite[]): Uint8Array[] {
  const keys = new Map<string, Uint8Array>();
  for (const { subject, words } of writes) {
    if (words[1] === marker) continue;
    keys.set(textOf(subject.key), subject.key);
    if (words[0] === 'RENAME') keys.set(textOf(words[1]), bytesOf(words[1]));
  }
  return [...keys.values()];
}

function bytesOf(word: Words[number]): Uint8Array {
  return typeof word === 'string' ? Buffer.from(word) : word;
}

/** Returns the script's arguments from ARGV[4] on. */
function packed(writes: readonly TargetWrite[]): Words {
  const commands = writes.map(({ words }) => words.map(bytesOf));
  const chunks: Uint8Array[][] = [];
  let chunkBytes = Infinity;
  for (const word of commands.flat()) {
    if (chunkBytes + word.length > MAX_CHUNK_BYTES && word.length > 0) {
      chunks.push([]);
      chunkBytes = 0;
    }
    chunks.at(-1)!.push(word);
    chunkBytes += word.length;
  }
  const lengths = commands.map((words) => words.map(({ length }) => length).join(' ')).join('\n');
  return [lengths, ...chunks.map((words) => Buffer.concat(words))];
}

export async function commitByScripts(
  primary: Connection,
  place: Place,
  commits: readonly LaneCommit[],
): Promise<FailedWrite[]> {
  const calls = commits.map(({ marker, expected, token, state, writes }, i): Words => {
    // A slot that is being migrated refuses the script only for the keys that it declares.
    const keys = declaredKeys(marker, writes);
    const script = i === 0 ? ['EVAL', SCRIPT] : ['EVALSHA', SCRIPT_SHA];
    return [...script, String(1 + keys.length), marker, ...keys, expected, token, state, ...packed(writes)];
  });
  const replies = await sendOnce(primary, place, calls, isUncached);
  // Behind a proxy, the EVAL has reached only one shard.
  const uncached = [...calls.keys()].filter((i) => isUncached(replies[i]));
  const repeats = uncached.map((i) => ['EVAL', SCRIPT, ...calls[i].slice(2)]);
  for (const [at, reply] of (await sendOnce(primary, place, repeats)).entries()) replies[uncached[at]] = reply;
  return replies.flatMap((failures, i) => {
    if (failures === null) throw primary.failure(CHANGED);
    return listOf(failures)
      .map(listOf)
      .map(([index, message]) => ({ write: commits[i].writes[Number(index)], message: textOf(message) }));
  });
}

function isUncached(reply: RespValue): boolean {
  return reply instanceof RespError && reply.code === 'NOSCRIPT';
}

function isWatchLost(reply: RespValue | undefined): boolean {
  return reply instanceof RespError && reply.message === errorText('WATCH_LOST');
}

export async function commitByTransaction(
  server: Connection,
  place: Place,
  commit: LaneCommit,
): Promise<FailedWrite[]> {
  const { marker, expected, token, state, writes } = commit;
  const commands: Words[] = [['HSET', marker, 'token', token, 'state', state]];
  const sent: TargetWrite[] = [];
  const selected = new Set<number>();
  let { database } = place;
  for (const write of writes) {
    if (write.place.database !== database) {
      ({ database } = write.place);
      selected.add(database);
      commands.push(selectOf(write.place));
    }
    sent[commands.push(write.words) - 1] = write;
  }
  if (database !== place.database) commands.push(selectOf(place));
  // If SELECT or MULTI failed later, the writes would run in another database or outside the transaction.
  const trials =
    selected.size === 0 ? [] : [...selected, place.database].map((each) => selectOf({ ...place, database: each }));
  const opening = await sendOnce(server, place, [...trials, ['WATCH', marker], ['HGET', marker, 'token'], ['MULTI']]);
  if (textOf(opening.at(-2) ?? '') !== expected) throw server.failure(CHANGED);
  const results = (await sendOnce(server, place, [...commands, ['EXEC']], isWatchLost)).at(-1);
  if (results === null || isWatchLost(results)) throw server.failure(CHANGED);
  return listOf(results).flatMap((reply, i) => {
    if (reply === 0 && sent[i] !== undefined && isProbe(sent[i])) return [{ write: sent[i], message: MISSING }];
    if (!(reply instanceof RespError)) return [];
    if (sent[i] === undefined)
      throw new Refusal(server.failure(`cannot write the key ${marker}: ${reply.message}`).message);
    return [{ write: sent[i], message: reply.message }];
  });
}

/** Throws on any error reply that is not tolerated. The connection must not be used afterwards. */
export async function sendOnce(
  server: Connection,
  place: Place,
  commands: readonly Words[],
  isTolerated: (error: RespError) => boolean = () => false,
): Promise<RespValue[]> {
  if (commands.length === 0) return [];
  const replies = await server.attempt(commands, place);
  if (replies instanceof ConnectionLost) throw server.failure(replies.message);
  const at = replies.findIndex((reply) => reply instanceof RespError && !isTolerated(reply));
  if (at < 0) return replies;
  const error = replies[at] as RespError;
  const failure = server.failure(`${String(commands[at][0])}: ${error.message}`);
  throw isTransient(error) || REDIRECTIONS.has(error.code) ? failure : new Refusal(failure.message);
}
