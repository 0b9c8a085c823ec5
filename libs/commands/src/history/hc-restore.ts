import { DATABASE_COUNT, hexText } from '#libs/foundation/kernel';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { integerArgument } from '../arguments/number-arguments.js';
import { fail, failWith } from '../context/replies.js';
import { argumentText, type Request } from '../arguments/request.js';
import type { StorageContext } from '../context/storage-context.js';
import { RESTORE_MODES } from './entry-history.js';
import { NO_HISTORY } from './no-history.js';

/**
 * HC.RESTORE cursor mode time database pattern from: runs one piece of a RESTORE-TO in the cursor's partition. A mode
 * such as `apply:3` writes into that database. The pattern and `from` are in hex, or `-` if absent. Returns where the
 * next piece begins (nil after the last), the numbers of keys that were set, deleted, left and skipped, and the names of
 * the skipped ones. The cursor is declared as a key so that the operation can wait.
 */
export const hcRestore = defineStorageCommand({
  id: 977,
  name: 'hc.restore',
  arity: 7,
  route: 'cursor',
  flags: ['write', 'denyoom', 'noscript'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'update']],
  notifications: { stored: 'hc.restore' },
  group: 'hypercache',
  since: 'hypercache',
  uses: () => [{ kind: 'keys', pattern: '*', mode: 'RW' }],
  categories: ['keyspace', 'dangerous'],
  summary: 'Restores some entries of a partition to an earlier time. RESTORE-TO sends this command.',
  complexity: 'O(N) where N is the number of versions looked at.',
  arguments: [
    { name: 'cursor', type: 'key' },
    { name: 'mode', type: 'string' },
    { name: 'unix-time-milliseconds', type: 'unix-time' },
    { name: 'database', type: 'integer' },
    { name: 'pattern', type: 'string' },
    { name: 'from', type: 'string' },
  ],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { request, reply } = context;
  const [, name, target] = /^([a-z]+)(?::(\d+))?$/.exec(argumentText(request, 2).toLowerCase()) ?? [];
  const mode = RESTORE_MODES.find((each) => each === name);
  const atMs = integerArgument(request, 3);
  const database = integerArgument(request, 4);
  const [pattern, from] = [bytesOf(request, 5), bytesOf(request, 6)];
  if (mode === undefined || pattern === 'malformed' || from === 'malformed') return fail(context, 'SYNTAX');
  if (atMs === undefined || atMs < 0 || database === undefined) return fail(context, 'NOT_AN_INTEGER');
  if (database < 0 || database >= DATABASE_COUNT) return fail(context, 'SYNTAX');
  const into = target === undefined ? undefined : Number(target);
  if (into !== undefined && (into >= DATABASE_COUNT || !context.keyspace.hasDatabase(into)))
    return failWith(context, 'ERR DB index is out of range');
  const entryHistory = context.history;
  if (entryHistory === undefined) return failWith(context, NO_HISTORY);
  const answer = entryHistory.restore({ mode, atMs, database, into, pattern, from });
  if (answer === 'later') return 'wait-disk';
  if (!answer.ok) return failWith(context, answer.error);
  const { next, set, deleted, left, skipped, skippedKeys } = answer.value;
  reply.arrayHeader(5 + skippedKeys.length);
  if (next === undefined) reply.nullBulk();
  else reply.bulkText(hexText(next));
  for (const count of [set, deleted, left, skipped]) reply.integer(count);
  for (const key of skippedKeys) reply.bulk(key);
  return 'done';
}

/** Decodes a hex argument. Returns undefined for `-`. */
function bytesOf(request: Request, index: number): Uint8Array | undefined | 'malformed' {
  const { buffer, offsets, lengths } = request;
  const [offset, length] = [offsets[index], lengths[index]];
  if (length === 1 && buffer[offset] === MINUS) return undefined;
  if (length % 2 !== 0) return 'malformed';
  const bytes = new Uint8Array(length / 2);
  for (let i = 0; i < bytes.length; i++) {
    const [high, low] = [digitOf(buffer[offset + 2 * i]), digitOf(buffer[offset + 2 * i + 1])];
    if (high < 0 || low < 0) return 'malformed';
    bytes[i] = high * 16 + low;
  }
  return bytes;
}

const MINUS = 0x2d;

function digitOf(char: number): number {
  if (char >= 0x30 && char <= 0x39) return char - 0x30;
  return char >= 0x61 && char <= 0x66 ? char - 0x57 : -1;
}
