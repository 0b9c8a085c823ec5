/** Runs a plain command as a transaction, after its storage node has found that it needs keys that it does not name. */
import {
  consistencyFlags,
  consistencyOf,
  fieldsOfRecord,
  OPERATION_FLAGS,
  OperationsReader,
} from '#libs/protocol/wire';
import type { OperationRouter } from '../../routing/operation-router.js';
import type { CrossPartition, CrossPartitionReply } from './cross-partition.js';

export function runSpanning(
  { router, crossPartition }: { readonly router: OperationRouter; readonly crossPartition: CrossPartition },
  record: Uint8Array,
  onReply: (storeId: number, reply: CrossPartitionReply) => void,
): void {
  const reader = new OperationsReader();
  reader.openRecord(record, 0);
  fieldsOfRecord(reader, router.fields);
  const { storeId, database, flags, trace, tracker, authorId = 0, offset, length } = router.fields;
  const command = record.subarray(offset, offset + length);
  crossPartition.run(
    {
      kind: 'command',
      items: [{ kind: 'command', database, isResp3: (flags & OPERATION_FLAGS.resp3) !== 0, command }],
      storeId,
      levelFlags: consistencyFlags(consistencyOf(flags)),
      trace,
      tracker,
      author: router.authors.withId(authorId),
      awaitsParticipants: true,
    },
    (reply) => onReply(storeId, reply),
  );
}
