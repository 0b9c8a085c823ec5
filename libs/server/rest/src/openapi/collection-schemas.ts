/** The OpenAPI schemas of collection pages and consumer groups. */
import { PAGE_READERS } from '../collections/collection-pages.js';
import { MAX_LISTED_CONSUMERS, MAX_LISTED_GROUPS } from '../collections/groups-controller.js';
import { choice, count, encoding, list, nullable, object, text, TTL_LEFT } from './schema-parts.js';

const FIELD = object(
  'A field of a hash or of a stream entry.',
  {
    field: text('Its name.'),
    value: text('Its value.'),
    ttl_ms: TTL_LEFT,
  },
  ['ttl_ms'],
);
const ELEMENT = {
  oneOf: [
    text('An element of a list, or a member of a set.'),
    FIELD,
    object('A member of a sorted set.', {
      member: text('The member.'),
      score: { type: ['number', 'string'], description: 'A number, `inf` or `-inf`.' },
    }),
    object('An entry of a stream.', { id: text('Its id.'), fields: list(FIELD, 'In their order.') }),
  ],
};

const NAMED = {
  name: text('Its name.'),
  name_encoding: encoding('How the name is written.'),
  pending: count('Entries that were delivered and are not acknowledged.'),
};
const CONSUMER = object('A consumer.', { ...NAMED, idle_ms: count('Milliseconds since its last read or claim.') });
const GROUP = object('A consumer group.', {
  ...NAMED,
  lag: nullable('integer', 'Entries that were not delivered yet; null if that is unknown.'),
  last_delivered_id: text('The id of the last entry that was delivered.'),
  consumer_count: count('All consumers.'),
  consumers: {
    ...list(
      CONSUMER,
      `The ${MAX_LISTED_CONSUMERS} with the most pending entries; null without the right to XINFO CONSUMERS.`,
    ),
    type: ['array', 'null'],
  },
});

export const COLLECTION_SCHEMAS = {
  StreamGroups: object('The consumer groups of a stream.', {
    group_count: count('All groups.'),
    groups: list(GROUP, `The ${MAX_LISTED_GROUPS} with the most pending entries.`),
  }),
  CollectionPage: object('A page of a collection.', {
    type: choice([...PAGE_READERS.keys()], 'The type of the key.'),
    encoding: encoding(
      'The encoding of all names, values and members on the page: base64 if any of them is not UTF-8.',
    ),
    elements: list(ELEMENT, 'The elements.'),
    next_cursor: nullable('string', 'Null on the last page.'),
  }),
};
