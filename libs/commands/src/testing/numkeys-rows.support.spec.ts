/** Rows for the three `numkeys` forms. EVAL is test-only, with the flags and key specification that Redis 7.0 has. */
import { lmpop } from '../list/lmpop.js';
import { zunionstore } from '../sorted-set/zunionstore.js';
import { countedKeys } from '../table/command-row.js';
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
