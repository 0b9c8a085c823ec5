/**
 * The `entries-read` and `lag` of a consumer group. A group counts the entries that it reads. That count is invalid once
 * an unread entry is deleted or trimmed, and can then be recovered only at either end of the stream.
 */
import type { ReplyMap } from '../context/reply-data.js';
import { type Int64, plus } from './int64.js';
import { compareIds, idText, isMinId, type StreamId } from './stream-id.js';
import type { Group, StreamHeader } from './stream-layout.js';

export interface StreamExtent extends StreamHeader {
  readonly length: number;
  /** The id of the first entry, or 0-0 if there is none. */
  readonly firstId: StreamId;
}

/** Returns the group after it has read the next entry, which has this id. */
export function afterReading(stream: StreamExtent, group: Group, id: StreamId): Group {
  const { name, lastId, entriesRead, isIndexed } = group;
  const isContiguous = compareIds(lastId, stream.firstId) >= 0 && !hasDeletionsFrom(stream, lastId);
  const count = entriesRead !== undefined && isContiguous ? plus(entriesRead, 1) : entriesAddedUpTo(stream, id);
  return { name, lastId: id, entriesRead: count, isIndexed };
}

/** Returns the number of entries that the group has not read yet, or undefined if that is unknown. */
export function lagOf(stream: StreamExtent, { lastId, entriesRead }: Group): Int64 | undefined {
  const { length, firstId, maxDeletedId, entriesAdded } = stream;
  if (length === 0) return 0;
  if (compareIds(lastId, firstId) < 0 && compareIds(maxDeletedId, firstId) < 0) return length;
  const isCounted = entriesRead !== undefined && !hasDeletionsFrom(stream, lastId);
  const read = isCounted ? entriesRead : entriesAddedUpTo(stream, lastId);
  return read === undefined ? undefined : plus(entriesAdded, -read);
}

function hasDeletionsFrom({ maxDeletedId }: StreamExtent, id: StreamId): boolean {
  return !isMinId(maxDeletedId) && compareIds(id, maxDeletedId) <= 0;
}

/** Returns how many entries were ever added up to an id that is not before the first entry, if that is known. */
function entriesAddedUpTo(stream: StreamExtent, id: StreamId): Int64 | undefined {
  const { length, firstId, lastId, maxDeletedId, entriesAdded } = stream;
  if (compareIds(id, lastId) === 0) return entriesAdded;
  const isFirstOfWhole = compareIds(id, firstId) === 0 && compareIds(maxDeletedId, firstId) < 0;
  return isFirstOfWhole ? plus(entriesAdded, 1 - length) : undefined;
}

/** The fields of XINFO that show how far a group has read. */
export function progressFields(extent: StreamExtent, group: Group): ReplyMap {
  const lag = lagOf(extent, group) ?? null;
  return { 'last-delivered-id': idText(group.lastId), 'entries-read': group.entriesRead ?? null, lag };
}
