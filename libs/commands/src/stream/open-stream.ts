/** Opens the stream of a key argument. */
import { type Collection, STREAM_TYPE } from '../context/collections.js';
import { fail } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { StreamChanges } from './stream-changes.js';
import { Stream } from './stream.js';

/** Returns undefined after replying with WRONGTYPE. */
export function readStream(context: StorageContext, keyIndex: number): Stream | undefined {
  return streamOrError(context, context.keyspace.readCollection(keyIndex, STREAM_TYPE));
}

/** Like {@link readStream}, but counts no hit or miss. */
export function readStreamForWrite(context: StorageContext, keyIndex: number): Stream | undefined {
  return streamOrError(context, context.keyspace.writeCollection(keyIndex, STREAM_TYPE));
}

/** Opens a key again after a change. The command must already have checked its type. */
export function reopenStream({ keyspace }: StorageContext, keyIndex: number): Stream {
  return new Stream(keyspace.writeCollection(keyIndex, STREAM_TYPE)!);
}

/** Like {@link reopenStream}, for a read. It counts no further use. */
export function viewStream({ keyspace, database }: StorageContext, keyIndex: number): Stream {
  const elements = keyspace.viewCollection(keyIndex, keyspace.lookupInDatabase(keyIndex, database), STREAM_TYPE)!;
  return new Stream(elements, elements.hint);
}

export function changeStream({ keyspace }: StorageContext, keyIndex: number): StreamChanges {
  return new StreamChanges(keyspace, keyspace.mutation(keyIndex, STREAM_TYPE));
}

/** Starts a change that leaves the entries as they are. As in Redis, it does not fail a WATCH. */
export function changeStreamState({ keyspace }: StorageContext, keyIndex: number): StreamChanges {
  const mutation = keyspace.mutation(keyIndex, STREAM_TYPE);
  mutation.hideFromWatch();
  return new StreamChanges(keyspace, mutation);
}

function streamOrError(context: StorageContext, elements: Collection | undefined): Stream | undefined {
  if (elements !== undefined) return new Stream(elements, elements.hint);
  fail(context, 'WRONG_TYPE');
  return undefined;
}
