/** HEXPIRE and its family: `key time [NX | XX | GT | LT] FIELDS numfields field [field ...]`. */
import { HASH_TYPE } from '../context/collections.js';
import { fail, failWith } from '../context/replies.js';
import { NO_EXPIRY, type StorageContext } from '../context/storage-context.js';
import { oneOf, word } from '../table/argument-docs.js';
import type { ArgumentDoc } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { ChangedFields } from './changed-fields.js';
import { FIELD_REPLY } from './expiry-replies.js';
import { type FieldGrammar, parseFieldOptions, parseFieldTime, type TimeUnit } from './field-arguments.js';

export const EXPIRE_FIELDS_CONDITION: ArgumentDoc = oneOf(
  'condition',
  [word('NX'), word('XX'), word('GT'), word('LT')],
  { optional: true },
);

export const EXPIRY_DIFFERENCES = 'Argument order and errors are those of Redis 8.';

const GRAMMAR: FieldGrammar = {
  from: 3,
  step: 1,
  conditions: { names: ['nx', 'xx', 'gt', 'lt'], error: 'ERR Multiple condition flags specified' },
};

/** A time that has passed deletes the fields. */
export function expireFields(context: StorageContext, unit: TimeUnit): Outcome {
  const { keyspace, reply, nowMs } = context;
  const hash = keyspace.writeCollection(1, HASH_TYPE);
  if (hash === undefined) return fail(context, 'WRONG_TYPE');
  const expiresAtMs = parseFieldTime(context, 2, unit);
  if (typeof expiresAtMs === 'string') return failWith(context, expiresAtMs);
  const options = parseFieldOptions(context, GRAMMAR);
  if (typeof options === 'string') return failWith(context, options);
  const fields = new ChangedFields(context, hash);
  const isPast = expiresAtMs <= nowMs;
  if (isPast) keyspace.noteMissedDeletion(1);
  if (isPast) fields.mutation.notify('hdel');
  reply.arrayHeader(options.count);
  for (let i = 0; i < options.count; i++) {
    const field = fields.find(options.first + i);
    if (field === undefined) reply.integer(FIELD_REPLY.missing);
    else if (!conditionHolds(options.condition, field.score, expiresAtMs)) reply.integer(FIELD_REPLY.conditionFailed);
    else {
      if (isPast) fields.remove(field);
      else fields.setExpiry(field, expiresAtMs);
      reply.integer(isPast ? FIELD_REPLY.deleted : FIELD_REPLY.changed);
    }
  }
  keyspace.mutate(fields.mutation);
  return 'done';
}

/** No expiry counts as later than any time. */
function conditionHolds(condition: string | undefined, currentMs: number, nextMs: number): boolean {
  const hasExpiry = currentMs !== NO_EXPIRY;
  if (condition === 'nx') return !hasExpiry;
  if (condition === 'xx') return hasExpiry;
  if (condition === 'gt') return hasExpiry && nextMs > currentMs;
  return condition !== 'lt' || !hasExpiry || nextMs < currentMs;
}
