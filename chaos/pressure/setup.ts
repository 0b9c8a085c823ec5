/** The settings and stores that the `overload` and `memory` faults need. Runs without these faults use none of them. */
import { CommandClient, type Endpoint } from '../../bench/lib/command-client.js';
import type { FaultKind } from '../nemesis/fault.js';

/** The store that the flood uses. It evicts, so that the flood's data is bounded. */
export const FLOOD_STORE = 'flood';
/** The store that the `memory` fault fills until it evicts. */
export const EVICTING_STORE = 'evicting';
const NODE_MEMORY_LIMIT = '32mb';
const FLOOD_STORE_LIMIT = '32mb';

export function pressureFlags(faults: readonly FaultKind[]): string[] {
  return faults.includes('memory') ? ['--node-memory-limit', NODE_MEMORY_LIMIT] : [];
}

export async function createPressureStores(gateway: Endpoint, faults: readonly FaultKind[]): Promise<void> {
  const client = await CommandClient.connect(gateway);
  try {
    if (faults.includes('overload')) await client.call('STORE', 'CREATE', FLOOD_STORE, 'MAXMEMORY', FLOOD_STORE_LIMIT);
    if (!faults.includes('memory')) return;
    // The checked keys are in this store. An eviction would look like a lost write.
    await client.call('STORE', 'ALTER', 'default', 'POLICY', 'noeviction');
    await client.call('STORE', 'CREATE', EVICTING_STORE);
  } finally {
    client.close();
  }
}
