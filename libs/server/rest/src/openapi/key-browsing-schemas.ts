import { TYPE_NAMES } from '#libs/commands';
import { EDIT_COMMANDS } from '../collections/collection-edits.js';
import { MAX_ARGUMENTS } from '../commands/arguments-body.js';
import { WRITE_COMMANDS } from '../keys/key-details.js';
import { REST_BOUNDS } from '../rest-options.js';
import { choice, count, encoding, flag, KEY_FIELDS, list, nullable, object, text, TTL_LEFT } from './schema-parts.js';
import { MAX_SERIES_POINTS } from '../keys/series-details.js';

/** The bodies of the routes that list keys, describe one, and change its TTL or elements. */
export const KEY_BROWSING_SCHEMAS = {
  KeyPage: object('A page of keys.', {
    keys: list(object('A key.', KEY_FIELDS), 'In no particular order.'),
    next_cursor: nullable('string', 'Null on the last page.'),
  }),
  KeyMetadata: object(
    'The metadata of a key.',
    {
      type: choice([...TYPE_NAMES.values()], 'The type of the key.'),
      ttl_ms: TTL_LEFT,
      length: count('The bytes of a string, the elements of a collection, or the bytes in memory of another type.'),
      preview: { ...text('The first bytes of a string, in base64.'), contentEncoding: 'base64' },
      series: object('A time series, if the caller may run TS.INFO and TS.RANGE.', {
        samples: count('Its samples.'),
        retention_ms: count('Its retention, or 0.'),
        labels: list(object('A label.', { name: text('Its name.'), value: text('Its value.') }), 'Its labels.'),
        bucket_ms: count('The period that each point averages.'),
        points: list(
          object('A point.', { time_ms: count('Its start.'), value: { type: 'number', description: 'Its average.' } }),
          `Up to ${MAX_SERIES_POINTS} points that cover all samples.`,
        ),
      }),
      allowed_writes: list(choice(WRITE_COMMANDS, 'A command.'), 'The changes that the caller may make to this key.'),
      bloom: object('The settings of a Bloom filter, if the caller may run BF.INFO.', {
        capacity: count('The items that its sub-filters can hold.'),
        items: count('The items that were added.'),
        filters: count('Its sub-filters.'),
        expansion: nullable('integer', 'The growth from one sub-filter to the next; null if it does not grow.'),
        error_rate: nullable('number', 'The rate of false positives; null without the right to BF.DEBUG.'),
      }),
      sketch: {
        type: 'object',
        additionalProperties: { type: 'number' },
        description: 'The reply of CF.INFO, CMS.INFO, TOPK.INFO or TDIGEST.INFO, if the caller may run it.',
      },
    },
    ['preview', 'series', 'allowed_writes', 'bloom', 'sketch'],
  ),
  Ttl: object('A time to live.', {
    ttl_ms: { type: 'integer', minimum: 1, maximum: REST_BOUNDS.maxTtlMs, description: 'Milliseconds from now.' },
  }),
  CollectionEdit: object(
    'A command for the key in the path.',
    {
      command: choice(EDIT_COMMANDS, 'The name of the command.'),
      arguments: {
        ...list(text('An argument.'), 'The arguments after the key.'),
        minItems: 1,
        maxItems: MAX_ARGUMENTS,
      },
      expected: text('The value or score that the one element to change or remove must have.'),
      exists: flag('Whether the key must exist, or must not.'),
      index: count('With LREM and the count 1: the element at this index is removed, only if it has the given value.'),
      encoding: encoding('The encoding of all arguments and of `expected`.'),
    },
    ['expected', 'exists', 'index', 'encoding'],
  ),
  CollectionEditResult: object('The outcome of an edit.', {
    result: { type: ['number', 'string', 'null'], description: 'The reply of the command.' },
  }),
};
