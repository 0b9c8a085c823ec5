/**
 * The format version of control plane messages. It is raised only for a change that an older reader would misinterpret;
 * adding a protobuf field is not such a change. A release reads its own version and the previous one.
 */
export const FORMAT_VERSION = 1;
export const OLDEST_FORMAT_VERSION = 1;

/**
 * Features that members use with each other only once all of them can read the result, each with the cluster feature
 * level that enables it. Add a row for each new feature, and use the next level if the last one has been released.
 */
export const FEATURES = {
  /** The mark on a flush whose reply waits for replicas: event record format 3. */
  flushMarks: 2,
  /** LeaderElected in the coordinators' log: command format 2. */
  leaderEvents: 2,
  /** Users that are changed at run time: UserChanged and UserRemoved in the coordinators' log. */
  users: 2,
  /** Coordinator snapshots with a header that names their format. */
  snapshotHeads: 2,
  /** Compressed frames. In addition, each process advertises whether it can read them; see {@link ZSTD}. */
  compressedFrames: 2,
  /** The change feed of replicated stores, served by each partition's primary: reply format 2. */
  committedChanges: 2,
  /** Entry histories that move with their partitions: an additional kind of MOVE frame. */
  movedHistories: 2,
  /** Owners request entry histories from each other: HISTORY_REQUEST. */
  historyTransfers: 2,
  /** An owner whose log was damaged reports that when it seals. */
  forgottenLogs: 2,
  /** Pub/Sub messages that exceed one bus message, sent in PART frames. */
  largePublications: 3,
  /** Storage nodes report the frames of operations that never reached them: MISSED. */
  missedFrames: 3,
  /** Users with ACL rules that restrict their commands, keys, channels or stores. */
  userRules: 3,
  /** entryCreated records in the log and in replication, not only in snapshots. */
  creationEvents: 3,
  /** Storage nodes report their log positions, and the coordinators detect data folders that were rolled back. */
  logReports: 3,
  /** Flow control of replies: flows in operations, deferred operations and RECEIPT frames. */
  replyFlows: 3,
  /** Request contexts in the long form, and REQUESTS and TIMINGS frames. */
  requestContexts: 3,
  /** Hashes, lists, sets, sorted sets and streams, and the elementsChanged records that change them. */
  collections: 3,
  /** entryRangeSet records, which change a part of a long string. */
  rangeEvents: 3,
  /** Transactions and scripts: HC.TX operations, joined records, and the records of two-phase commit. */
  transactions: 3,
  /** Stores with TOGETHER prefixes, whose keys an earlier release would look for in other partitions. */
  together: 3,
  /** Client-side caching: trackers in operations, and TRACKING and INVALIDATIONS frames. */
  clientTracking: 3,
  /** A process in a long turn reports that it is busy, and its peers wait for it: BUSY messages. */
  busyReports: 4,
  /** Pending stream entries without a consumer, which XNACK has released. */
  releasedEntries: 4,
  /** The newer string, stream and geo commands of Redis 8 and Valkey 9, and the stream elements that they store. */
  newerCommands: 4,
  /** One view from any gateway: SUBSCRIBERS frames, queries for clients, and the founding level in the table. */
  clusterScope: 4,
  /** CLIENT PAUSE across gateways: the query `client-pause`. */
  clientPause: 4,
  /** WAITAOF: gateways ask storage nodes to sync their logs. */
  logSyncs: 4,
  /** collectionRelinked records, which rename a large collection without its elements: event record format 5. */
  relinkEvents: 4,
  /** Records that change only a stream's groups are flagged, so that they do not fail a WATCH. */
  unwatchedRecords: 4,
  /** Partitions with more than 256 MiB of short entries, which an earlier release could not hold. */
  largePartitions: 4,
  /** Scripts across partitions send guessed calls: `run` requests that rewind a draft. */
  guessedCalls: 4,
  /** Script calls without their source, and pipelined ones: the status `unknown-script` and the operation flag `ordered`. */
  scriptDigests: 4,
  /** Entries with extended value types, such as Bloom filters, and the element operation setBits. */
  moduleTypes: 4,
  /** Backups of one moment: HC.CUT and HC.CUTREAD operations, and the time of the last backup in the table. */
  backupCuts: 4,
  /** Raising a store's replication factor: raises and the switch epoch in the table, and command format 4. */
  raisedFactors: 4,
  /** Gateways inside storage nodes, which other gateways must not announce to their clients. */
  clusterPorts: 4,
  /** Operations wait for a failover, and transactions are repeated: tickets in requests, and their replyKept records. */
  failoverPauses: 4,
  /** Storage nodes save the whole cluster table, from which lost coordinators can be recovered. */
  coordinatorRecovery: 5,
  /** Histories keep large collections and changed ranges of strings, and RESTORE-TO has the option INTO. */
  largeHistories: 5,
  /** Plain commands are repeated too: tickets in operation headers, and fences after lost frames. */
  operationTickets: 5,
  /** Stores with the option DURABLE. */
  durableStores: 5,
  /** Storage nodes report the replicas that have lost entries, so that gateways do not wait for them. */
  gapReports: 5,
  /** CLUSTER COUNTKEYSINSLOT and GETKEYSINSLOT. */
  keysInSlot: 5,
  /** In a cluster that began at this level, each cluster port is the primary of one shard, and redirects SSUBSCRIBE. */
  shardPerPort: 5,
  /** Search indexes: their definitions in the table, and HC.SEARCH operations. */
  search: 5,
  /** Followed stores: replay feeds, notes that describe element changes, and cuts with positions. */
  replayFeeds: 5,
  /** Checkpoints refer to values in the disk tier, and tiered stores may have replicas or the policy noeviction. */
  persistentTiers: 5,
  /** Frames of replies are numbered, so that a gateway notices a lost one, and reads need no tickets. */
  numberedReplies: 6,
  /** An operation of several partitions has a ticket for each. */
  ticketedShares: 6,
  /** An attempt of a blocking pop has a ticket if it follows unanswered operations of its connection. */
  ticketedAttempts: 6,
  /** Storage nodes prepare for a planned table before it is published. */
  preparedTables: 6,
  /** More than 256 search indexes in the table. */
  manyIndexes: 6,
  /** Index definitions with FLOAT16 or BFLOAT16 vectors. */
  halfVectors: 6,
  /** Index definitions with another language than English. */
  searchLanguages: 6,
  /** FT.HYBRID: the task `hybrid` of HC.SEARCH. */
  hybridSearch: 6,
  /** Cursors of aggregations: the query `search-cursor` between gateways. */
  searchCursors: 6,
  /** MEMORY PREFIXES: HC.PREFIXES operations. */
  memoryPrefixes: 6,
  /** Changes have authors: their ids in operations, event record format 6, HISTORY-SCAN and UNDO. */
  authors: 6,
  /** An owner that has a history asks the others for one that begins earlier. */
  earlierHistories: 6,
  /** Histories have checksums and linked pages, and their transfers carry the cause of a loss. */
  checkedHistories: 7,
  /** HISTORY-FORGET: its markers in the table, and `forgotten` versions in histories. */
  forgottenVersions: 7,
  /** Stores in the table have the grace of a shortened retention, and the mark of an ambiguous one. */
  guardedRetentions: 7,
  /** The coordinators act on the vitals of storage nodes, and publish NodeDemoted and NodeReinstated. */
  sickNodes: 7,
  /** Signatures name their transaction and what they undo, and UNDO has the options WHOLE and FORCE. */
  wholeUndos: 7,
  /** A store's TOGETHER prefixes can change: its placement in the table, HC.RELOCATE, and records with that author. */
  relocations: 7,
  /** Archives: the log positions of a cut, reads of selected keys, and the archiver's report in the table. */
  archives: 7,
  /** A script runs in the partition of the first key that it uses, which the status `spans` names. */
  scriptRoutes: 7,
  /** WAITAOF counts replicas without those that failed to sync: HC.AWAITOTHERS operations. */
  ignoredReplicas: 7,
  /** The events of stores and users name the client that asked for them: version 5 of the coordinators' batches. */
  eventRequesters: 7,
  /** A command that stores its result in another partition sends only that result: items with the field `result`. */
  computedResults: 8,
  /** Pipelined transactions share one two-phase commit: items with the field `change`. */
  sharedCommits: 8,
  /** A gateway announces more than 4,096 patterns, and patterns of more than 1 KiB. */
  manyPatterns: 8,
  /** The settings in the table include the values of ignored Redis directives. */
  keptDirectives: 8,
  /** A SCAN operation may name several partitions, which need not be consecutive. */
  scanStretches: 8,
  /** APPEND and SETRANGE record only the bytes that they write, and conflict resolution asks for the rest of the string. */
  stringRanges: 8,
  /** Prefixes are gathered automatically. A relocation names its size, and its strays stay until all nodes know its end. */
  gatheredQueues: 8,
  /** The primary of a commit publishes its messages: `messages` in transaction requests, and receipts in their replies. */
  relayedMessages: 8,
  /** CLIENT TRACKING REDIRECT to a client of another gateway: the queries `client-find` and `client-invalidate`. */
  remoteRedirects: 8,
  /** The log positions of a cut come with key counts, recent flushes and the origin of each log. */
  cutDetails: 8,
  /** The table has a report for each destination of an archive. */
  archiveDestinations: 8,
} as const;
export type Feature = keyof typeof FEATURES;

