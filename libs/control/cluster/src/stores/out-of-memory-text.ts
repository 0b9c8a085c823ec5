import { errorText } from '#libs/foundation/kernel';
import type { TableStore } from '../table/cluster-table.js';

/** Returns a full store's error line. It begins with Redis's text, which clients match. A durable store cannot evict. */
export function outOfMemoryText({ name, policy, durable }: TableStore): string {
  const text = errorText('OUT_OF_MEMORY');
  if (policy !== 'noeviction' || durable) return text;
  return `${text} To make the store a cache that evicts: STORE ALTER ${name} POLICY sieve`;
}
