import { DEFAULT_STORE_ID, DEFAULT_STORE_NAME, type MemberStats, type TableStore } from '#libs/control/cluster';
import { describesStore, type Rows, sumOf } from './rows.js';

type Counts = readonly [keys: number, expiring: number, expiringHashes: number, ttlMs: number];

const NO_KEYS: Counts = [0, 0, 0, 0];

/** INFO keyspace: the databases of the store `default`, or of a confined user's own store. Each key counts once. */
export function keyspaceSection(nodes: readonly MemberStats[], stores: readonly TableStore[], ownStore?: string): Rows {
  const store = stores.find(({ name }) => name === (ownStore ?? DEFAULT_STORE_NAME));
  if (store === undefined) return [];
  const byNode = nodes.map((node) => byDatabase(node, store));
  const length = Math.max(0, ...byNode.map((counts) => counts.length));
  return Array.from({ length }, (_, db) =>
    row(
      `db${db}`,
      byNode.map((counts) => counts[db] ?? NO_KEYS),
    ),
  ).flat();
}

/** INFO stores: the named stores. Monitors take each line of INFO keyspace for a numbered database. */
export function storesSection(nodes: readonly MemberStats[], stores: readonly TableStore[]): Rows {
  return stores
    .filter(({ name }) => name !== DEFAULT_STORE_NAME)
    .flatMap((store) =>
      row(
        `store_${store.name}`,
        nodes.map((node) => inStore(node, store)),
      ),
    );
}

/** Adds up the nodes' counts. Returns no row if there are no keys. */
function row(name: string, counts: readonly Counts[]): Rows {
  const [keys, expires, hashes] = [0, 1, 2].map((at) => sumOf(counts, (each) => each[at]));
  // A node whose sample has missed the database reports a time of 0.
  const sampled = counts.filter(([, , , ttlMs]) => ttlMs > 0);
  const weight = sumOf(sampled, ([, expiring]) => expiring);
  const ttl = weight === 0 ? 0 : Math.round(sumOf(sampled, ([, expiring, , ttlMs]) => (expiring / weight) * ttlMs));
  return keys === 0 ? [] : [[name, `keys=${keys},expires=${expires},avg_ttl=${ttl},subexpiry=${hashes}`]];
}

/** Returns the keys of a store in all of its databases. Each key counts once. */
export function keyCount(nodes: readonly MemberStats[], store: TableStore): number {
  const inDefault = ({ databaseKeys }: MemberStats): number => sumOf(databaseKeys, (keys) => keys);
  return sumOf(nodes, store.id === DEFAULT_STORE_ID ? inDefault : (node) => inStore(node, store)[0]);
}

/** Returns a node's counts of a store, indexed by database. The array may have gaps. */
function byDatabase(node: MemberStats, store: TableStore): (Counts | undefined)[] {
  if (describesStore(node, store.id)) return node.databaseKeys.map((_, database) => inDatabase(node, database));
  const listed = node.details?.served.find(({ storeId }) => storeId === store.id)?.databases;
  if (listed === undefined) return [inStore(node, store)];
  const counts: Counts[] = [];
  for (const each of listed) counts[each.database] = [each.keys, each.expiringKeys, each.expiringHashes, each.ttlMs];
  return counts;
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
  if (details === undefined || at < 0) return NO_KEYS;
  const { keys, expiringKeys, expiringHashes } = details.served[at];
  return [keys, expiringKeys, expiringHashes, details.figures?.storeTtlMs[at] ?? 0];
}
