import { errorText } from '#libs/foundation/kernel';
import { fail } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { oneOf, word } from '../table/argument-docs.js';
import { TWO_KEYS } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { endArgument, moveElement, moveElementAcross } from './list-ends.js';
import { errorReply, type SpanningRequest, type Steps } from '../cross-partition/cross-partition-form.js';

/** LMOVE source destination LEFT|RIGHT LEFT|RIGHT: the element, or nil. */
export const lmove = defineStorageCommand({
  id: 664,
  name: 'lmove',
  arity: 5,
  route: 'key',
  crossPartition: runAcross,
  flags: ['write', 'denyoom'],
  keys: TWO_KEYS,
  keyAccess: [
    ['RW', 'access', 'delete'],
    ['RW', 'insert'],
  ],
  notifications: { stored: 'lpush' },
  group: 'list',
  since: '6.2.0',
  summary: 'Moves an element from one end of a list to one end of another.',
  complexity: 'O(log N) where N is the length of the list.',
  arguments: [
    { name: 'source', type: 'key' },
    { name: 'destination', type: 'key', keySpec: 1 },
    oneOf('wherefrom', [word('LEFT'), word('RIGHT')]),
    oneOf('whereto', [word('LEFT'), word('RIGHT')]),
  ],
  execute,
});

function execute(context: StorageContext): Outcome {
  const from = endArgument(context.request, 3);
  const to = endArgument(context.request, 4);
  return from === undefined || to === undefined ? fail(context, 'SYNTAX') : moveElement(context, from, to);
}

function* runAcross(spanning: SpanningRequest): Steps {
  const from = endArgument(spanning.request, 3);
  const to = endArgument(spanning.request, 4);
  if (from === undefined || to === undefined) return errorReply(errorText('SYNTAX'));
  return yield* moveElementAcross(spanning, from, to);
}
