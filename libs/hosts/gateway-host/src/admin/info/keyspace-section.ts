import { DEFAULT_STORE_ID, type MemberStats, type TableStore } from '#libs/control/cluster';
import { DATABASE_COUNT } from '#libs/foundation/kernel';
import { type Rows, sumOf } from './rows.js';

type Counts = readonly [keys: number, expiring: number, expiringHashes: number, ttlMs: number];

/** INFO keyspace: the databases of the store `default`, then the other stores. Each key counts once. */
export function keyspaceSection(nodes: readonly MemberStats[], stores: readonly TableStore[]): Rows {
  const row = (name: string, count: (node: MemberStats) => Counts): Rows => {
    const counts = nodes.map(count);
    const [keys, expires, hashes] = [0, 1, 2].map((at) => sumOf(counts, (each) => each[at]));
    // A node whose sample has missed the database reports a time of 0.
    const sampled = counts.filter(([, , , ttlMs]) => ttlMs > 0);
    const weight = sumOf(sampled, ([, expiring]) => expiring);
    const ttl = weight === 0 ? 0 : Math.round(sumOf(sampled, ([, expiring, , ttlMs]) => (expiring / weight) * ttlMs));
    return keys === 0 ? [] : [[name, `keys=${keys},expires=${expires},avg_ttl=${ttl},subexpiry=${hashes}`]];
  };
  const others = stores.filter(({ id }) => id !== DEFAULT_STORE_ID);
  return [
    ...Array.from({ length: DATABASE_COUNT }, (_, db) => row(`db${db}`, (node) => inDatabase(node, db))).flat(),
    ...others.flatMap((store) => row(`store_${store.name}`, (node) => inStore(node, store))),
  ];
}

/** Returns the keys of a store in all of its databases. Each key counts once. */
export function keyCount(nodes: readonly MemberStats[], store: TableStore): number {
  const inDefault = ({ databaseKeys }: MemberStats): number => sumOf(databaseKeys, (keys) => keys);
  return sumOf(nodes, store.id === DEFAULT_STORE_ID ? inDefault : (node) => inStore(node, store)[0]);
}

function inDatabase({ databaseKeys, details }: MemberStats, database: number): Counts {
  return [
    databaseKeys[database] ?? 0,
    details?.databaseExpiringKeys[database] ?? 0,
    details?.databaseExpiringHashes[database] ?? 0,
    details?.figures?.databaseTtlMs[database] ?? 0,
  ];
}

function inStore({ details }: MemberStats, { id }: TableStore): Counts {
  const at = details?.served.findIndex(({ storeId }) => storeId === id) ?? -1;
  if (details === undefined || at < 0) return [0, 0, 0, 0];
  const { keys, expiringKeys, expiringHashes } = details.served[at];
  return [keys, expiringKeys, expiringHashes, details.figures?.storeTtlMs[at] ?? 0];
}
