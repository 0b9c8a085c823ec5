/**
 * Reads the hashes that Redis 8.10 stores with a template: a list of fields that many hashes share. A file defines each
 * template once, before the keys. A payload has the fields before the values. The result is an ordinary hash.
 */
import { ByteStrings } from './byte-strings.js';
import { check } from './format.js';
import type { Int64 } from './int64.js';
import { countedItems, integerOf, type Items } from './items.js';
import { ListpackItems } from './listpack.js';
import type { RdbReader } from './rdb-reader.js';
import type { RdbHash } from './value.js';

/** The number that precedes the fields in a payload. */
const FIELD_FORMS = { listpack: 0, strings: 1 } as const;

/** Reads the record that defines a template in a file. Returns its id and its fields. */
export function readTemplate(input: RdbReader): [id: Int64, fields: ByteStrings] {
  return [input.unsigned(), fieldsFrom(input, strings(input, input.count()))];
}

/** The listpack has the template's id and then the values. */
export function readListpackTemplateHash(input: RdbReader, hasFields: boolean): RdbHash {
  const fields = hasFields ? readFields(input) : undefined;
  const items = new ListpackItems(input.string());
  const id = integerOf(items.next());
  return hashOf(input, fields ?? templateOf(input, id), items);
}

export function readArrayTemplateHash(input: RdbReader, hasFields: boolean): RdbHash {
  const fields = hasFields ? readFields(input) : templateOf(input, input.unsigned());
  return hashOf(input, fields, strings(input, fields.count));
}

function readFields(input: RdbReader): ByteStrings {
  const form = input.unsigned();
  if (form === FIELD_FORMS.listpack) return fieldsFrom(input, new ListpackItems(input.string()));
  check(form === FIELD_FORMS.strings, 'the fields of a hash template have an unknown encoding');
  return fieldsFrom(input, strings(input, input.count()));
}

function strings(input: RdbReader, count: number): Items {
  return countedItems(count, () => input.item());
}

function fieldsFrom(input: RdbReader, items: Items): ByteStrings {
  const fields = new ByteStrings();
  while (items.hasNext()) input.addElement(fields, items.next());
  return fields;
}

function templateOf(input: RdbReader, id: Int64): ByteStrings {
  const fields = input.options.templates?.get(id);
  check(fields !== undefined, 'a hash refers to a template that is not defined');
  input.countBytes(fields.offsetOf(fields.count));
  return fields;
}

/** Hashes of one template share its `fields`. */
function hashOf(input: RdbReader, fields: ByteStrings, items: Items): RdbHash {
  const values = new ByteStrings();
  while (items.hasNext()) values.add(input.admit(items.next()));
  check(values.count === fields.count, 'a hash has another number of values than its template has fields');
  return { type: 'hash', fields, values, expiries: new Array<number>(fields.count).fill(0) };
}
