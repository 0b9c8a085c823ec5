/** DUMP: serializes a value of any type. */
import { encodePayload } from '#libs/protocol/rdb';
import type { Collection, CollectionType } from '../context/collections.js';
import { failWith } from '../context/replies.js';
import { ABSENT, STRING_TYPE, type StorageContext } from '../context/storage-context.js';
import { TYPE_NAMES } from '../module-types/registry.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { exportCollection } from './export-collection.js';
import { MAX_ELEMENTS, maxDecodedBytes, SIZE_DIFFERENCE } from './payload-limits.js';

export const dump = defineStorageCommand({
  id: 880,
  name: 'dump',
  arity: 2,
  route: 'key',
  absentReply: 'null',
  flags: ['readonly'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  group: 'generic',
  since: '2.6.0',
  summary: 'Returns the value of a key as a payload for RESTORE, without the expiry of the key.',
  differences:
    'It does not count as a use of the key. ' +
    'The payload is uncompressed and has the format of Redis 7.0, which later versions and Valkey also read. That ' +
    'format has no idempotent producers or active times of consumers. HyperCache appends and restores them, but ' +
    'Redis and Valkey ignore them. They assign the stream entries that ' +
    'XNACK had released to a consumer with an empty name. Redis 8.8 and Valkey 9.1 cannot read a stream in that format ' +
    'if a field or value has exactly 16,378, 2,097,146 or 268,435,450 bytes; use MIGRATE or `hypercache export`. ' +
    'A hash with field expiries has the format of Redis 7.4, which Valkey and earlier versions refuse; MIGRATE also serves Valkey 9. ' +
    SIZE_DIFFERENCE,
  complexity: 'O(N) where N is the size of the value.',
  arguments: [KEY],
  tips: ['nondeterministic_output'],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply } = context;
  // A backup reads every key. It must not renew idle times or change the order of eviction.
  const ref = keyspace.peek(1);
  if (ref === ABSENT) return replyNil(context);
  const { type, buffer, valueOffset, valueLength } = keyspace.view(ref);
  if (!TYPE_NAMES.has(type)) return failWith(context, 'ERR the value has a type of a later release');
  let payload: Uint8Array;
  if (type === STRING_TYPE) {
    payload = encodePayload({ type: 'string', bytes: buffer.subarray(valueOffset, valueOffset + valueLength) });
  } else {
    const collection = keyspace.viewCollection(1, ref, type as CollectionType)!;
    // All fields of a hash may have expired.
    if (collection.count === 0) return replyNil(context);
    const excess = excessOf(collection, maxDecodedBytes(context));
    if (excess !== undefined) return failWith(context, `ERR the value has more than ${excess}`);
    payload = encodePayload(exportCollection(collection, type as CollectionType, context));
  }
  reply.bulk(payload, 0, payload.length);
  return 'done';
}

function replyNil({ reply }: StorageContext): Outcome {
  reply.nullBulk();
  return 'done';
}

/** Names the limit that a collection exceeds, if any. */
function excessOf(collection: Collection, maxBytes: number): string | undefined {
  if (collection.count > MAX_ELEMENTS) return `${MAX_ELEMENTS} elements`;
  let bytes = 0;
  for (let element = collection.at(0); element !== undefined; element = collection.next()) {
    bytes += element.keyLength + element.valueLength;
    if (bytes > maxBytes) return `${maxBytes} bytes`;
  }
  return undefined;
}
