import type { TableStore } from '#libs/control/cluster';
import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { definitionFields, type Field, placementFields, replyFields } from './definition-reply.js';
import { knowsStores, shownStore } from './known-store.js';

/** STORE LIST: every store's definition. */
export const storeList = defineGatewayCommand({
  id: 914,
  name: 'store|list',
  arity: 2,
  flags: ['loading', 'stale'],
  group: 'store',
  since: 'hypercache',
  summary: 'Returns the definitions of all stores.',
  complexity: 'O(N) where N is the number of stores.',
  run: (context: GatewayContext) => {
    if (!knowsStores(context)) return;
    const { reply } = context;
    const stores = context.stores().map((store) => shownStore(context, store));
    reply.arrayHeader(stores.length);
    for (const store of stores) {
      const showsIndexes = context.visibleKeys()?.showsAllKeys(store.name) !== false;
      replyFields(reply, listedFields(store, context.settings.databases(), showsIndexes));
    }
  },
});

/** Backups take the search indexes from here, each as JSON. Their user may read all keys. */
export function listedFields(store: TableStore, databases: number, showsIndexes = true): readonly Field[] {
  const indexes = showsIndexes ? store.indexes?.map((index) => JSON.stringify(index)) : undefined;
  const indexFields: readonly Field[] = indexes === undefined ? [] : [['indexes', new Set(indexes)]];
  return [...definitionFields(store), ...indexFields, ...placementFields(store), ['databases', databases]];
}
