/** The cores and memory that this process may use. */
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { machineMemoryBytes } from '#libs/server/config';
import type { Machine } from './sizing.js';

export function thisMachine(): Machine {
  return { cores: Math.min(availableParallelism(), quotaCores(readIfPossible)), memoryBytes: machineMemoryBytes() };
}

/**
 * Returns a container's CPU quota in whole cores, or Infinity if it has none. Not every supported version of Node includes the
 * quota in `availableParallelism`. `read` returns the text of a file below /sys/fs/cgroup, or an empty string.
 */
export function quotaCores(read: (file: string) => string): number {
  // Control groups v2 have both numbers in one file. No limit is written as "max" in v2 and as -1 in v1.
  const text = read('cpu.max') || `${read('cpu/cpu.cfs_quota_us')} ${read('cpu/cpu.cfs_period_us')}`;
  const [quota, period] = text.trim().split(/\s+/).map(Number);
  return quota > 0 && period > 0 ? Math.max(1, Math.floor(quota / period)) : Infinity;
}

function readIfPossible(file: string): string {
  try {
    return readFileSync(`/sys/fs/cgroup/${file}`, 'utf8');
  } catch {
    return '';
  }
}
