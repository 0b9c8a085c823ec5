import { type TableStore, withoutKeyNames } from '#libs/control/cluster';
import { errorText } from '#libs/foundation/kernel';
import type { GatewayContext } from '../context/gateway-context.js';
import { fail } from '../context/replies.js';
import { argumentText } from '../arguments/request.js';

/** The maximum number of store names that an error lists. */
const MAX_LISTED = 10;

/**
 * Replies with an error and returns false while this gateway has no cluster table, because `stores()` does not reflect
 * the cluster then.
 */
export function knowsStores(context: GatewayContext): boolean {
  if (context.cluster.tableVersion > 0) return true;
  fail(context, 'CLUSTER_DOWN');
  return false;
}

/**
 * Returns the store that an argument names. If it does not exist, replies with an error that lists the existing stores.
 */
export function knownStore(context: GatewayContext, index: number): TableStore | undefined {
  if (!knowsStores(context)) return undefined;
  const name = argumentText(context.request, index);
  const store = context.stores().find((each) => each.name === name);
  if (store !== undefined) return store;
  failUnknownStore(context, name);
  return undefined;
}

/** Replies that the store does not exist, and lists those that do. A gateway that has just started knows none yet. */
export function failUnknownStore(context: GatewayContext, name: string): void {
  if (!knowsStores(context)) return;
  const all = context.stores();
  const names = all.slice(0, MAX_LISTED).map((each) => each.name);
  const more = all.length > MAX_LISTED ? ', ...' : '';
  const shown = JSON.stringify(name.slice(0, 64));
  context.reply.error(`${errorText('UNKNOWN_STORE')}: there is no store ${shown}; stores: ${names.join(', ')}${more}`);
}

export function shownStore(context: GatewayContext, store: TableStore): TableStore {
  return context.visibleKeys()?.showsAllKeys(store.name) === false ? withoutKeyNames(store) : store;
}
