import { latin1Bytes } from '#libs/foundation/kernel';
import type { ReplyWriter } from '#libs/protocol/resp';
import { STRING_TYPE } from '../context/storage-context.js';
import { typeNameOf } from '../module-types/registry.js';
import type { AuthoredRow, ChangeAuthor } from './entry-history.js';

/** Texts have one character per byte. */
type Field = readonly [name: string, value: string | number | Uint8Array | null];

/** Writes one change as a map. */
export function writeHistoryRow(reply: ReplyWriter, row: AuthoredRow, showsAuthor: boolean): void {
  const { ms, sequence, cause, epoch, expiresAtMs, author } = row;
  writeFields(reply, [
    ['at_ms', ms || null],
    ['cause', cause],
    ['version', epoch === 0 ? null : `${epoch}-${sequence}`],
    ['expires_at_ms', expiresAtMs || null],
    ...valueFields(row),
    ...(showsAuthor && author !== undefined ? authorFields(author) : []),
  ]);
}

export function writeFields(reply: ReplyWriter, fields: readonly Field[]): void {
  reply.mapHeader(fields.length);
  for (const [name, value] of fields) {
    reply.bulkText(name);
    if (value === null) reply.nullBulk();
    else if (typeof value === 'number') reply.integer(value);
    else reply.bulk(typeof value === 'string' ? latin1Bytes(value) : value);
  }
}

function valueFields({ cause, type, valueLength, value }: AuthoredRow): Field[] {
  if (cause !== 'set' && cause !== 'found') return [];
  const fields: Field[] = [
    ['type', typeNameOf(type)],
    // The size of a large collection is not recorded.
    ['value_bytes', type !== STRING_TYPE && valueLength === 0 ? null : valueLength],
  ];
  return value !== undefined && type === STRING_TYPE ? [...fields, ['value', value]] : fields;
}

function authorFields(author: ChangeAuthor): Field[] {
  if (author.kind !== 'client') return [['author', author.kind]];
  const { kind, user, address, name, command, via } = author;
  const fields = Object.entries({ author: kind, user, addr: address, name, command });
  return via === '' ? fields : [...fields, ['via', via]];
}
