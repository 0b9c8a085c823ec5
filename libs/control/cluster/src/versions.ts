/**
 * The format version of control plane messages. It is raised only for a change that an older reader would misinterpret;
 * adding a protobuf field is not such a change. A release reads its own version and the previous one.
 */
export const FORMAT_VERSION = 1;
export const OLDEST_FORMAT_VERSION = 1;

/** The level of the previous release, and the lowest at which a cluster runs. */
export const OLDEST_FEATURE_LEVEL = 9;

/**
 * The stored and wire formats that the previous release cannot read, each with the cluster feature level that enables
 * it. Add a row for each new one, at the level after {@link OLDEST_FEATURE_LEVEL}.
 */
const FEATURES = {
  /** An attempt of a blocking pop names several keys. */
  popsOfSeveralKeys: 10,
  /** The reply to a blocking pop, and the attempt that undoes it, carry the key's expiry. */
  expiryOfPops: 10,
  /** A `run` of a transaction names a time, and its reply has the times of the step. */
  transactionTimes: 10,
  /** The table's settings include the stamps of changes at run time. */
  settingStamps: 10,
  /** The frames SYNC and SYNCED, and a `resolve` that shares a later sync. */
  ownerSyncs: 10,
  /** The table marks the storage nodes without persistence. */
  volatileNodes: 10,
  /** The table's settings record that the gateways need a login. */
  gatewayLogin: 10,
  /** The query `script-sent`, and the store in a `script-offer`. */
  scriptSenders: 10,
  /** The error STORE_BUSY, after which a gateway repeats a transaction request. */
  timeShares: 10,
  /** Cuckoo filters, count-min sketches, Top-K lists and t-digests, with their commands. */
  sketches: 10,
  /** Time series with their commands, the follow-ups in a draft's replies, and the reply status `spans`. */
  timeSeries: 10,
  /** The table's settings record the key scopes of configured users, and the query `key-scopes`. */
  keyScopes: 10,
  /** The step `EXPIRED` of HC.FORGETTABLE, and markers in a store without a history. */
  erasureWithoutHistory: 10,
  /** The ACL rules `db=`, `alldbs` and `resetdbs`, in users, in their edits and in script calls. */
  databaseRules: 10,
  /** A new store's prefixes are placed by its name, `bull:` is not counted, and HC.CHANGES has the option FOUND. */
  queuesInAnyStore: 10,
  /** The frames LEASE and REVOCATIONS, and reads that ask for a lease. */
  hotReads: 10,
  /** The file `redis-file-names` in a standalone server's data folder. */
  folderOwner: 10,
  /** TEMPORARY in the definition of an index, and the tasks `use` and `idle` of HC.SEARCH. */
  temporaryIndexes: 10,
  /** The report `TIMED` in the reply to a script. */
  timedScriptCalls: 10,
} as const satisfies Record<string, number>;
export type Feature = keyof typeof FEATURES;

/**
 * The highest feature level that this release supports. The cluster's own level is in its table and is the highest that
 * all members support. Coordinators agree on it, and it never decreases.
 */
export const FEATURE_LEVEL = Math.max(OLDEST_FEATURE_LEVEL, ...Object.values<number>(FEATURES));

export function isUsed(feature: Feature, level: number): boolean {
  // The lookup by name is slow for callers on the request path, and most clusters are at the latest level.
  return level >= FEATURE_LEVEL || level >= FEATURES[feature];
}

/** Returns the text of an error while the cluster may have nodes that lack the command or type `name`. */
export function levelError(name: string, feature: Feature, level: number): string | undefined {
  if (isUsed(feature, level)) return undefined;
  return `ERR ${name} needs feature level ${FEATURES[feature]}: upgrade all nodes and remove cluster.feature_level`;
}

/** No member runs with such a table. The coordinators raise it after a full stop. */
export function isOldTable(table: { readonly featureLevel: number } | undefined): boolean {
  return table !== undefined && table.featureLevel < OLDEST_FEATURE_LEVEL;
}

export const FULL_STOP_UPGRADE =
  `to upgrade from below feature level ${OLDEST_FEATURE_LEVEL}, stop all nodes, remove cluster.feature_level from their settings, ` +
  'and start this release on their data folders (see docs/operations/upgrades.md)';

/** Capability: the member reads zstd-compressed frames. A process advertises it if its Node.js supports zstd. */
export const ZSTD = 'zstd';
