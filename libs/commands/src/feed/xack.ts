import { type ChangeId, parseId } from '#libs/data/change-feed';
import type { GatewayContext } from '../context/gateway-context.js';
import { argumentText } from '../arguments/request.js';
import { INVALID_ID } from '../stream/stream-id.js';
import { withPending } from './group-state.js';
import { refuse } from './stream-options.js';
import { updateFeedGroup } from './use-group.js';

/** XACK __changes__:store group id [id ...] */
export function acknowledgeFeed(context: GatewayContext<'feeds'>): void {
  const { request } = context;
  const ids: ChangeId[] = [];
  for (let index = 3; index < request.count; index++) {
    const id = parseId(argumentText(request, index));
    if (id === undefined) return refuse(context, INVALID_ID);
    ids.push(id);
  }
  updateFeedGroup(
    context,
    1,
    (state) => withPending(state, ids),
    (before) => before.pending.length - withPending(before, ids).pending.length,
    // As in Redis, a missing group has nothing to acknowledge.
    { ifMissing: 0 },
  );
}
