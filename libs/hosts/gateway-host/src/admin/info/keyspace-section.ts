import { DEFAULT_STORE_ID, type MemberStats, type TableStore } from '#libs/control/cluster';
import { DATABASE_COUNT } from '#libs/foundation/kernel';
import { type Rows, sumOf } from './rows.js';

type Counts = readonly [keys: number, expiring: number, expiringHashes: number];

/** INFO keyspace: the databases of the store `default`, then the other stores. Each key counts once. */
export function keyspaceSection(nodes: readonly MemberStats[], stores: readonly TableStore[]): Rows {
  const row = (name: string, count: (node: MemberStats) => Counts): Rows => {
    const counts = nodes.map(count);
    const [keys, expires, hashes] = [0, 1, 2].map((at) => Math.round(sumOf(counts, (each) => each[at])));
    return keys === 0 ? [] : [[name, `keys=${keys},expires=${expires},avg_ttl=0,subexpiry=${hashes}`]];
  };
  const share = expiringShare(nodes);
  const others = stores.filter(({ id }) => id !== DEFAULT_STORE_ID);
  return [
    ...Array.from({ length: DATABASE_COUNT }, (_, db) => row(`db${db}`, (node) => inDatabase(node, db, share))).flat(),
    ...others.flatMap((store) => row(`store_${store.name}`, (node) => inStore(node, store))),
  ];
}

/** Returns the keys of a store in all of its databases. Each key counts once. */
export function keyCount(nodes: readonly MemberStats[], store: TableStore): number {
  const inDefault = ({ databaseKeys }: MemberStats): number => sumOf(databaseKeys, (keys) => keys);
  return Math.round(sumOf(nodes, store.id === DEFAULT_STORE_ID ? inDefault : (node) => inStore(node, store)[0]));
}

/** A node of release 0.1.0 reports expiries only per store, so its databases get the store's share of them. */
function inDatabase({ databaseKeys, details }: MemberStats, database: number, share: number): Counts {
  const keys = databaseKeys[database] ?? 0;
  if (details === undefined) return [keys, keys * share, 0];
  return [keys, details.databaseExpiringKeys[database] ?? 0, details.databaseExpiringHashes[database] ?? 0];
}

/** The share of the keys of the store `default` that have an expiry. */
function expiringShare(nodes: readonly MemberStats[]): number {
  const stores = nodes.flatMap((node) => node.stores.filter(({ storeId }) => storeId === DEFAULT_STORE_ID));
  const keys = sumOf(stores, (store) => store.keys);
  return keys === 0 ? 0 : sumOf(stores, (store) => store.expiringKeys) / keys;
}

/** A node of release 0.1.0 includes its replicas, so its counts are divided by the replication factor. */
function inStore({ details, stores }: MemberStats, { id, replicas }: TableStore): Counts {
  const { keys = 0, expiringKeys = 0 } = (details?.served ?? stores).find(({ storeId }) => storeId === id) ?? {};
  if (details === undefined) return [keys / replicas, expiringKeys / replicas, 0];
  return [keys, expiringKeys, details.served.find(({ storeId }) => storeId === id)?.expiringHashes ?? 0];
}
