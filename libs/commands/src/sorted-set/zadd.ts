import { errorText } from '#libs/foundation/kernel';
import { argumentIs, type Request } from '../arguments/request.js';
import { MEMBER } from '../collection/collection-docs.js';
import { failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY, oneOf, word } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { ADD_OPTIONS, addMembers, incrementMember, precedingScore } from './add-members.js';

/** ZADD key [NX|XX] [GT|LT] [CH] [INCR] score member [score member ...]: the number of new members. */
export const zadd = defineStorageCommand({
  id: 730,
  name: 'zadd',
  arity: -4,
  route: 'key',
  flags: ['write', 'denyoom', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'update']],
  notifications: { stored: 'zadd' },
  differences: 'The score -0 is stored as 0.',
  group: 'sorted-set',
  since: '1.2.0',
  summary: 'Adds members to a sorted set or changes their scores, and creates the key if it does not exist.',
  complexity: 'O(log N) for each member, where N is the size of the sorted set.',
  arguments: [
    KEY,
    oneOf('condition', [word('NX'), word('XX')], { optional: true }),
    oneOf('comparison', [word('GT'), word('LT')], { optional: true }),
    word('CH', { name: 'change', optional: true }),
    word('INCR', { name: 'increment', optional: true }),
    { name: 'score_member', type: 'block', multiple: true, arguments: [{ name: 'score', type: 'double' }, MEMBER] },
  ],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { request } = context;
  let options = 0;
  let first = 2;
  for (; first < request.count; first++) {
    const option = optionAt(request, first);
    if (option === 0) break;
    options |= option;
  }
  const error = optionsError(options, request.count - first);
  if (error !== undefined) return failWith(context, error);
  if (options & ADD_OPTIONS.incr) return incrementMember(context, options, first + 1);
  return addMembers(context, options, first + 1, 2, precedingScore);
}

const OPTION_WORDS = Object.entries(ADD_OPTIONS);
const NINE = 0x39;

/** Returns 0 if the argument is not an option. The first character of a score usually shows that. */
function optionAt(request: Request, index: number): number {
  if (request.buffer[request.offsets[index]] <= NINE) return 0;
  for (const option of OPTION_WORDS) if (argumentIs(request, index, option[0])) return option[1];
  return 0;
}

function optionsError(options: number, argumentsLeft: number): string | undefined {
  const { nx, xx, gt, lt, incr } = ADD_OPTIONS;
  if (argumentsLeft === 0 || argumentsLeft % 2 !== 0) return errorText('SYNTAX');
  if (options & nx && options & xx) return 'ERR XX and NX options at the same time are not compatible';
  if ((options & nx && options & (gt | lt)) || (options & gt && options & lt)) {
    return 'ERR GT, LT, and/or NX options at the same time are not compatible';
  }
  return options & incr && argumentsLeft > 2 ? 'ERR INCR option supports a single increment-element pair' : undefined;
}
