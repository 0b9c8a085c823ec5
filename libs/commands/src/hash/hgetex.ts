/** HGETEX key [EX s | PX ms | EXAT s | PXAT ms | PERSIST] FIELDS numfields field [field ...]: each value, or nil. */
import { HASH_TYPE } from '../context/collections.js';
import { fail, failWith } from '../context/replies.js';
import { NO_EXPIRY, type StorageContext } from '../context/storage-context.js';
import { expirationDoc, KEY, word } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { ChangedFields } from './changed-fields.js';
import { type FieldGrammar, parseFieldOptions } from './field-arguments.js';
import { FIELDS_BLOCK, replyValue } from './fields.js';

export const hgetex = defineStorageCommand({
  id: 626,
  name: 'hgetex',
  arity: -5,
  route: 'key',
  flags: ['write', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'access', 'update']],
  group: 'hash',
  since: '8.0.0',
  summary: 'Returns the values of fields of a hash, and optionally changes their expiry.',
  complexity: 'O(log N) for each field, where N is the size of the hash.',
  arguments: [KEY, expirationDoc(word('PERSIST')), FIELDS_BLOCK],
  notifications: { stored: 'hexpire' },
  execute,
});

const GRAMMAR: FieldGrammar = { from: 2, step: 1, insteadOfTime: 'persist' };

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, nowMs } = context;
  const hash = keyspace.writeCollection(1, HASH_TYPE);
  if (hash === undefined) return fail(context, 'WRONG_TYPE');
  const options = parseFieldOptions(context, GRAMMAR);
  if (typeof options === 'string') return failWith(context, options);
  const { expiry } = options;
  const fields = new ChangedFields(context, hash);
  const isPast = typeof expiry === 'number' && expiry <= nowMs;
  if (isPast) keyspace.noteMissedDeletion(1);
  if (isPast) fields.mutation.notify('hdel');
  else if (expiry === 'persist') {
    fields.mutation.notify('hpersist');
    fields.mutation.assumeNoGrowth();
  }
  reply.arrayHeader(options.count);
  for (let i = 0; i < options.count; i++) {
    const field = fields.find(options.first + i);
    replyValue(reply, field);
    if (field === undefined) continue;
    if (isPast) fields.remove(field);
    else if (typeof expiry === 'number') fields.setExpiry(field, expiry);
    else if (expiry === 'persist' && field.score !== NO_EXPIRY) fields.setExpiry(field, NO_EXPIRY);
  }
  keyspace.mutate(fields.mutation);
  return 'done';
}
