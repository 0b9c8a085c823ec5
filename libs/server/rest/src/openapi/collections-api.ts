/** The OpenAPI description of the collections route. */
import { ApiOperation } from '@nestjs/swagger';
import { DEFAULT_PAGE_ELEMENTS, MAX_PAGE_ELEMENTS } from '../collections/collection-pages.js';
import { CollectionsController } from '../collections/collections-controller.js';
import { GroupsController } from '../collections/groups-controller.js';
import { countQuery, DATA_PROBLEMS, describe, flagQuery, jsonResponse, problemResponses, query } from './describe.js';
import { keyInputs } from './keys-api.js';
import { encoding } from './schema-parts.js';

const PAGE = { type: 'zset', encoding: 'utf8', elements: [{ member: 'ada', score: 12.5 }], next_cursor: '100' };
const CONSUMER = { name: 'worker-1', name_encoding: 'utf8', pending: 2, idle_ms: 840 };
const GROUP = {
  name: 'mail',
  name_encoding: 'utf8',
  pending: 2,
  lag: 5,
  last_delivered_id: '7-0',
  consumer_count: 1,
  consumers: [CONSUMER],
};

export function describeCollections(): void {
  describe(
    GroupsController,
    'list',
    ApiOperation({ operationId: 'listGroups', summary: 'List the consumer groups of a stream, with their consumers' }),
    ...keyInputs(),
    jsonResponse(200, 'The groups', 'StreamGroups', { group_count: 1, groups: [GROUP] }),
    ...problemResponses(
      ['NO_SUCH_KEY', 'no such key'],
      ['WRONG_TYPE', 'Operation against a key holding the wrong kind of value'],
      ...DATA_PROBLEMS,
    ),
  );
  describe(
    CollectionsController,
    'read',
    ApiOperation({
      operationId: 'readCollection',
      summary: 'Read a page of a hash, list, set, sorted set or stream',
      description:
        'Pages are not a snapshot. Lists and sorted sets are paged by index, so a concurrent write can shift their elements.',
    }),
    ...keyInputs(),
    query('cursor', 'The `next_cursor` of the previous page.', { type: 'string' }, '100'),
    countQuery(
      'count',
      'The number of elements per page. For a hash or set it is a hint, and a small one is returned whole.',
      MAX_PAGE_ELEMENTS,
      DEFAULT_PAGE_ELEMENTS,
    ),
    flagQuery('reverse', 'Read a sorted set or a stream from its end.', false),
    flagQuery('field_ttls', 'Add the TTL of each field of a hash, if the caller may run HPTTL.', false),
    query('element_encoding', 'The encoding of the elements.', encoding('The preferred encoding.'), 'utf8'),
    jsonResponse(200, 'The page', 'CollectionPage', PAGE),
    ...problemResponses(
      ['INVALID_REQUEST', 'count is "0"; allowed: an integer from 1 to 1000'],
      ['NO_SUCH_KEY', 'the store has no entry under this key'],
      ['WRONG_TYPE', 'the key holds a string: read it from keys/{key}'],
      ...DATA_PROBLEMS,
    ),
  );
}
