/** The reads of a cut. The cursor only selects the partition. See `Cuts.read` and cut-records.ts. */
import { integerArgument } from '../arguments/number-arguments.js';
import { argumentBytes, argumentText } from '../arguments/request.js';
import { fail, failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { EVERY_DATABASE, READS_ALL_KEYS } from '../table/request-uses.js';
import { isSelection } from './key-selection.js';

const ARGUMENTS = [
  { name: 'cursor', type: 'integer' },
  { name: 'id', type: 'string' },
  { name: 'index', type: 'integer' },
] as const;
const COMMON = {
  order: { against: 'other-commands', because: 'It reads a cut, which does not change.' },
  route: 'cursor',
  flags: ['readonly', 'noscript', 'no_multi'],
  needsPrimary: true,
  group: 'hypercache',
  since: 'hypercache',
  uses: () => [READS_ALL_KEYS],
  categories: ['keyspace'],
  databases: EVERY_DATABASE,
  complexity: 'O(N) where N is the size of the chunk.',
  tips: ['nondeterministic_output'],
  execute,
} as const;

export const hcCutread = defineStorageCommand({
  ...COMMON,
  id: 1181,
  name: 'hc.cutread',
  arity: 4,
  summary:
    'Returns a chunk of the keys that the selected store had in one partition at a cut. Backups use this command.',
  arguments: ARGUMENTS,
});

export const hcCutkeys = defineStorageCommand({
  ...COMMON,
  id: 1194,
  name: 'hc.cutkeys',
  arity: 5,
  summary:
    "Takes the place of a partition's first HC.CUTREAD, and limits its reads to some keys. Archives use this command.",
  arguments: [...ARGUMENTS, { name: 'keys', type: 'string' }],
});

function execute(context: StorageContext): Outcome {
  const { request, reply, cuts } = context;
  const index = integerArgument(request, 3);
  if (index === undefined || integerArgument(request, 1) === undefined) return fail(context, 'NOT_AN_INTEGER');
  const selection = request.count > 4 ? argumentBytes(request, 4) : undefined;
  if (selection !== undefined && !isSelection(selection)) return fail(context, 'SYNTAX');
  const chunk = cuts.read(argumentText(request, 2), index, selection);
  if (typeof chunk === 'string') return failWith(context, chunk);
  if (chunk === null) reply.nullBulk();
  else reply.bulk(chunk);
  return 'done';
}