/**
 * The highest feature level that this release supports. The cluster's own level is in its table and is the highest that
 * all members support. Coordinators agree on it, and it never decreases.
 */
export const FEATURE_LEVEL = Math.max(...Object.values(FEATURES));
/** The level of the previous release, and the lowest at which a cluster runs. */
export const OLDEST_FEATURE_LEVEL = 8;
/** The lowest level, and that of clusters formed by releases that did not negotiate one. */
export const FIRST_FEATURE_LEVEL = 1;

const LATEST_FEATURE_LEVEL = Math.max(...Object.values(FEATURES));

export function isUsed(feature: Feature, level: number): boolean {
  // The lookup by name is slow for callers on the request path, and most clusters are at the latest level.
  return level >= LATEST_FEATURE_LEVEL || level >= FEATURES[feature];
}

/** No member runs with such a table. The coordinators raise it after a full stop. */
export function isOldTable(table: { readonly featureLevel: number } | undefined): boolean {
  return table !== undefined && table.featureLevel < OLDEST_FEATURE_LEVEL;
}

export const FULL_STOP_UPGRADE =
  `to upgrade from below feature level ${OLDEST_FEATURE_LEVEL}, stop all nodes, remove cluster.feature_level from their settings, ` +
  'and start this release on their data folders (see docs/operations/upgrades.md)';

/**
 * Capability: the member reads zstd-compressed frames. A process whose Node.js supports zstd advertises it in addition
 * to {@link CAPABILITIES}.
 */
export const ZSTD = 'zstd';

/** The capabilities that every member advertises. The coordinators of release 0.7.0 require them. */
export const CAPABILITIES: readonly string[] = ['probes', 'replication'];
