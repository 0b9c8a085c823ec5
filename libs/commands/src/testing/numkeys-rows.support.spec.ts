/** Test-only rows for the three `numkeys` forms, with the names, flags and key specifications that Redis 7.0 has. */
import { countedKeys, ONE_KEY } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import type { StorageContext } from '../context/storage-context.js';

const SHARED = {
  route: 'key',
  group: 'generic',
  since: '7.0.0',
  summary: 'Replies OK.',
  complexity: 'O(1)',
  execute: ({ reply }: StorageContext) => (reply.ok(), 'done' as const),
} as const;

export const zunionstore = defineStorageCommand({
  ...SHARED,
  id: 9001,
  name: 'zunionstore',
  arity: -4,
  flags: ['write', 'denyoom', 'movablekeys'],
  keys: countedKeys(2, ONE_KEY),
  keyAccess: [
    ['OW', 'update'],
    ['RO', 'access'],
  ],
  notifications: { stored: 'zunionstore' },
});

export const lmpop = defineStorageCommand({
  ...SHARED,
  id: 9002,
  name: 'lmpop',
  arity: -4,
  flags: ['write', 'movablekeys'],
  keys: countedKeys(1),
  keyAccess: [['RW', 'access', 'delete']],
  notifications: 'implied',
});

export const evalScript = defineStorageCommand({
  ...SHARED,
  id: 9003,
  name: 'eval',
  arity: -3,
  flags: ['noscript', 'stale', 'no_mandatory_keys', 'movablekeys'],
  keys: countedKeys(2),
  keyAccess: [['RW', 'access', 'update']],
});

export const NUMKEYS_ROWS = [zunionstore, lmpop, evalScript];
