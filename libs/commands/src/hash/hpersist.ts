/** HPERSIST key FIELDS numfields field [field ...] */
import { HASH_TYPE } from '../context/collections.js';
import { fail, failWith } from '../context/replies.js';
import { NO_EXPIRY, type StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { ChangedFields } from './changed-fields.js';
import { FIELD_REPLY } from './expiry-replies.js';
import { parseFieldList } from './field-arguments.js';
import { FIELDS_BLOCK } from './fields.js';

export const hpersist = defineStorageCommand({
  id: 624,
  name: 'hpersist',
  arity: -5,
  route: 'key',
  flags: ['write', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'update']],
  group: 'hash',
  since: '7.4.0',
  summary: 'Removes the expiry of fields of a hash.',
  complexity: 'O(log N) for each field, where N is the size of the hash.',
  arguments: [KEY, FIELDS_BLOCK],
  notifications: { stored: 'hpersist' },
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  const hash = keyspace.writeCollection(1, HASH_TYPE);
  if (hash === undefined) return fail(context, 'WRONG_TYPE');
  const list = parseFieldList(request);
  if (typeof list === 'string') return failWith(context, list);
  const fields = new ChangedFields(context, hash);
  fields.mutation.assumeNoGrowth();
  reply.arrayHeader(list.count);
  for (let i = 0; i < list.count; i++) {
    const field = fields.find(list.first + i);
    if (field === undefined) reply.integer(FIELD_REPLY.missing);
    else if (field.score === NO_EXPIRY) reply.integer(FIELD_REPLY.noExpiry);
    else {
      fields.setExpiry(field, NO_EXPIRY);
      reply.integer(FIELD_REPLY.changed);
    }
  }
  keyspace.mutate(fields.mutation);
  return 'done';
}
