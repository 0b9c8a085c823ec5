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
      const fields = [...definitionFields(store), ...indexFields(context, store), ...placementFields(store)];
      fields.push(['databases', context.settings.databases()]);
      replyFields(reply, fields);
    }
  },
});

/** Backups take the search indexes from here, each as JSON. Their user may read all keys. */
function indexFields(context: GatewayContext, { name, indexes }: TableStore): readonly Field[] {
  if (indexes === undefined || context.visibleKeys()?.showsAllKeys(name) === false) return [];
  return [['indexes', new Set(indexes.map((index) => JSON.stringify(index)))]];
}
