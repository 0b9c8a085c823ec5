import { writeData } from '../context/reply-data.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { ABSENT, NO_EXPIRY, STRING_TYPE, type StorageContext } from '../context/storage-context.js';
import { typeNameOf } from '../module-types/registry.js';

/**
 * HENTRY key: a map of the entry's metadata, or nil. It does not count as a use. Times are in Unix milliseconds, and
 * nil if the store does not track them. `ttl_ms` is -1 for an entry without an expiry.
 */
export const hentry = defineStorageCommand({
  id: 930,
  name: 'hentry',
  arity: 2,
  route: 'key',
  needsPrimary: true,
  flags: ['readonly', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RO']],
  group: 'hypercache',
  since: 'hypercache',
  summary: 'Returns type, size, version, time to live, and times of creation and last change of a key.',
  complexity: 'O(1)',
  arguments: [KEY],
  execute,
});

function execute({ keyspace, reply, nowMs }: StorageContext): Outcome {
  const ref = keyspace.peek(1);
  if (ref === ABSENT) {
    reply.nullBulk();
    return 'done';
  }
  const createdAtMs = keyspace.createdAtMs(1, ref);
  const modifiedAtMs = keyspace.modifiedAtMs(1, ref);
  const effectiveExpiryMs = keyspace.effectiveExpiryMs(1, ref);
  const { bytes } = keyspace.usage(1, ref);
  const { type, keyLength, valueLength, version } = keyspace.view(ref);
  writeData(reply, {
    type: typeNameOf(type),
    key_bytes: keyLength,
    // The entry of a large collection holds only the root of its trees.
    value_bytes: type === STRING_TYPE ? valueLength : bytes - keyLength,
    version,
    ttl_ms: effectiveExpiryMs === NO_EXPIRY ? -1 : Math.max(0, effectiveExpiryMs - nowMs),
    created_at_ms: createdAtMs || null,
    modified_at_ms: modifiedAtMs || null,
  });
  return 'done';
}
