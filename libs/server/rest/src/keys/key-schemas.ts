/** The replies of the routes for keys. Only the OpenAPI document loads this module; other code uses its types. */
import { TYPE_NAMES } from '#libs/commands';
import {
  base64,
  choice,
  count,
  decimal,
  dictionary,
  encoding,
  having,
  integer,
  KEY_FIELDS,
  list,
  model,
  NEXT_CURSOR,
  nullable,
  object,
  optional,
  type Static,
  text,
  TTL_LEFT,
} from '../http/schema.js';
import { KeyDetails } from './key-details.js';

export const EntryReply = model('Entry', 'An entry as JSON.', {
  key: base64('The key in base64.', 'dXNlcjox'),
  value: base64('The value in base64.', 'aGVsbG8='),
  encoding: choice(['base64'], 'Always base64.'),
  etag: text('The version, without quotes.', '0001-9f86d081884c7d65'),
  ttl_ms: having(TTL_LEFT, { example: 60_000 }),
  created_at_ms: nullable(
    integer('Creation time in Unix milliseconds; null if the store keeps no timestamps.', 1_767_322_800_123),
  ),
  modified_at_ms: nullable(
    integer(
      'Time of the last change, with a resolution of one second; null if the store keeps no timestamps.',
      1_767_322_807_000,
    ),
  ),
});

export const KeyPageReply = model('KeyPage', 'A page of keys.', {
  keys: list(object('A key.', KEY_FIELDS), 'In no particular order.'),
  next_cursor: NEXT_CURSOR,
});
export type KeyPageReply = Static<typeof KeyPageReply>;

export const MetadataReply = model('KeyMetadata', 'The metadata of a key.', {
  type: choice<string>([...TYPE_NAMES.values()], 'The type of the key.', 'string'),
  ttl_ms: having(TTL_LEFT, { example: 59_957 }),
  length: count('The bytes of a string, the elements of a collection, or the bytes in memory of another type.', 3),
  preview: optional(base64('The first bytes of a string, in base64.', 'QWRh')),
  ...KeyDetails.properties,
});
export type MetadataReply = Static<typeof MetadataReply> & Static<typeof KeyDetails>;

const SIZES = {
  bytes: count('The memory of one replica.', 52_000),
  disk_bytes: count('The values that are only in the disk tier.'),
};
const FIGURES = {
  ...SIZES,
  keys: count('The number of keys.', 400),
  sampled_keys: count('The keys in the sample. The numbers of keys are exact if this equals `keys`.', 400),
  estimated_collections: count(
    'The large collections whose size was estimated. `bytes` is exact only if this is 0 and all keys were sampled.',
  ),
  no_expiry_keys: count('The keys that never expire.', 100),
  no_expiry_share: decimal('Their share of `bytes`, from 0 to 1.', 0.25),
  types: dictionary(count('Keys.'), 'The keys of each type.', { hash: 400 }),
};
const database = count('Its database.');
const Prefix = object('A prefix.', {
  prefix: text('If it equals the requested prefix, it stands for the keys without a further separator.', 'user:'),
  prefix_encoding: encoding('How the prefix is written.'),
  database,
  ...FIGURES,
});
const LargeKey = object('A key.', { ...KEY_FIELDS, database, type: text('Its type.'), ...SIZES });

export const MemoryReply = model('MemoryByPrefix', 'Estimates for all keys with the requested prefix.', {
  ...FIGURES,
  prefixes: list(Prefix, 'Largest first.'),
  large_key_count: count('The keys of at least 1 MiB.'),
  large_keys: list(LargeKey, 'The largest of them.', []),
});

export const UnlinkedReply = model('Unlinked', 'The outcome.', {
  keys: count('The keys that were deleted, or would be.', 1200),
});
