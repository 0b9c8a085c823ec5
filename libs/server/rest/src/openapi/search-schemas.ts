import { DEFAULT_RESULTS, MAX_RESULTS } from '../search/search-controller.js';
import { count, decimal, encoding, flag, KEY_FIELDS, list, object, text } from './schema-parts.js';

const OPTIONS = {
  params: { type: 'object', additionalProperties: text('A value.'), description: 'The parameters of the query.' },
  base64_params: {
    type: 'object',
    additionalProperties: text('Base64.'),
    description: 'Binary ones, such as vectors.',
  },
  fields: list(text('A field or a JSON path.'), 'The fields to return. The default is the whole document.'),
  sort_by: text('A field of the index, or a distance.'),
  descending: flag('Reverses the order of `sort_by`.'),
  offset: count('The results to skip.'),
  limit: { ...count('The results to return.'), default: DEFAULT_RESULTS, maximum: MAX_RESULTS },
};
const FIELD = object('A field.', {
  name: text('Its name.'),
  value: text('Its value.'),
  encoding: encoding('How the value is written.'),
});
const RESULT = object('A document.', {
  ...KEY_FIELDS,
  score: decimal('Its BM25 score.'),
  fields: list(FIELD, 'Its fields. A whole JSON document is the field `$`.'),
});

export const SEARCH_SCHEMAS = {
  Indexes: object('Search indexes.', { indexes: list(text('A name.'), 'Those whose keys the user may read.') }),
  Search: object(
    'A query.',
    { index: text('An index or an alias.'), query: text('In dialect 2.'), ...OPTIONS },
    Object.keys(OPTIONS),
  ),
  SearchResults: object('A page.', { total: count('All matches.'), results: list(RESULT, 'The requested matches.') }),
};
