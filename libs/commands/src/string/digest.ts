import { fail, failWith } from '../context/replies.js';
import { ABSENT, NO_DIGESTS, type StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { bytesOf, stringValue } from './string-value.js';

/** DIGEST key: the hash that IFDEQ and IFDNE compare. */
export const digest = defineStorageCommand({
  id: 325,
  name: 'digest',
  arity: 2,
  route: 'key',
  flags: ['readonly', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  dependsOnlyOnValue: true,
  group: 'string',
  since: '8.4.0',
  summary: 'Returns the 64-bit XXH3 hash of a string value, as 16 hexadecimal digits.',
  complexity: 'O(N) where N is the length of the value.',
  arguments: [KEY],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, digests } = context;
  if (digests === undefined) return failWith(context, NO_DIGESTS);
  const ref = keyspace.lookup(1);
  const value = stringValue(context, ref);
  if (value === undefined) return fail(context, 'WRONG_TYPE');
  if (ref === ABSENT) reply.nullBulk();
  else reply.bulkText(digests.xxh3(bytesOf(value)));
  return 'done';
}
