import type { MetricText } from './metric-text.js';

/**
 * Every metric's name and help text. Dashboards, alert rules and docs/reference/metrics.md use these names; the label
 * `node` (and `role`) is on all of them. Units are base units: seconds and bytes.
 */
export const METRICS = {
  requests: {
    name: 'hypercache_requests_total',
    help: 'Commands received, by command and store. The store default has no label, and stores beyond 64 share the label (other).',
  },
  requestErrors: {
    name: 'hypercache_request_errors_total',
    help: 'Commands that returned an error, by command and store, as for the commands received.',
  },
  requestDuration: {
    name: 'hypercache_request_duration_seconds',
    help: 'Time from reading a command to its storage node’s reply, by command.',
  },
  requestTimeouts: {
    name: 'hypercache_request_timeouts_total',
    help: 'Commands whose deadline passed before a reply.',
  },
  directOperations: {
    name: 'hypercache_direct_path_operations_total',
    help: 'Operations that a standalone server or a cluster port has passed to its storage node by reference. Always 0 at a gateway.',
  },
  nodeRequestDuration: {
    name: 'hypercache_node_request_duration_seconds',
    help: 'Time from sending a batch of operations to its last reply or its failure, by storage node (target).',
  },
  nodeRequestErrors: {
    name: 'hypercache_node_request_errors_total',
    help: 'Batches of operations that timed out or were not delivered, by storage node (target).',
  },
  replicaReads: {
    name: 'hypercache_replica_reads_total',
    help: 'Reads sent to a replica, by outcome: answered, or refused because the replica may be too stale.',
  },
  hotReads: {
    name: 'hypercache_hot_reads_total',
    help: 'Reads that qualify as hot reads, by outcome: answered by the gateway, or forwarded to a storage node.',
  },
  hotReadBytes: {
    name: 'hypercache_hot_read_bytes',
    help: 'Memory of the replies that the gateway keeps for hot reads.',
  },
  leaseWaits: {
    name: 'hypercache_lease_waits_total',
    help: 'Writes that have waited for gateways to give up a hot key, by store.',
  },
  leaseWaitSeconds: {
    name: 'hypercache_lease_wait_seconds_total',
    help: 'Time that writes have waited for gateways to give up a hot key, by store.',
  },
  hitRatio: {
    name: 'hypercache_cache_hit_ratio',
    help: 'Fraction of key reads that were hits, 0 to 1.',
  },
  hits: {
    name: 'hypercache_cache_hits_total',
    help: 'Reads that found their key, by store.',
  },
  misses: {
    name: 'hypercache_cache_misses_total',
    help: 'Reads that did not find their key, by store.',
  },
  sets: {
    name: 'hypercache_sets_total',
    help: 'Entries written, overwrites included, by store.',
  },
  deletes: {
    name: 'hypercache_deletes_total',
    help: 'Entries deleted by clients, by store.',
  },
  storeDuration: {
    name: 'hypercache_store_operation_seconds',
    help: 'Operation time on the storage node, accurate to a factor of two, by store and quantile (0.5, 0.99).',
  },
  memoryUsage: {
    name: 'hypercache_memory_usage_bytes',
    help: 'Bytes of the memory pools that hold entries, by store.',
  },
  memoryLimit: {
    name: 'hypercache_memory_limit_bytes',
    help: 'Current memory limit of a store on this node: its own limit or its share of the node.',
  },
  nodeMemoryUsage: {
    name: 'hypercache_node_memory_usage_bytes',
    help: 'Bytes used by all stores on this node.',
  },
  nodeMemoryLimit: {
    name: 'hypercache_node_memory_limit_bytes',
    help: 'Memory limit of all stores on this node.',
  },
  memoryWasted: {
    name: 'hypercache_memory_wasted_bytes',
    help: 'Bytes that no entry can use until space is reclaimed, by store.',
  },
  memoryReclaimable: {
    name: 'hypercache_memory_reclaimable_bytes',
    help: 'Used bytes that hold no entry (holes that cleaning can reclaim, and open pages), by store.',
  },
  compressionSaved: {
    name: 'hypercache_compression_saved_bytes',
    help: 'Bytes by which compression has shortened the values in memory, by store.',
  },
  memoryFragmentation: {
    name: 'hypercache_memory_fragmentation_ratio',
    help: 'Fraction of memory that is free in blocks too small to use, 0 to 1, by store.',
  },
  memoryPressure: {
    name: 'hypercache_memory_pressure_level',
    help: 'Memory pressure on a store: 0 none, 1 cleaning, 2 evicting, 3 writes evict first.',
  },
  entries: {
    name: 'hypercache_entries',
    help: 'Entries held, replicas included, by store.',
  },
  evictions: {
    name: 'hypercache_evictions_total',
    help: 'Entries evicted, by store and cause: pressure, limit (it was lowered), node (the node is full).',
  },
  memoryRefusals: {
    name: 'hypercache_memory_refusals_total',
    help: 'Writes rejected for lack of memory, by store.',
  },
  memoryRefusedCopies: {
    name: 'hypercache_memory_refused_copies_total',
    help: 'Replicated data that this node rejected for lack of memory. It is transferred again later.',
  },
  expirations: {
    name: 'hypercache_expirations_total',
    help: 'Entries removed because they expired, by store.',
  },
  diskEntries: {
    name: 'hypercache_disk_entries',
    help: 'Entries whose values are on disk, by tiered store.',
  },
  diskBytes: {
    name: 'hypercache_disk_bytes',
    help: 'Bytes of the values on disk, by tiered store.',
  },
  diskDemotions: {
    name: 'hypercache_disk_demotions_total',
    help: 'Entries moved to disk because memory was full, by tiered store.',
  },
  diskHits: {
    name: 'hypercache_disk_hits_total',
    help: 'Entries loaded from disk on access, by tiered store.',
  },
  diskErrors: {
    name: 'hypercache_disk_errors_total',
    help: 'Operations that failed because a value could not be read from disk, by tiered store.',
  },
  historyReach: {
    name: 'hypercache_history_reach_seconds',
    help: 'How far back the history reaches in all partitions that this node serves, up to the retention, by store.',
  },
  historyRetention: {
    name: 'hypercache_history_retention_seconds',
    help: 'How far back the history is set to reach, by store.',
  },
  historyShortened: {
    name: 'hypercache_history_shortened',
    help: '1 while the history lacks versions that its retention would keep, by store and cause. A young history has 0.',
  },
  historyLost: {
    name: 'hypercache_history_lost_partitions',
    help: 'Served partitions that have lost versions within the retention, other than by a cut to the size limit, by store.',
  },
  historyDamaged: {
    name: 'hypercache_history_damaged_partitions',
    help: 'Partition replicas whose history is damaged and not yet repaired, by store.',
  },
  historyRepairs: {
    name: 'hypercache_history_repairs_total',
    help: 'Partition replicas whose history was repaired from another owner, by store.',
  },
  historyBytes: {
    name: 'hypercache_history_bytes',
    help: 'Size of the history before compression, by store.',
  },
  historyNeeded: {
    name: 'hypercache_history_needed_bytes',
    help: 'Estimated size of the current values in the history, by store.',
  },
  historyLimit: {
    name: 'hypercache_history_limit_bytes',
    help: 'Size limit of the history (MAXHISTORY), by store.',
  },
  historyLag: {
    name: 'hypercache_history_lag_bytes',
    help: 'Bytes of the event log that are not in the history yet.',
  },
  historyDiskBytes: {
    name: 'hypercache_history_disk_bytes',
    help: 'Size of the history’s files, while any store keeps a history.',
  },
  historyDiskFailing: {
    name: 'hypercache_history_disk_failing',
    help: '1 while the history’s disk is full, fails or hangs.',
  },
  filterLookups: {
    name: 'hypercache_filter_lookups_total',
    help: 'Lookups that consulted the filter, by store.',
  },
  filterNegatives: {
    name: 'hypercache_filter_negatives_total',
    help: 'Lookups that the filter rejected as absent, by store.',
  },
  filterFalsePositives: {
    name: 'hypercache_filter_false_positives_total',
    help: 'Lookups of absent keys that the filter did not reject, by store.',
  },
  filterLoad: {
    name: 'hypercache_filter_load',
    help: 'Fraction of filter slots in use, 0 to 1, by store.',
  },
  filterBytes: {
    name: 'hypercache_filter_bytes',
    help: 'Filter memory, by store. It counts towards the store’s limit.',
  },
  nearFilterHits: {
    name: 'hypercache_near_filter_hits_total',
    help: 'Reads of absent keys served from the gateway’s cached filters, by store.',
  },
  nearFilterBytes: {
    name: 'hypercache_near_filter_bytes',
    help: 'Memory of the gateway’s cached filters, by store.',
  },
  nearFilterRefreshes: {
    name: 'hypercache_near_filter_refreshes_total',
    help: 'Cached shard filters that were fetched or revalidated, by store.',
  },
  networkBytes: {
    name: 'hypercache_network_bytes_total',
    help: 'Bytes over the network, by link (client) and direction (in, out).',
  },
  busMessages: {
    name: 'hypercache_bus_messages_total',
    help: 'Messages over the bus, by connection (control, data) and direction (in, out, dropped).',
  },
  carrierPeers: {
    name: 'hypercache_carrier_peers',
    help: 'Peers of a node with the direct carrier, by carrier: direct (an open connection) or nats.',
  },
  carrierFrames: {
    name: 'hypercache_carrier_frames_total',
    help: 'Data messages of a node with the direct carrier, by carrier (direct, nats) and direction (in, out).',
  },
  carrierBytes: {
    name: 'hypercache_carrier_bytes_total',
    help: 'Payload bytes of data messages, by carrier (direct, nats) and direction (in, out).',
  },
  carrierFallbacks: {
    name: 'hypercache_carrier_fallbacks_total',
    help: 'Direct connections that failed, so that their frames went back to NATS.',
  },
  carrierFailedAttempts: {
    name: 'hypercache_carrier_failed_attempts_total',
    help: 'Attempts to set up a direct connection that failed.',
  },
  carrierRejectedConnections: {
    name: 'hypercache_carrier_rejected_connections_total',
    help: 'Connections to the port of the direct carrier that were closed before they authenticated.',
  },
  compressedBytes: {
    name: 'hypercache_compressed_frames_bytes_total',
    help: 'Bytes of frames that were sent compressed, by stage (before, after).',
  },
  connections: {
    name: 'hypercache_connections',
    help: 'Open client connections, by selected store, as for the commands received.',
  },
  channelMessages: {
    name: 'hypercache_channel_messages_total',
    help: 'Pub/sub messages, by outcome: delivered (to a client) or dropped (by the bus).',
  },
  transactions: {
    name: 'hypercache_transactions_total',
    help: 'Transactions, by kind (multi, script, or a command across partitions), scope (local or cross_partition) and outcome (committed, watch_failed, aborted or unknown).',
  },
  transactionDuration: {
    name: 'hypercache_transaction_duration_seconds',
    help: 'Duration of transactions at the gateway, including lock waits and retries, by scope.',
  },
  advisedPrefixes: {
    name: 'hypercache_advised_prefixes',
    help: 'TOGETHER prefixes that a store should add, because frequent transactions or scripts cross partitions.',
  },
  transactionRetries: {
    name: 'hypercache_transaction_retries_total',
    help: 'Repeated attempts of transactions across partitions, by cause: conflict (a lock of an older transaction) or failure.',
  },
  transactionFallbacks: {
    name: 'hypercache_transaction_fallbacks_total',
    help: 'Commands across partitions that took another way, by kind: locked_read (a read was repeated under locks), unshared (a transaction left a shared commit) or split (a command was too large to be atomic).',
  },
  transactionsRecovered: {
    name: 'hypercache_transactions_recovered_total',
    help: 'Reports of unresolved transactions that this gateway has settled, by outcome: committed or aborted.',
  },
  transactionsOpen: {
    name: 'hypercache_transactions_open',
    help: 'Parts of transactions across partitions on this storage node, including replicas, by stage: draft, prepared or decided.',
  },
  transactionLocks: {
    name: 'hypercache_transaction_locks',
    help: 'Keys that drafts and prepared transactions have locked.',
  },
  transactionBytes: {
    name: 'hypercache_transaction_bytes',
    help: 'Memory of drafts and prepared transactions.',
  },
  transactionsTorn: {
    name: 'hypercache_transactions_torn_total',
    help: 'Committed transactions whose part on this storage node could not be applied.',
  },
  watchedKeys: {
    name: 'hypercache_watched_keys',
    help: 'Keys that clients watch at this storage node.',
  },
  backupAge: {
    name: 'hypercache_backup_age_seconds',
    help: 'Time since the last backup of all stores was completed. Absent until the first one.',
  },
  archiveRestorable: {
    name: 'hypercache_archive_restorable_timestamp_seconds',
    help: 'Time up to which the archive can restore everything, as last reported; 0 before its first point. Absent without an archive.',
  },
  archiveInterval: {
    name: 'hypercache_archive_interval_seconds',
    help: 'Configured time between the points of the archive. Absent without an archive.',
  },
  archiveCleanupFailures: {
    name: 'hypercache_archive_cleanup_failures',
    help: 'Consecutive failures to remove old points from the archive. Absent without an archive.',
  },
  archiveHeldLosses: {
    name: 'hypercache_archive_held_losses',
    help: 'Losses of data for which the archive holds an earlier point. Absent without an archive.',
  },
  backupCuts: {
    name: 'hypercache_backup_cuts',
    help: 'Backups and exports for which this storage node keeps a cut.',
  },
  backupSavedBytes: {
    name: 'hypercache_backup_saved_bytes',
    help: 'Memory of the entries that changed before a backup had read them.',
  },
  connectionsAccepted: {
    name: 'hypercache_connections_accepted_total',
    help: 'Client connections accepted.',
  },
  connectionsRefused: {
    name: 'hypercache_connections_refused_total',
    help: 'Client connections refused at the connection limit.',
  },
  replicationLag: {
    name: 'hypercache_replication_lag_seconds',
    help: 'Age of the oldest event that the target has not acknowledged, by source and target node.',
  },
  replicationDelay: {
    name: 'hypercache_replication_delay_seconds',
    help: 'Moving average of the time that a replica takes to acknowledge events, by source and target node.',
  },
  replicationBehind: {
    name: 'hypercache_replication_behind_groups',
    help: 'Replication groups in which the target is still catching up, by source and target node.',
  },
  replicationBytes: {
    name: 'hypercache_replication_sent_bytes_total',
    help: 'Bytes sent to replicas, by source and target node.',
  },
  replicationCopies: {
    name: 'hypercache_replication_copies_total',
    help: 'Snapshot transfers started because the log could not catch a replica up, by source and target node.',
  },
  repairCompared: {
    name: 'hypercache_repair_compared_total',
    help: 'Entries that repair found equal on all owners.',
  },
  repairDifferences: {
    name: 'hypercache_repair_differences_total',
    help: 'Entries that differed between owners at the same log position, by outcome.',
  },
  replicationConflicts: {
    name: 'hypercache_replication_conflicts_total',
    help: 'Divergent keys resolved when a former primary returned, by store and outcome.',
  },
  replicationLostSuffixes: {
    name: 'hypercache_replication_lost_suffixes_total',
    help: 'Partitions whose divergent changes were discarded, by reason.',
  },
  clockOffset: {
    name: 'hypercache_clock_offset_seconds',
    help: 'How far this storage node’s clock is ahead of most others.',
  },
  eventsAppended: {
    name: 'hypercache_log_events_total',
    help: 'Events recorded for changes to entries.',
  },
  logWrittenBytes: {
    name: 'hypercache_log_written_bytes_total',
    help: 'Bytes written to the event log.',
  },
  logBehindBytes: {
    name: 'hypercache_log_behind_checkpoint_bytes',
    help: 'Bytes of the event log that a restart would replay.',
  },
  logPendingBytes: {
    name: 'hypercache_log_pending_bytes',
    help: 'Bytes of the event log waiting to be written.',
  },
  logSyncWait: {
    name: 'hypercache_log_sync_wait_seconds',
    help: 'Time that the current fsync of the event log has taken; 0 if there is none.',
  },
  logSyncs: { name: 'hypercache_log_syncs_total', help: 'Fsyncs of the event log.' },
  logFailures: { name: 'hypercache_log_failures_total', help: 'Failed writes and fsyncs of the event log.' },
  logRefusing: {
    name: 'hypercache_log_refusing',
    help: 'Whether writes are refused because the event log cannot be written: 1 or 0.',
  },
  checkpoints: {
    name: 'hypercache_checkpoints_total',
    help: 'Checkpoints attempted, by outcome.',
  },
  dataFolderAvailable: {
    name: 'hypercache_data_folder_available_bytes',
    help: 'Free space on the file system of the data folder.',
  },
  dataFolderFull: {
    name: 'hypercache_data_folder_full',
    help: '1 while the file system of the data folder has only the space left that is reserved for failovers.',
  },
  dataFolderCapacity: {
    name: 'hypercache_data_folder_capacity_bytes',
    help: 'Size of the file system of the data folder.',
  },
  recoverySeconds: {
    name: 'hypercache_recovery_seconds',
    help: 'Time taken to load the checkpoint and replay the log at startup.',
  },
  ringPartitions: {
    name: 'hypercache_ring_partitions',
    help: 'Partition replicas that the cluster table assigns to this node.',
  },
  ringPrimaries: {
    name: 'hypercache_ring_primaries',
    help: 'Partitions for which this node is the primary.',
  },
  ringDeviation: {
    name: 'hypercache_ring_deviation_ratio',
    help: 'Relative deviation of the node’s partition count from its share by weight; negative if below.',
  },
  ringPrimaryDeviation: {
    name: 'hypercache_ring_primary_deviation_ratio',
    help: 'Relative deviation of the node’s primary count from its share by weight; negative if below.',
  },
  partitionMoves: {
    name: 'hypercache_partition_moves',
    help: 'Partition moves in progress.',
  },
  partitionMovesTotal: {
    name: 'hypercache_partition_moves_total',
    help: 'Partition moves that this coordinator saw start, finish or abort.',
  },
  partitionMoveBytes: {
    name: 'hypercache_partition_move_bytes_total',
    help: 'Bytes of entries that this storage node sent for partition moves.',
  },
  partitionsUnderReplicated: {
    name: 'hypercache_partitions_under_replicated',
    help: 'Partitions with fewer live owners than their stores require.',
  },
  partitionsChangingOwners: {
    name: 'hypercache_partitions_changing_owners',
    help: 'Partitions whose owners changed and that are not yet served by the new owners.',
  },
  primaryChanges: {
    name: 'hypercache_primary_changes_total',
    help: 'Primary changes made by this coordinator: after a failure, after a failed promotion, or to restore the placement.',
  },
  nodeDemotions: {
    name: 'hypercache_node_demotions_total',
    help: 'Sick storage nodes that this coordinator has demoted.',
  },
  nodeSick: {
    name: 'hypercache_node_sick',
    help: '1 on the leader for a storage node that is demoted, or much slower than its peers without having more work.',
  },
  promotionsFailed: {
    name: 'hypercache_promotions_failed_total',
    help: 'Failed promotions that candidates reported to this coordinator.',
  },
  drainingNodes: {
    name: 'hypercache_draining_nodes',
    help: 'Storage nodes that are draining or drained.',
  },
  raftTerm: {
    name: 'hypercache_raft_term',
    help: 'This coordinator’s current Raft term.',
  },
  raftIsLeader: {
    name: 'hypercache_raft_is_leader',
    help: 'Whether this coordinator is the leader: 1 or 0.',
  },
  raftCommitIndex: {
    name: 'hypercache_raft_commit_index',
    help: 'Highest log index that this coordinator knows to be committed.',
  },
  raftAppliedIndex: {
    name: 'hypercache_raft_applied_index',
    help: 'Highest log index that this coordinator has applied.',
  },
  raftElections: {
    name: 'hypercache_raft_elections_total',
    help: 'Elections started by this coordinator.',
  },
  raftDroppedMessages: {
    name: 'hypercache_raft_dropped_messages_total',
    help: 'Raft messages that this coordinator dropped or could not send, by reason.',
  },
  tableVersion: {
    name: 'hypercache_table_version',
    help: 'Version of the cluster table that this node uses.',
  },
  members: {
    name: 'hypercache_members',
    help: 'Members of the cluster, by state.',
  },
  memberPhi: {
    name: 'hypercache_member_phi',
    help: 'Suspicion level of a member (phi of the accrual failure detector).',
  },
  memberProbes: {
    name: 'hypercache_member_probe_rounds_total',
    help: 'Probe rounds for suspected members, by outcome.',
  },
  memberFlaps: {
    name: 'hypercache_member_flaps_total',
    help: 'Members held back because they were flapping.',
  },
  memberOutages: {
    name: 'hypercache_member_outages_total',
    help: 'Times that most members fell silent at once. No member is declared down for this.',
  },
  clusterEvents: {
    name: 'hypercache_cluster_events_total',
    help: 'Cluster events that this coordinator published on the bus, or received from it, by name.',
  },
  clusterEventFailures: {
    name: 'hypercache_cluster_event_failures_total',
    help: 'Cluster events that were lost at this coordinator, by reason.',
  },
  raftQuorum: {
    name: 'hypercache_raft_quorum',
    help: 'Whether this coordinator knows a leader that has a majority: 1 or 0.',
  },
  raftVoters: {
    name: 'hypercache_raft_voters',
    help: 'Voting coordinators. Learners are not counted.',
  },
} as const satisfies Record<string, MetricText>;
