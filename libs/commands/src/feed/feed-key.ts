import type { TableStore } from '#libs/control/cluster';
import { utf8Text } from '#libs/foundation/kernel';
import type { GatewayContext } from '../context/gateway-context.js';
import { failWith } from '../context/replies.js';
import { argumentBytes } from '../arguments/request.js';
import { knowsStores } from '../store/known-store.js';

const PREFIX = '__changes__:';

/** The store whose changes the key at `index` names; undefined where there is none, which is answered then. */
export function feedStore(context: GatewayContext, index: number): TableStore | undefined {
  const key = utf8Text(argumentBytes(context.request, index));
  if (!key.startsWith(PREFIX)) {
    failWith(context, `ERR streams are change feeds alone: use the key ${PREFIX}<store>`);
    return undefined;
  }
  if (!knowsStores(context)) return undefined;
  const name = key.slice(PREFIX.length);
  const store = context.stores().find((each) => each.name === name);
  if (store === undefined) failWith(context, 'ERR no such store');
  else if (store.changes !== 'off') return store;
  else failWith(context, `ERR the store has no change feed: STORE ALTER ${name} CHANGES keys`);
  return undefined;
}

export function feedKey(store: TableStore): string {
  return `${PREFIX}${store.name}`;
}
