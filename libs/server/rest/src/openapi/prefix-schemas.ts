/** The bodies of the routes for groups of keys. */
import { count, decimal, encoding, flag, KEY_FIELDS, list, object, text } from './schema-parts.js';

const SIZES = {
  bytes: count('The memory of one replica.'),
  disk_bytes: count('The values that are only in the disk tier.'),
};
const FIGURES = {
  ...SIZES,
  keys: count('The number of keys.'),
  sampled_keys: count('The keys in the sample. The numbers of keys are exact if this equals `keys`.'),
  estimated_collections: count(
    'The large collections whose size was estimated. `bytes` is exact only if this is 0 and all keys were sampled.',
  ),
  no_expiry_keys: count('The keys that never expire.'),
  no_expiry_share: decimal('Their share of `bytes`, from 0 to 1.'),
  types: { type: 'object', additionalProperties: count('Keys.'), description: 'The keys of each type.' },
};
const DATABASE = { database: count('Its database.') };
const PREFIX = object('A prefix.', {
  prefix: text('If it equals the requested prefix, it stands for the keys without a further separator.'),
  prefix_encoding: encoding('How the prefix is written.'),
  ...DATABASE,
  ...FIGURES,
});
const LARGE_KEY = object('A key.', { ...KEY_FIELDS, ...DATABASE, type: text('Its type.'), ...SIZES });

export const PREFIX_SCHEMAS = {
  MemoryByPrefix: object('Estimates for all keys with the requested prefix.', {
    ...FIGURES,
    prefixes: list(PREFIX, 'Largest first.'),
    large_key_count: count('The keys of at least 1 MiB.'),
    large_keys: list(LARGE_KEY, 'The largest of them.'),
  }),
  Unlink: object(
    'The keys to delete.',
    {
      match: text('A glob pattern.'),
      encoding: encoding('How the pattern is written.'),
      dry_run: flag('Only counts the keys.'),
    },
    ['encoding', 'dry_run'],
  ),
  Unlinked: object('The outcome.', { keys: count('The keys that were deleted, or would be.') }),
};
