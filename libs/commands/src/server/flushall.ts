import { FLUSH_MODE } from '../table/argument-docs.js';
import { defineStorageCommand } from '../table/define-command.js';
import { flush } from './flush.js';
import { EVERY_DATABASE } from '../table/request-uses.js';

/** FLUSHALL [ASYNC | SYNC] */
export const flushall = defineStorageCommand({
  id: 152,
  name: 'flushall',
  arity: -1,
  route: 'all',
  merge: 'ok',
  flags: ['write'],
  databases: EVERY_DATABASE,
  notifications: 'implied',
  group: 'server',
  since: '1.0.0',
  summary: 'Removes all keys of all databases of the store.',
  complexity: 'O(N) where N is the number of removed keys.',
  arguments: [FLUSH_MODE],
  categories: ['keyspace', 'dangerous'],
  execute: (context) => flush(context, 'store'),
});
