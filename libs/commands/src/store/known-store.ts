import type { TableStore } from '#libs/control/cluster';
import { errorText } from '#libs/foundation/kernel';
import type { GatewayContext } from '../context/gateway-context.js';
import { fail } from '../context/replies.js';
import { argumentText } from '../arguments/request.js';

/** Names of stores that an error lists. */
const MAX_LISTED = 10;

/** False, and answered, while this gateway has no cluster table: what `stores()` has then says nothing about the cluster. */
export function knowsStores(context: GatewayContext): boolean {
  if (context.cluster.tableVersion > 0) return true;
  fail(context, 'CLUSTER_DOWN');
  return false;
}

/** The store that an argument names; answers the error, which says what there is, where there is none. */
export function knownStore(context: GatewayContext, index: number): TableStore | undefined {
  if (!knowsStores(context)) return undefined;
  const name = argumentText(context.request, index);
  const store = context.stores().find((each) => each.name === name);
  if (store !== undefined) return store;
  failUnknownStore(context, name);
  return undefined;
}

/** Answers that there is no store of that name, and which there are; a gateway that has just started knows none yet. */
export function failUnknownStore(context: GatewayContext, name: string): void {
  if (!knowsStores(context)) return;
  const all = context.stores();
  const names = all.slice(0, MAX_LISTED).map((each) => each.name);
  const more = all.length > MAX_LISTED ? ', ...' : '';
  const shown = JSON.stringify(name.slice(0, 64));
  context.reply.error(`${errorText('UNKNOWN_STORE')}: there is no store ${shown}; stores: ${names.join(', ')}${more}`);
}
