/** BITFIELD treats a string as integers of any width at any bit offset. */
import type { Request } from '../arguments/request.js';
import { fail, failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY, oneOf, word } from '../table/argument-docs.js';
import { type ArgumentDoc, ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { stringValue } from '../string/string-value.js';
import { writeRange } from '../string/write-range.js';
import { OFFSET } from './bit-arguments.js';
import { endByte, FieldEditor } from './field-editor.js';
import { type FieldOperation, isWrite, parseOperations } from './field-operations.js';

const FIELD: readonly ArgumentDoc[] = [{ name: 'encoding', type: 'string' }, OFFSET];
export const GET_FIELD: ArgumentDoc = { name: 'encoding_offset', type: 'block', token: 'GET', arguments: FIELD };
const WRITE_FIELD: ArgumentDoc = {
  name: 'write',
  type: 'block',
  arguments: [
    oneOf('wrap_sat_fail', [word('WRAP'), word('SAT'), word('FAIL')], { token: 'OVERFLOW', optional: true }),
    oneOf('write_operation', [writeDoc('SET', 'value'), writeDoc('INCRBY', 'increment')]),
  ],
};

/** BITFIELD key [GET encoding offset | [OVERFLOW rule] <SET | INCRBY> encoding offset number] ... */
export const bitfield = defineStorageCommand({
  id: 855,
  name: 'bitfield',
  arity: -2,
  route: 'key',
  flags: ['write', 'denyoom'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'access', 'update', 'variable_flags']],
  keyAccessOf: (request) => (onlyReads(request) ? ['RO', 'access'] : ['RW', 'access', 'update']),
  notifications: { stored: 'setbit' },
  group: 'bitmap',
  since: '3.2.0',
  summary: 'Reads, sets and increments integer fields in a string.',
  differences: 'One command has at most 262,144 operations.',
  complexity: 'O(N) where N is the distance between the written fields, or the length of the string if it is copied.',
  arguments: [KEY, oneOf('operation', [GET_FIELD, WRITE_FIELD], { optional: true, multiple: true })],
  execute,
});

function writeDoc(token: string, operand: string): ArgumentDoc {
  return {
    name: `encoding_offset_${operand}`,
    type: 'block',
    token,
    arguments: [...FIELD, { name: operand, type: 'integer' }],
  };
}

function onlyReads(request: Request): boolean {
  const operations = parseOperations(request);
  return typeof operations !== 'string' && !operations.some(isWrite);
}

function execute(context: StorageContext): Outcome {
  const operations = parseOperations(context.request);
  return typeof operations === 'string' ? failWith(context, operations) : runOperations(context, operations);
}

export function runOperations(context: StorageContext, operations: readonly FieldOperation[]): Outcome {
  const { keyspace, reply } = context;
  const writes = operations.filter(isWrite);
  const ref = writes.length > 0 ? keyspace.lookupForWrite(1) : keyspace.lookup(1);
  const value = stringValue(context, ref);
  if (value === undefined) return fail(context, 'WRONG_TYPE');
  const end = writes.reduce((highest, field) => Math.max(highest, endByte(field)), 0);
  const start = writes.reduce((lowest, field) => Math.min(lowest, field.offset >>> 3), end);
  if (end > context.limits.maxValueBytes) return fail(context, 'STRING_TOO_LONG');
  const editor = new FieldEditor(value, start, end);
  const results = operations.map((operation) => editor.run(operation));
  // As in Redis, even a write that fails with OVERFLOW FAIL extends the string.
  const mustStore = editor.hasChanged || end > value.valueLength;
  if (mustStore && !writeRange(context, ref, start, editor.patch)) return 'done';
  reply.arrayHeader(results.length);
  for (const result of results) {
    if (result === undefined) reply.nullBulk();
    else reply.integer(result);
  }
  return 'done';
}
