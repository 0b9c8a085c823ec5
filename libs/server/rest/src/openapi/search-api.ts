/** The OpenAPI description of the search routes. */
import { ApiOperation, ApiTags } from '@nestjs/swagger';
import { SearchController } from '../search/search-controller.js';
import {
  DATA_PROBLEMS,
  dataHeaders,
  describe,
  jsonBody,
  jsonResponse,
  problemResponses,
  storeParameter,
} from './describe.js';

const RESULT = {
  key: 'item:1',
  key_encoding: 'utf8',
  score: 0.29,
  fields: [{ name: 'name', value: 'Tea', encoding: 'utf8' }],
};

function shared(): MethodDecorator[] {
  return [ApiTags('search'), storeParameter(), ...dataHeaders()];
}

export function describeSearch(): void {
  describe(
    SearchController,
    'list',
    ApiOperation({ operationId: 'listIndexes', summary: 'List the search indexes' }),
    ...shared(),
    jsonResponse(200, 'The indexes', 'Indexes', { indexes: ['items'] }),
    ...problemResponses(...DATA_PROBLEMS),
  );
  describe(
    SearchController,
    'search',
    ApiOperation({ operationId: 'search', summary: 'Query a search index' }),
    ...shared(),
    ...jsonBody('Search', { index: 'items', query: 'tea @price:[0 5]' }),
    jsonResponse(200, 'The matches', 'SearchResults', { total: 1, results: [RESULT] }),
    ...problemResponses(['INVALID_REQUEST', 'itms: no such index'], ...DATA_PROBLEMS),
  );
}
