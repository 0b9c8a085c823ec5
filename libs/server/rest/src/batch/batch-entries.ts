/** The bodies of batches. */
import {
  between,
  count,
  encoding,
  having,
  integer,
  KEY_FIELDS,
  list,
  model,
  optional,
  requestModel,
  type Shape,
  type Static,
  text,
  TTL_LEFT,
} from '../http/schema.js';
import { allowing, ANY_LIST, checkedAs } from '../http/validation.js';
import { Problem } from '../problems/problem-schema.js';
import { REST_BOUNDS } from '../rest-options.js';

const { maxBatchEntries, maxTtlMs } = REST_BOUNDS;
const KEY = { key: KEY_FIELDS.key, key_encoding: optional(KEY_FIELDS.key_encoding) };

export const KeyEntry = requestModel('KeyEntry', 'A key to delete.', KEY);
export type KeyEntry = Static<typeof KeyEntry>;

export const GetEntry = requestModel('GetEntry', 'A key to read.', {
  encoding: optional(encoding('The preferred encoding of the value.')),
  ...KEY,
});

export const SetEntry = requestModel('SetEntry', 'An entry to write.', {
  value: text('The value.'),
  ttl_ms: optional(
    allowing(
      `an integer from 1 to ${maxTtlMs}`,
      between(1, maxTtlMs, integer('Time to live. Defaults to that of the store.')),
    ),
  ),
  ...KEY,
  encoding: optional(encoding('How the value is written.')),
});
export type SetEntry = Static<typeof SetEntry>;

/** The entries are checked one by one, after the list. */
function batchOf<E>(name: string, entry: Shape<E>) {
  const size = { minItems: 1, maxItems: maxBatchEntries };
  const shown = having(list(entry, 'Executed one by one.'), size);
  const entries = checkedAs(having(ANY_LIST, size), `a list of 1 to ${maxBatchEntries} entries`, shown);
  return { body: requestModel(name, 'A batch.', { entries }), entry };
}

export type Batch<E> = ReturnType<typeof batchOf<E>>;
export const BATCH_GET = batchOf('BatchGet', GetEntry);
export const BATCH_SET = batchOf('BatchSet', SetEntry);
export const BATCH_DELETE = batchOf('BatchDelete', KeyEntry);
export const BATCH_DESCRIBE = batchOf('BatchDescribe', KeyEntry);

const BatchResult = model('BatchResult', 'The result for one entry.', {
  ...KEY_FIELDS,
  status: integer('The status that a request for this entry alone would have had.'),
  value: optional(text('The value of an entry that was read.')),
  encoding: optional(encoding('The encoding of the value: base64 if it is not UTF-8.')),
  etag: optional(text('The version, without quotes.')),
  ttl_ms: optional(TTL_LEFT),
  type: optional(text('The type of a key that was described.')),
  memory_bytes: optional(count('The memory of one replica of a key that was described.')),
  error: optional(Problem),
});
export type BatchResult = Static<typeof BatchResult>;

export const BatchReply = model('BatchReply', 'The results of a batch.', {
  results: list(BatchResult, 'In the order of the entries.'),
  failed: count('Results with a status of 400 or more. Missing keys do not count as failures.'),
});
export type BatchReply = Static<typeof BatchReply>;
