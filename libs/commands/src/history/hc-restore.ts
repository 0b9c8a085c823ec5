/** The steps that a gateway sends to each partition for RESTORE-TO and UNDO. */
import { isPair } from '#libs/data/events';
import { DEFAULT_DATABASES, hexText, latin1Bytes, MAX_DATABASES } from '#libs/foundation/kernel';
import type { ReplyWriter } from '#libs/protocol/resp';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { integerArgument } from '../arguments/number-arguments.js';
import { fail, failWith } from '../context/replies.js';
import { argumentText, type Request } from '../arguments/request.js';
import type { StorageContext } from '../context/storage-context.js';
import { ChangeOptions, FILTER_OPTIONS, NO_AUTHORS } from './change-options.js';
import { type NamedKey, RESTORE_MODES, type ShardFacts } from './entry-history.js';
import { hexArgument } from './hex-argument.js';
import { NO_HISTORY } from './no-history.js';
import { EVERY_DATABASE } from '../table/request-uses.js';

const OPTIONS = [...FILTER_OPTIONS, 'named', 'own', 'pairs', 'details', 'began', 'force', 'group'];
const ALL_KEYS = { kind: 'keys', pattern: '*', mode: 'RW' } as const;

const SHARED = {
  route: 'cursor',
  keys: ONE_KEY,
  keyAccess: [['RW', 'update']],
  notifications: { stored: 'hc.restore' },
  group: 'hypercache',
  since: 'hypercache',
  databases: EVERY_DATABASE,
  uses: (request) => (usesOtherDatabase(request) ? [ALL_KEYS, { kind: 'command', name: 'select' }] : [ALL_KEYS]),
  categories: ['keyspace', 'dangerous'],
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
} as const satisfies Partial<Parameters<typeof defineStorageCommand>[0]>;

/**
 * HC.RESTORE cursor mode time database pattern from: runs one piece of a RESTORE-TO in the cursor's partition. A mode such as
 * `apply:3` writes into that database. The pattern and `from` are in hex, or `-` if absent. The cursor is declared as a key
 * so that the operation can wait.
 *
 * Returns where the next piece begins (nil after the last), and the numbers of keys that were set, deleted, left and
 * skipped. Keys follow: a skipped one as its name, and any other as an array of the effect, the name, and the database and
 * name of each partner.
 */
export const hcRestore = defineStorageCommand({
  ...SHARED,
  id: 977,
  name: 'hc.restore',
  arity: 7,
  flags: ['write', 'denyoom', 'noscript'],
  summary: 'Restores some entries of a partition to an earlier time. RESTORE-TO sends this command.',
});

/**
 * HC.RESTORE with options. FROM and the other filters make the piece an undo. OWN selects only changes with the operation's
 * own author id. `PAIRS pair` also changes keys that have partners, and signs with that pair. NAMED lists the keys that are
 * changed.
 *
 * `BEGAN ms-sequence` and FORCE give the scope of an undo, and `GROUP name` makes it a part of an UNDO WHOLE. With DETAILS, a
 * key's array ends with an array of its links, and the reply with one of the shard's facts.
 */
export const hcRestoreEx = defineStorageCommand({
  ...SHARED,
  id: 982,
  name: 'hc.restoreex',
  arity: -8,
  flags: ['write', 'denyoom', 'noscript', 'no_multi'],
  summary: 'Like HC.RESTORE, but can select and name the changes. UNDO and RESTORE-TO send this command.',
  arguments: [...SHARED.arguments, { name: 'option', type: 'string', multiple: true }],
});

/** HC.UNDOKEY key name: UNDO WHOLE sends one for each key of a group, in a transaction that aborts on errors. */
export const hcUndoKey = defineStorageCommand({
  ...SHARED,
  id: 985,
  name: 'hc.undokey',
  arity: 3,
  route: 'key',
  flags: ['write', 'denyoom', 'noscript'],
  summary: 'Gives a key its staged state, unless it has changed since. UNDO sends this command.',
  complexity: 'O(N) where N is the size of the value.',
  arguments: [
    { name: 'key', type: 'key' },
    { name: 'name', type: 'string' },
  ],
  execute(context) {
    const { history, request, reply } = context;
    const error = history === undefined ? NO_HISTORY : history.commitStaged(argumentText(request, 2));
    if (error !== undefined) return failWith(context, error);
    reply.ok();
    return 'done';
  },
});

function usesOtherDatabase(request: Request): boolean {
  return request.count > 4 && (argumentText(request, 2).includes(':') || argumentText(request, 4) !== '0');
}

