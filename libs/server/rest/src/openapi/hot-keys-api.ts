/** The OpenAPI description of the hot keys route. */
import { MAX_HOT_KEYS } from '#libs/commands';
import { HotKeysController } from '../diagnostics/hot-keys-controller.js';
import { countQuery, describe, jsonResponse, operation, problemResponses, query } from './describe.js';

const HOT_KEY = {
  key: 'user:7',
  key_encoding: 'utf8',
  store: 'default',
  database: 0,
  node: 'storage-1',
  requests: 90_000,
  requests_per_second: 1_000,
};

export function describeHotKeys(): void {
  describe(
    HotKeysController,
    'list',
    ...operation(
      'cluster',
      'listHotKeys',
      'List the most requested keys',
      'Estimated from samples of the last one to two minutes, over all gateways. Lists only the keys that the user may read.',
    ),
    countQuery('count', 'The maximum number of keys.', MAX_HOT_KEYS, 10),
    query('store', 'Only the keys of this store.', { type: 'string' }, 'default'),
    jsonResponse(200, 'The keys', 'HotKeys', { keys: [HOT_KEY] }),
    ...problemResponses(
      ['INVALID_REQUEST', 'count is "0"; allowed: an integer from 1 to 100'],
      ['UNKNOWN_STORE', 'there is no store "x"; stores: default'],
    ),
  );
}
