/** What is needed to keep a store with a job queue from becoming a cache by accident. */
import { alteredStore, type StoreChanges, type StoreDefinition } from './store-definition.js';

/** The default prefixes of BullMQ, RQ, arq, Sidekiq and Celery. A store with a gathered prefix counts as having a queue too. */
export const QUEUE_PREFIXES = ['bull:', 'rq:', 'arq:', 'queue:', '_kombu.binding.'];
export const QUEUE_AT_RISK = 'the store seems to hold a job queue, whose jobs and locks could then be evicted';

/** Whether the changes let the store evict keys that it has to keep now. */
export function evictsMore(store: StoreDefinition, changes: StoreChanges): boolean {
  const { policy, evictionScope } = alteredStore(store, changes);
  if (policy === 'noeviction') return false;
  return store.policy === 'noeviction' || (store.evictionScope === 'volatile' && evictionScope === 'all');
}
