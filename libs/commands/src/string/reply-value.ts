import { BOUNDS } from '#libs/foundation/kernel';
import type { EntryRef, EntryView, StorageContext } from '../context/storage-context.js';

/** Answers an entry's value; a large one stays where it lies until it has been sent. Only one value of a reply may go this way. */
export function replyValue({ keyspace, reply }: StorageContext, ref: EntryRef, view: EntryView): void {
  const { buffer, valueOffset, valueLength } = view;
  if (valueLength >= BOUNDS.largeBytes && keyspace.share(ref)) reply.zeroCopyBulk(buffer, valueOffset, valueLength);
  else reply.bulk(buffer, valueOffset, valueLength);
}