function execute(context: StorageContext): Outcome {
  const { request, reply } = context;
  const [, name, target] = /^([a-z]+)(?::(\d+))?$/.exec(argumentText(request, 2).toLowerCase()) ?? [];
  const mode = RESTORE_MODES.find((each) => each === name);
  const atMs = integerArgument(request, 3);
  const database = integerArgument(request, 4);
  const [pattern, from] = [hexArgument(request, 5), hexArgument(request, 6)];
  const options = new ChangeOptions(request, 7, OPTIONS);
  const filter = options.filter(context.nowMs);
  if (options.isMalformed || filter === undefined) return fail(context, 'SYNTAX');
  if (mode === undefined || pattern === 'malformed' || from === 'malformed') return fail(context, 'SYNTAX');
  if (atMs === undefined || atMs < 0 || database === undefined) return fail(context, 'NOT_AN_INTEGER');
  if (database < 0 || database >= MAX_DATABASES) return fail(context, 'SYNTAX');
  const into = target === undefined ? undefined : Number(target);
  if (into !== undefined && into >= context.keyspace.databases)
    return failWith(context, 'ERR DB index is out of range');
  const entryHistory = context.history;
  if (entryHistory === undefined) return failWith(context, NO_HISTORY);
  // Without a history, the gateway names no author, and the step has a better error.
  if (options.namesAuthor && entryHistory.callerId !== 0 && !entryHistory.showsAuthors)
    return failWith(context, NO_AUTHORS);
  const authorId = options.has('own') ? entryHistory.callerId : undefined;
  const pairText = options.get('pairs');
  const pair = pairText === undefined ? undefined : latin1Bytes(pairText);
  if (pair !== undefined && !isPair(pair)) return fail(context, 'SYNTAX');
  const [, ms, sequence] = /^(\d+)-(\d+)$/.exec(options.get('began') ?? '')?.map(Number) ?? [];
  const scope = { began: ms === undefined ? undefined : { ms, sequence }, isForced: options.has('force') };
  const [isDetailed, whole] = [options.has('details'), options.get('group')];
  const undo = options.has('from') ? { filter: { ...filter, authorId }, pair, ...scope, isDetailed, whole } : undefined;
  if (mode === 'stage' && undo?.whole === undefined) return fail(context, 'SYNTAX');
  if (undo !== undefined && into !== undefined) return fail(context, 'SYNTAX');
  const answer = entryHistory.restore({
    mode,
    atMs,
    database,
    into,
    pattern,
    from,
    namesChanges: options.has('named'),
    undo,
  });
  if (answer === 'later') return 'wait-disk';
  if (!answer.ok) return failWith(context, answer.error);
  const { next, set, deleted, left, skipped, named, facts } = answer.value;
  reply.arrayHeader(5 + named.length + (facts ? 1 : 0));
  if (next === undefined) reply.nullBulk();
  else reply.bulkText(hexText(next));
  for (const count of [set, deleted, left, skipped]) reply.integer(count);
  for (const key of named) writeNamed(reply, key);
  if (facts === undefined) return 'done';
  writeFacts(reply, facts);
  return 'done';
}

/** The databases are the bits of a number if they are among the first sixteen, and otherwise a string with a byte for each. */
function writeFacts(reply: ReplyWriter, { moment, databases, ungroupedMs, evictions, roomBytes }: ShardFacts): void {
  reply.arrayHeader(roomBytes < Infinity ? 6 : 5);
  reply.integer(moment.ms);
  reply.integer(moment.sequence);
  if (databases.some((each) => each >= DEFAULT_DATABASES)) reply.bulk(Uint8Array.from(databases));
  else reply.integer(databases.reduce((bits, each) => bits | (1 << each), 0));
  reply.integer(ungroupedMs);
  reply.integer(evictions);
  if (roomBytes < Infinity) reply.integer(roomBytes);
}

function writeNamed(reply: ReplyWriter, { effect, key, partners, links }: NamedKey): void {
  if (effect === 'skipped' && partners.length === 0 && links === undefined) return reply.bulk(key);
  reply.arrayHeader(2 + 2 * partners.length + (links ? 1 : 0));
  reply.bulkText(effect);
  reply.bulk(key);
  for (const partner of partners) {
    reply.integer(partner.database);
    reply.bulk(partner.key);
  }
  if (links === undefined) return;
  reply.arrayHeader(6);
  reply.bulk(links.changeIds);
  for (const number of [links.bytes, links.isContested, links.isOverfull, links.growthBytes, links.isAbsent])
    reply.integer(Number(number));
}
