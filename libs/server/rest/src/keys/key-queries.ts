/** The queries of the routes for keys. */
import { TYPE_NAMES } from '#libs/commands';
import { DATABASE, matching, query, queryCount, queryDatabase, queryFlag } from '../http/query-fields.js';
import { choice, encoding, having, integer, type Static, text } from '../http/schema.js';
import { allowing } from '../http/validation.js';

/** The encodings of a key in the path. */
const KEY_PATH_ENCODINGS = ['percent', 'base64url'] as const;
export type KeyPathEncoding = (typeof KEY_PATH_ENCODINGS)[number];

export const TIME = 'Unix milliseconds, ISO 8601, or a time before now such as -10m';
export const PATTERN = 'a pattern such as user:*';
export const DEFAULT_PAGE_ELEMENTS = 100;
const MAX_PAGE_ELEMENTS = 1000;
const MAX_PREVIEW_BYTES = 65_536;
const CURSOR = 'the next_cursor of the previous page';
const TYPES = [...TYPE_NAMES.values()];

const ttl = (unit: string, description: string, example: number) =>
  matching(/^[0-9]{1,13}$/, `${unit}, an integer from 1`, having(integer(description, example), { minimum: 1 }));
const ALSO_TTL = ttl('milliseconds', 'Also set the TTL of the key, atomically.', 60_000);

export const KEY_QUERY_FIELDS = {
  encoding: having(choice(KEY_PATH_ENCODINGS, 'How the key is written in the path.'), { default: 'percent' }),
  database: DATABASE,
};
export const KeyQuery = query(KEY_QUERY_FIELDS);
export type KeyQuery = Static<typeof KeyQuery>;

export const GetQuery = query({
  at: allowing(TIME, text('Read the value as of this time, as raw bytes only. Needs a store with history.', '-10m')),
  ...KEY_QUERY_FIELDS,
});

export const PutQuery = query({
  ttl: ttl('seconds', 'Time to live in seconds.', 60),
  ttl_ms: ttl('milliseconds', 'Time to live in milliseconds.', 60_000),
  keep_ttl: queryFlag('Keep the current time to live.', true),
  ...KEY_QUERY_FIELDS,
});
export type PutQuery = Static<typeof PutQuery>;

const path = allowing(
  'a JSON path such as $.name',
  text('A JSONPath or a legacy path. The default is the whole document.', '$.visits'),
);
export const DocumentQuery = query({ path, ...KEY_QUERY_FIELDS });
export const DocumentPutQuery = query({ ttl_ms: ALSO_TTL, ...KEY_QUERY_FIELDS, path });

export const CollectionEditQuery = query({ ttl_ms: ALSO_TTL, ...KEY_QUERY_FIELDS });
export const CollectionQuery = query({
  cursor: allowing(CURSOR, text('The `next_cursor` of the previous page.', '100')),
  element_encoding: encoding('The encoding of the elements.'),
  reverse: queryFlag('Read a sorted set or a stream from its end.'),
  field_ttls: queryFlag('Add the TTL of each field of a hash, if the caller may run HPTTL.'),
  ...KEY_QUERY_FIELDS,
  count: queryCount(
    'The number of elements per page. For a hash or set it is a hint, and a small one is returned whole.',
    MAX_PAGE_ELEMENTS,
    { default: DEFAULT_PAGE_ELEMENTS },
  ),
});

export const MetadataQuery = query({
  preview: queryCount('Also return this many bytes from the start of a string.', MAX_PREVIEW_BYTES, { example: 1024 }),
  details: queryFlag('Also return `allowed_writes`, `bloom` and `sketch`.'),
  ...KEY_QUERY_FIELDS,
});

export const ScanQuery = query({
  cursor: matching(/^[0-9]{1,20}$/, CURSOR, text('The `next_cursor` of the previous page.', '0')),
  match: allowing(PATTERN, text('A glob pattern.', 'user:*')),
  match_encoding: encoding('The encoding of `match`.'),
  type: allowing(TYPES.join(', '), choice(TYPES, 'Only keys of this type.', 'hash')),
  database: DATABASE,
  count: queryCount('About how many keys to examine.', MAX_PAGE_ELEMENTS, { default: DEFAULT_PAGE_ELEMENTS }),
});

export const MemoryQuery = query({
  prefix: allowing(
    'the start of key names, such as user:',
    text('Only keys that start with this, grouped by their next part.', 'user:'),
  ),
  separator: matching(
    /^[^]{1,64}$/,
    '1 to 64 characters',
    having(text('The text that ends a prefix.'), { default: ':' }),
  ),
  encoding: choice(KEY_PATH_ENCODINGS, 'How the prefix is written.'),
  database: queryDatabase('Only this database.'),
  count: queryCount('The most prefixes and large keys.', 1_000, { default: 20 }),
});
