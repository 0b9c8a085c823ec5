import type { RoutingTable } from '#libs/control/cluster';
import type { Draft } from './drafts.js';

/**
 * Whether each primary has room for the drafts of all partitions that it holds. It cannot tell by itself, because it gets
 * those of the other primaries as a replica, and cannot refuse them then.
 */
export function fitsOwners(drafts: readonly Draft[], routing: RoutingTable, replicas: number): boolean {
  const totalBytes = bytesOf(drafts);
  const fits = ({ partition, size }: Draft): boolean => {
    if (size === undefined || totalBytes <= size.roomBytes) return true;
    const node = routing.primaryOf[partition];
    const held = drafts.filter((draft) => routing.ownersOf(draft.partition).slice(0, replicas).includes(node));
    return bytesOf(held) <= size.roomBytes;
  };
  return drafts.every(fits);
}

function bytesOf(drafts: readonly Draft[]): number {
  return drafts.reduce((bytes, { size }) => bytes + (size?.bytes ?? 0), 0);
}
