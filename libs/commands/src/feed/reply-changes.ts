/** Writes changes as stream entries: an id, followed by alternating field names and values. */
import { CHANGE_FLAGS, type ChangeId, ChangeReader, compareIds, FIRST_ID, idText } from '#libs/data/change-feed';
import { ALL_DATABASES, hexText, NO_BYTES, TRACE_ID_BYTES, utf8Bytes } from '#libs/foundation/kernel';
import type { ReplyWriter } from '#libs/protocol/resp';
import { detailsOf } from './change-details.js';
import type { FeedOutcome, FeedPart } from './feed-request.js';

export const NO_CHANGES: FeedPart = { upTo: FIRST_ID, changes: NO_BYTES, count: 0 };

const reader = new ChangeReader();

export function replyChanges(reply: ReplyWriter, { changes, count, gone = [] }: FeedPart): void {
  reply.arrayHeader(count + gone.length);
  reader.open(changes);
  let next = 0;
  while (reader.advance()) {
    while (next < gone.length && compareIds(gone[next], reader) < 0) replyGone(reply, gone[next++]);
    replyChange(reply, reader);
  }
  while (next < gone.length) replyGone(reply, gone[next++]);
}

/** Replies with the error for a failed read. */
export function replyNoChanges(reply: ReplyWriter, outcome: Extract<FeedOutcome, { ok: false }>): void {
  if (outcome.reason === 'trimmed') {
    return reply.error(`TRIMMED first=${idText(outcome.first)} earlier changes are no longer kept`);
  }
  if (outcome.reason === 'stopping') return reply.nullArray();
  if (outcome.reason === 'busy') return reply.error('BUSY too many readers of change feeds');
  reply.error('CLUSTERDOWN a storage node whose changes are needed does not answer');
}

/** Writes a pending change that is no longer retained, as Redis does for a deleted stream entry. */
function replyGone(reply: ReplyWriter, id: ChangeId): void {
  reply.arrayHeader(2);
  reply.bulkText(idText(id));
  reply.nullArray();
}

function replyChange(reply: ReplyWriter, change: ChangeReader): void {
  const { buffer, flags, database, expiresAtMs, transaction } = change;
  const hasKey = change.cause !== 'cleared';
  const hasValue = (flags & CHANGE_FLAGS.value) !== 0;
  const hasOldValue = (flags & CHANGE_FLAGS.oldValue) !== 0;
  const details = Object.entries(detailsOf(change));
  const optional = [hasKey, database !== ALL_DATABASES, expiresAtMs > 0, hasValue, hasOldValue, change.hasTrace];
  const fields = 5 + optional.filter(Boolean).length + details.length + (transaction === undefined ? 0 : 1);
  reply.arrayHeader(2);
  reply.bulkText(idText(change));
  reply.arrayHeader(fields * 2);
  text(reply, 'cause', change.cause);
  if (hasKey) bytes(reply, 'key', buffer, change.keyOffset, change.keyLength);
  if (database !== ALL_DATABASES) text(reply, 'database', String(database));
  text(reply, 'partition', String(change.partition));
  text(reply, 'epoch', String(change.epoch));
  text(reply, 'sequence', String(change.position));
  text(reply, 'version', String(change.version));
  if (expiresAtMs > 0) text(reply, 'expires_at_ms', String(expiresAtMs));
  if (hasValue) bytes(reply, 'value', buffer, change.valueOffset, change.valueLength);
  if (hasOldValue) bytes(reply, 'old_value', buffer, change.oldOffset, change.oldLength);
  for (const [name, value] of details) {
    reply.bulkText(name);
    reply.bulk(utf8Bytes(value === true ? '1' : typeof value === 'string' ? value : JSON.stringify(value)));
  }
  if (transaction !== undefined) text(reply, 'transaction', transaction);
  if (!change.hasTrace) return;
  text(reply, 'trace_id', hexText(buffer.subarray(change.traceOffset, change.traceOffset + TRACE_ID_BYTES)));
}

function text(reply: ReplyWriter, name: string, value: string): void {
  reply.bulkText(name);
  reply.bulkText(value);
}

function bytes(reply: ReplyWriter, name: string, buffer: Uint8Array, offset: number, length: number): void {
  reply.bulkText(name);
  reply.bulk(buffer, offset, length);
}
