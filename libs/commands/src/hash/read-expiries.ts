import { HASH_TYPE } from '../context/collections.js';
import { fail, failWith } from '../context/replies.js';
import { NO_EXPIRY, type StorageContext } from '../context/storage-context.js';
import type { Outcome } from '../table/command.js';
import { FIELD_REPLY } from './expiry-replies.js';
import { parseFieldList, type TimeUnit } from './field-arguments.js';
import { findField } from './fields.js';

/** HTTL and its family: `key FIELDS numfields field [field ...]`. Seconds are rounded up. */
export function replyExpiries(context: StorageContext, { unitMs, isRelative }: TimeUnit): Outcome {
  const { reply, request, nowMs, aheadMs } = context;
  const hash = context.keyspace.readCollection(1, HASH_TYPE);
  if (hash === undefined) return fail(context, 'WRONG_TYPE');
  const list = parseFieldList(request);
  if (typeof list === 'string') return failWith(context, list);
  reply.arrayHeader(list.count);
  for (let i = 0; i < list.count; i++) {
    const field = findField(hash, request, list.first + i);
    if (field === undefined) reply.integer(FIELD_REPLY.missing);
    else if (field.score === NO_EXPIRY) reply.integer(FIELD_REPLY.noExpiry);
    else reply.integer(Math.ceil((field.score - (isRelative ? nowMs : aheadMs)) / unitMs));
  }
  return 'done';
}
