/** The queries of the routes for the cluster. */
import { MAX_HOT_KEYS } from '#libs/commands';
import { CLUSTER_LIMITS, EVENT_KINDS } from '#libs/control/cluster';
import { matching, query, queryCount, queryFlag } from '../http/query-fields.js';
import { count, having, text } from '../http/schema.js';
import { REST_BOUNDS } from '../rest-options.js';

const NAME = /^[^]{1,255}$/;
const KIND = `(?:${EVENT_KINDS.join('|')})`;

export const EventsQuery = query({
  since: matching(
    /^[0-9]{1,15}$/,
    'an index of an event, an integer from 0',
    having(count('The index of the first event; 0 for the newest events.', 1), { default: 0 }),
  ),
  limit: queryCount('The maximum number of results.', CLUSTER_LIMITS.maxListedEvents, {
    default: REST_BOUNDS.listedEvents,
  }),
  type: matching(
    new RegExp(`^${KIND}(?:,${KIND}){0,9}$`),
    `${EVENT_KINDS.join(', ')}, or several of them with commas between`,
    text(`A comma-separated list of the event types to return: ${EVENT_KINDS.join(', ')}.`, 'node'),
  ),
});

export const FailoverQuery = query({
  node: matching(
    NAME,
    'the name of a storage node',
    text('The new primary. By default, the coordinators choose.', 's2'),
  ),
});

export const ForgetQuery = query({
  force: queryFlag(
    'Also remove a running coordinator, which then exits, or a storage node with the only replicas of a store, whose entries are then lost.',
    true,
  ),
});

export const RepairQuery = query({
  store: matching(NAME, 'the name of a store', text('The store to repair. By default, all stores.', 'default')),
});

export const HotKeysQuery = query({
  count: queryCount('The maximum number of keys.', MAX_HOT_KEYS, { default: 10 }),
  store: matching(NAME, 'the name of a store', text('Only the keys of this store.', 'default')),
});
