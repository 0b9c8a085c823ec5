import { KEY_VALUES } from '../table/argument-docs.js';
import { KEY_VALUE_PAIRS } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { ABSENT } from '../context/storage-context.js';
import type { StorageContext } from '../context/storage-context.js';
import { storePairs } from './store-pairs.js';

/** MSETNX key value…: all or none, so all keys must lie in one partition; 1 where set, 0 where any key existed. */
export const msetnx = defineStorageCommand({
  id: 312,
  name: 'msetnx',
  arity: -3,
  route: 'key',
  flags: ['write', 'denyoom'],
  keys: KEY_VALUE_PAIRS,
  keyAccess: [['OW', 'insert']],
  notifications: { stored: 'set' },
  group: 'string',
  since: '1.0.1',
  summary: 'Sets the string values of several keys only where none of them exists.',
  complexity: 'O(N) where N is the number of keys.',
  arguments: [KEY_VALUES],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  for (let i = 1; i < request.count; i += 2) {
    if (keyspace.lookupForWrite(i) === ABSENT) continue;
    reply.integer(0);
    return 'done';
  }
  if (storePairs(context)) reply.integer(1);
  return 'done';
}
