/** HSETEX key [NX | XX] [FNX | FXX] [EX s | PX ms | EXAT s | PXAT ms | KEEPTTL] FIELDS numfields field value ...: 1 if set, else 0. */
import type { Request } from '../arguments/request.js';
import { type Collection, HASH_TYPE } from '../context/collections.js';
import { fail, failWith } from '../context/replies.js';
import { NO_EXPIRY, type StorageContext } from '../context/storage-context.js';
import { expirationDoc, KEY, oneOf, word } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { type FieldGrammar, type FieldOptions, parseFieldOptions } from './field-arguments.js';
import { FIELD_VALUES, FIELDS_BLOCK, findField } from './fields.js';

export const hsetex = defineStorageCommand({
  id: 627,
  name: 'hsetex',
  arity: -6,
  route: 'key',
  flags: ['write', 'denyoom', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'update']],
  group: 'hash',
  since: '8.0.0',
  summary: 'Sets fields of a hash together with their expiry.',
  complexity: 'O(log N) for each field, where N is the size of the hash.',
  arguments: [
    KEY,
    oneOf('key-condition', [word('NX'), word('XX')], { optional: true }),
    oneOf('condition', [word('FNX'), word('FXX')], { optional: true }),
    expirationDoc(word('KEEPTTL')),
    { ...FIELDS_BLOCK, arguments: [{ name: 'numfields', type: 'integer' }, FIELD_VALUES] },
  ],
  notifications: { stored: 'hset' },
  execute,
});

const GRAMMAR: FieldGrammar = {
  from: 2,
  step: 2,
  conditions: { names: ['fnx', 'fxx'], error: 'ERR Only one of FXX or FNX arguments can be specified' },
  hasKeyCondition: true,
  insteadOfTime: 'keepttl',
};

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request, nowMs } = context;
  const { buffer, offsets, lengths } = request;
  const options = parseFieldOptions(context, GRAMMAR);
  if (typeof options === 'string') return failWith(context, options);
  const hash = keyspace.writeCollection(1, HASH_TYPE);
  if (hash === undefined) return fail(context, 'WRONG_TYPE');
  if (!conditionHolds(hash, request, options)) {
    reply.integer(0);
    return 'done';
  }
  const { first, count, expiry } = options;
  const hasTime = typeof expiry === 'number';
  const mutation = keyspace.mutation(1, HASH_TYPE);
  mutation.notify('hset');
  // With a time in the past, Redis sets the fields and deletes them again. It reports both steps, even for new fields.
  const removal = hasTime && expiry <= nowMs ? keyspace.mutation(1, HASH_TYPE) : undefined;
  if (removal !== undefined) removal.notify('hdel');
  else if (hasTime) mutation.notify('hexpire');
  for (let i = first; i < first + 2 * count; i += 2) {
    const keptMs = expiry === 'keepttl' ? findField(hash, request, i)?.score : NO_EXPIRY;
    mutation.put(buffer, offsets[i], lengths[i], buffer, offsets[i + 1], lengths[i + 1], hasTime ? expiry : keptMs);
    removal?.remove(buffer, offsets[i], lengths[i]);
  }
  if (keyspace.mutate(mutation, removal)) reply.integer(1);
  return 'done';
}

/** NX and XX apply to the key. FNX requires that none of the fields exists, and FXX that all of them do. */
function conditionHolds(hash: Collection, request: Request, options: FieldOptions): boolean {
  const { first, count, condition, keyCondition } = options;
  if (keyCondition === (hash.count > 0 ? 'nx' : 'xx')) return false;
  if (condition === undefined) return true;
  for (let i = 0; i < count; i++) {
    const exists = findField(hash, request, first + 2 * i) !== undefined;
    if (exists !== (condition === 'fxx')) return false;
  }
  return true;
}
