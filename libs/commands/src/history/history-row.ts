import type { ReplyWriter } from '#libs/protocol/resp';
import { type ReplyMap, writeData } from '../context/reply-data.js';
import { STRING_TYPE } from '../context/storage-context.js';
import { typeNameOf } from '../module-types/registry.js';
import type { AuthoredRow, ChangeAuthor } from './entry-history.js';

/** Writes one change as a map. */
export function writeHistoryRow(reply: ReplyWriter, row: AuthoredRow, showsAuthor: boolean): void {
  const { ms, sequence, cause, epoch, expiresAtMs, author } = row;
  writeData(reply, {
    at_ms: ms || null,
    cause,
    version: epoch === 0 ? null : `${epoch}-${sequence}`,
    expires_at_ms: expiresAtMs || null,
    ...valueFields(row),
    ...(showsAuthor && author !== undefined && authorFields(author)),
  });
}

function valueFields({ cause, type, valueLength, value }: AuthoredRow): ReplyMap {
  if (cause !== 'set' && cause !== 'found') return {};
  return {
    type: typeNameOf(type),
    // The size of a large collection is not recorded.
    value_bytes: type !== STRING_TYPE && valueLength === 0 ? null : valueLength,
    value: type === STRING_TYPE ? value : undefined,
  };
}

function authorFields(author: ChangeAuthor): ReplyMap {
  if (author.kind !== 'client') return { author: author.kind };
  const { kind, user, address, name, command, via } = author;
  return { author: kind, user, addr: address, name, command, via: via || undefined };
}
