import { errorText } from '#libs/foundation/kernel';
import type { TableStore } from '../table/cluster-table.js';

/**
 * Returns a full store's error line. It begins with Redis's text, which clients match. It never advises eviction, because
 * one node cannot tell whether the store holds jobs.
 */
export function outOfMemoryText({ name, policy, durable }: TableStore): string {
  const text = errorText('OUT_OF_MEMORY');
  if (policy !== 'noeviction' || durable) return text;
  return `${text} The store ${name} does not evict: delete keys or raise its memory limit.`;
}
