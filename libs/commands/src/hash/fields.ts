/** The code shared by the hash commands: argument descriptions, and finding and returning fields. */
import type { ReplyWriter } from '#libs/protocol/resp';
import type { Request } from '../arguments/request.js';
import type { Collection, Element } from '../context/collections.js';
import { VALUE } from '../table/argument-docs.js';
import type { ArgumentDoc } from '../table/command-row.js';

export const FIELD: ArgumentDoc = { name: 'field', type: 'string' };
export const FIELD_VALUES: ArgumentDoc = {
  name: 'field_value',
  type: 'block',
  multiple: true,
  arguments: [FIELD, VALUE],
};
/** `FIELDS numfields field [field ...]` */
export const FIELDS_BLOCK: ArgumentDoc = {
  name: 'fields',
  type: 'block',
  token: 'FIELDS',
  arguments: [
    { name: 'numfields', type: 'integer' },
    { ...FIELD, multiple: true },
  ],
};

/** Finds the field that an argument names. */
export function findField(hash: Collection, { buffer, offsets, lengths }: Request, index: number): Element | undefined {
  return hash.find(buffer, offsets[index], lengths[index]);
}

/** Replies with a field's value, or with nil for a missing field. */
export function replyValue(reply: ReplyWriter, field: Element | undefined): void {
  if (field === undefined) reply.nullBulk();
  else reply.bulk(field.valueBuffer, field.valueOffset, field.valueLength);
}
