/** The subcommands of XGROUP on a change feed. */
import { parseId } from '#libs/data/change-feed';
import type { GatewayContext } from '../context/gateway-context.js';
import { argumentIs, argumentText } from '../arguments/request.js';
import { INVALID_ID } from '../stream/stream-id.js';
import { type GroupState, withConsumer } from './group-state.js';
import { refuse } from './stream-options.js';
import { nameArgument, updateFeedGroup, useFeedGroup } from './use-group.js';

/** XGROUP CREATE __changes__:store group id|$ [MKSTREAM] */
export function createFeedGroup(context: GatewayContext<'feeds'>): void {
  const { request } = context;
  const isKnown = request.count === 5 || (request.count === 6 && argumentIs(request, 5, 'mkstream'));
  if (!isKnown) return refuse(context, 'ERR syntax error');
  const id = argumentText(request, 4);
  const after = id === '$' ? undefined : parseId(id);
  if (after === undefined && id !== '$') return refuse(context, INVALID_ID);
  useFeedGroup(context, 2, { type: 'create', after }, (reply) => reply.ok());
}

/** XGROUP DESTROY __changes__:store group */
export function destroyFeedGroup(context: GatewayContext<'feeds'>): void {
  useFeedGroup(context, 2, { type: 'destroy' }, (reply, { count }) => reply.integer(count));
}

/** XGROUP CREATECONSUMER __changes__:store group consumer */
export function createFeedConsumer(context: GatewayContext<'feeds'>): void {
  const { request, nowMs } = context;
  const name = nameArgument(request, 4);
  const isNew = ({ consumers }: GroupState): boolean => consumers.every((each) => each.name !== name);
  const add = (state: GroupState): GroupState => (isNew(state) ? withConsumer(state, name, nowMs) : state);
  updateFeedGroup(context, 2, add, (before) => Number(isNew(before)), { hasConsumer: true });
}

/** XGROUP DELCONSUMER __changes__:store group consumer */
export function deleteFeedConsumer(context: GatewayContext<'feeds'>): void {
  const name = nameArgument(context.request, 4);
  const remove = ({ last, pending, consumers }: GroupState): GroupState => ({
    last,
    pending: pending.filter(({ consumer }) => consumer !== name),
    consumers: consumers.filter((each) => each.name !== name),
  });
  const countOf = (before: GroupState): number => before.pending.length - remove(before).pending.length;
  updateFeedGroup(context, 2, remove, countOf, { hasConsumer: true });
}
