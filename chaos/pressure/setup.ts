/** The settings and stores that the `overload` and `memory` faults need. Runs without these faults use none of them. */
import { CommandClient, type Endpoint } from '../../bench/lib/command-client.js';
import type { FaultKind } from '../nemesis/fault.js';

/** The store that the flood uses. It evicts, so that the flood's data is bounded. */
export const FLOOD_STORE = 'flood';
/** The store that the `memory` fault fills until it evicts. */
export const EVICTING_STORE = 'evicting';
const NODE_MEMORY_LIMIT = '32mb';
const FLOOD_STORE_LIMIT = '32mb';
/** At ONE, writes do not wait for replicas, so they press hardest. The checked store has the same factor and decides the failover. */
const CACHE = ['POLICY', 'sieve', 'CONSISTENCY', 'ONE'];

export function pressureFlags(faults: readonly FaultKind[]): string[] {
  return faults.includes('memory') ? ['--node-memory-limit', NODE_MEMORY_LIMIT] : [];
}

export async function createPressureStores(gateway: Endpoint, faults: readonly FaultKind[]): Promise<void> {
  const client = await CommandClient.connect(gateway);
  try {
    if (faults.includes('overload'))
      await client.call('STORE', 'CREATE', FLOOD_STORE, 'MAXMEMORY', FLOOD_STORE_LIMIT, ...CACHE);
    if (faults.includes('memory')) await client.call('STORE', 'CREATE', EVICTING_STORE, ...CACHE);
  } finally {
    client.close();
  }
}
