import { BOUNDS } from '#libs/foundation/kernel';
import type { EntryRef, EntryView, StorageContext } from '../context/storage-context.js';

/** Writes an entry's value to the reply. A large value is sent from the store's memory, without a copy. */
export function replyValue({ keyspace, reply }: StorageContext, ref: EntryRef, view: EntryView): void {
  const { buffer, valueOffset, valueLength } = view;
  if (valueLength >= BOUNDS.largeBytes && keyspace.share(ref)) reply.zeroCopyBulk(buffer, valueOffset, valueLength);
  else reply.bulk(buffer, valueOffset, valueLength);
}
