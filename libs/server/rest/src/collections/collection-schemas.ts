/** The replies for the elements of collections. Only the OpenAPI document loads this module; other code uses its types. */
import {
  choice,
  encoding,
  having,
  list,
  model,
  NEXT_CURSOR,
  object,
  optional,
  text,
  TTL_LEFT,
  unchecked,
} from '../http/schema.js';
import { PAGE_READERS } from './collection-pages.js';

const Field = object('A field of a hash or of a stream entry.', {
  field: text('Its name.'),
  value: text('Its value.'),
  ttl_ms: optional(TTL_LEFT),
});
const ELEMENT = unchecked({
  oneOf: [
    text('An element of a list, or a member of a set.'),
    Field,
    object('A member of a sorted set.', {
      member: text('The member.'),
      score: unchecked({ type: ['number', 'string'], description: 'A number, `inf` or `-inf`.' }),
    }),
    object('An entry of a stream.', { id: text('Its id.'), fields: list(Field, 'In their order.') }),
  ],
});

export const CollectionPageReply = model('CollectionPage', 'A page of a collection.', {
  type: choice([...PAGE_READERS.keys()], 'The type of the key.', 'zset'),
  encoding: encoding('The encoding of all names, values and members on the page: base64 if any of them is not UTF-8.'),
  elements: list(ELEMENT, 'The elements.', [{ member: 'ada', score: 12.5 }]),
  next_cursor: having(NEXT_CURSOR, { example: '100' }),
});

export const EditReply = model('CollectionEditResult', 'The outcome of an edit.', {
  result: unchecked<number | string | null>({
    type: ['number', 'string', 'null'],
    description: 'The reply of the command.',
    example: 1,
  }),
});
