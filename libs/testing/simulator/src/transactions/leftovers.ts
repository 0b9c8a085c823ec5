import type { SimCluster } from '../sim-cluster.js';

/** Describes a lock, draft, prepared or decided transaction that some process still has. Undefined if there is none. */
export function findLeftover({ machines }: SimCluster): string | undefined {
  for (const { name, gateway, storageNode } of machines.values()) {
    if ((gateway?.['parts'].submitter.pendingCount ?? 0) > 0) return `${name} still runs a transaction`;
    for (const { transactions } of storageNode?.stores.values() ?? []) {
      const [left] = transactions.all();
      if (left !== undefined) return `${name} keeps a ${left.stage} transaction in partition ${left.partition}`;
      if (transactions.locks.size > 0) return `${name} keeps a lock without a transaction`;
      if (transactions.bytes !== 0) return `${name} counts ${transactions.bytes} bytes for no transaction`;
    }
  }
  return undefined;
}
