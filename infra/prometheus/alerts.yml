# Alert rules for one cluster. Each has a test in alerts.test.yml and a section in docs/operations/runbooks.md.
groups:
  - name: hypercache-availability
    rules:
      - alert: HyperCacheServiceUnreachable
        expr: up{job="hypercache"} == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: 'Prometheus cannot scrape {{ $labels.instance }}'
          description: A process has exited, hangs, or is cut off from Prometheus.
          runbook_url: docs/operations/runbooks.md#hypercacheserviceunreachable

      - alert: HyperCacheMemberDown
        expr: max by (state) (hypercache_members{state="down"}) > 0
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: 'Cluster members down: {{ $value }}'
          description: The coordinators have declared a member down.
          runbook_url: docs/operations/runbooks.md#hypercachememberdown

      - alert: HyperCacheTableVersionsDiffer
        expr: max(hypercache_table_version) - min(hypercache_table_version) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: Nodes use different versions of the cluster table
          description: A node has missed changes to the cluster table, so it may route requests to former owners.
          runbook_url: docs/operations/runbooks.md#hypercachetableversionsdiffer

  - name: hypercache-requests
    rules:
      - alert: HyperCacheErrors
        expr: |
          sum by (node) (rate(hypercache_request_errors_total[1m]))
            / sum by (node) (rate(hypercache_requests_total[1m])) > 0.05
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value | humanizePercentage }} of the commands at {{ $labels.node }} fail'
          description: Over 5 % of a gateway's commands return an error.
          runbook_url: docs/operations/runbooks.md#hypercacheerrors

      - alert: HyperCacheTimeouts
        expr: sum by (node) (rate(hypercache_request_timeouts_total[1m])) > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: 'Commands at {{ $labels.node }} time out'
          description: Storage nodes do not reply within limits.request_timeout_ms.
          runbook_url: docs/operations/runbooks.md#hypercachetimeouts

      - alert: HyperCacheSlow
        expr: |
          histogram_quantile(0.99, sum by (node, le) (rate(hypercache_request_duration_seconds_bucket[5m]))) > 0.05
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The 99th percentile of latency at {{ $labels.node }} is {{ $value | humanizeDuration }}'
          description: Over 1 % of a gateway's commands take longer than 50 ms.
          runbook_url: docs/operations/runbooks.md#hypercacheslow

      - alert: HyperCacheEventLoopLag
        expr: nodejs_eventloop_lag_p99_seconds{job="hypercache"} > 0.1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'The event loop of {{ $labels.node }} lags by {{ $value | humanizeDuration }}'
          description: A process is overloaded or is not given enough CPU.
          runbook_url: docs/operations/runbooks.md#hypercacheeventlooplag

      - alert: HyperCacheBusDrops
        expr: sum by (node, connection) (rate(hypercache_bus_messages_total{direction="dropped"}[1m])) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.node }} drops messages on its {{ $labels.connection }} connection'
          description: A node cannot pass messages to NATS, so requests and replication are retried or time out.
          runbook_url: docs/operations/runbooks.md#hypercachebusdrops

      - alert: HyperCacheNodeSlow
        expr: |
          histogram_quantile(0.99, sum by (target, le) (rate(hypercache_node_request_duration_seconds_bucket[2m]))) > 0.1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'The 99th percentile of latency to {{ $labels.target }} is {{ $value | humanizeDuration }}'
          description: Gateways wait over 100 ms for more than 1 % of one storage node's replies.
          runbook_url: docs/operations/runbooks.md#hypercachenodeslow

      - alert: HyperCacheNodeSick
        expr: max by (target) (hypercache_node_sick) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'Storage node {{ $labels.target }} is sick'
          description: Its disk, processor or link is much slower than those of its peers.
          runbook_url: docs/operations/runbooks.md#hypercachenodesick

      - alert: HyperCacheNodeErrors
        expr: sum by (target) (rate(hypercache_node_request_errors_total[1m])) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'Requests to {{ $labels.target }} fail'
          description: Requests to one storage node keep timing out or cannot be delivered.
          runbook_url: docs/operations/runbooks.md#hypercachenodeerrors

  - name: hypercache-memory
    rules:
      - alert: HyperCacheMemoryFull
        expr: hypercache_memory_usage_bytes / (hypercache_memory_limit_bytes > 0) > 0.95
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'Store {{ $labels.store }} on {{ $labels.node }} uses {{ $value | humanizePercentage }} of its memory'
          description: At its limit, the store refuses writes, unless its policy evicts.
          runbook_url: docs/operations/runbooks.md#hypercachememoryfull

      - alert: HyperCacheNodeMemoryFull
        expr: hypercache_node_memory_usage_bytes / (hypercache_node_memory_limit_bytes > 0) > 0.95
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The stores on {{ $labels.node }} use {{ $value | humanizePercentage }} of its memory'
          description: The stores together are near memory.node_limit, so a store may refuse writes, or evict, below its own limit.
          runbook_url: docs/operations/runbooks.md#hypercachenodememoryfull

      - alert: HyperCacheWritesRefused
        expr: sum by (node, store) (rate(hypercache_memory_refusals_total[5m])) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.node }} refuses writes to store {{ $labels.store }} for lack of memory'
          description: The store is full and may evict nothing. Raise its limit, or give a cache an eviction policy.
          runbook_url: docs/operations/runbooks.md#hypercachewritesrefused

      - alert: HyperCacheReplicaOutOfMemory
        expr: rate(hypercache_memory_refused_copies_total[5m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.node }} rejects replicated data for lack of memory'
          description: A node has no room for what its primaries send, so its replicas cannot catch up.
          runbook_url: docs/operations/runbooks.md#hypercachereplicaoutofmemory

  - name: hypercache-persistence
    rules:
      - alert: HyperCacheDiskSpaceLow
        expr: hypercache_data_folder_available_bytes / hypercache_data_folder_capacity_bytes < 0.1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'Only {{ $value | humanizePercentage }} of the disk of {{ $labels.node }} is free'
          description: The file system of the data folder is over 90 % full.
          runbook_url: docs/operations/runbooks.md#hypercachediskspacelow

      - alert: HyperCacheDiskFillingUp
        expr: |
          predict_linear(hypercache_data_folder_available_bytes[1h], 4 * 3600) < 0
            and hypercache_data_folder_available_bytes / hypercache_data_folder_capacity_bytes < 0.4
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'The disk of {{ $labels.node }} will be full within four hours'
          description: The disk is over 60 % full, and at the last hour's rate it fills within four hours.
          runbook_url: docs/operations/runbooks.md#hypercachediskfillingup

      - alert: HyperCacheDiskFull
        expr: hypercache_data_folder_full == 1
        labels: { severity: critical }
        annotations:
          summary: 'The disk of {{ $labels.node }} is full'
          description: Only the space that is reserved for failovers is left.
          runbook_url: docs/operations/runbooks.md#hypercachediskfull

      - alert: HyperCacheLogUnwritable
        expr: hypercache_log_refusing == 1
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.node }} refuses writes because it cannot write its log'
          description: The disk is full or failing.
          runbook_url: docs/operations/runbooks.md#hypercachelogunwritable

      - alert: HyperCacheLogErrors
        expr: increase(hypercache_log_failures_total[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: 'Log writes or fsyncs failed on {{ $labels.node }}'
          description: The disk returned an error in the last ten minutes, even if the node has recovered since.
          runbook_url: docs/operations/runbooks.md#hypercachelogerrors

      - alert: HyperCacheSyncOverdue
        expr: max_over_time(hypercache_log_sync_wait_seconds[1m]) >= 5
        for: 15s
        labels: { severity: warning }
        annotations:
          summary: 'A sync of the log of {{ $labels.node }} has taken {{ $value | humanizeDuration }}'
          description: A power loss could lose every write on this node since that sync began.
          runbook_url: docs/operations/runbooks.md#hypercachesyncoverdue

      - alert: HyperCacheLogBacklog
        expr: hypercache_log_pending_bytes > 32 * 1024 * 1024
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value | humanize1024 }}B of the log of {{ $labels.node }} wait for the disk'
          description: The disk is slower than the writes.
          runbook_url: docs/operations/runbooks.md#hypercachelogbacklog

      - alert: HyperCacheCheckpointsFailing
        expr: |
          increase(hypercache_checkpoints_total{outcome="failed"}[30m]) > 0
            unless ignoring (outcome) increase(hypercache_checkpoints_total{outcome="complete"}[30m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Checkpoints fail on {{ $labels.node }}'
          description: A checkpoint failed and none has completed for 30 minutes.
          runbook_url: docs/operations/runbooks.md#hypercachecheckpointsfailing

      - alert: HyperCacheTieredReadErrors
        expr: increase(hypercache_disk_errors_total[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.node }} cannot read values of store {{ $labels.store }} from disk'
          description: Operations on a tiered store failed because a value could not be loaded.
          runbook_url: docs/operations/runbooks.md#hypercachetieredreaderrors

  - name: hypercache-replication
    rules:
      - alert: HyperCacheReplicationLag
        expr: max by (target) (hypercache_replication_lag_seconds) > 5
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'Replicas on {{ $labels.target }} lag by {{ $value | humanizeDuration }}'
          description: A node is slow to acknowledge events.
          runbook_url: docs/operations/runbooks.md#hypercachereplicationlag

      - alert: HyperCacheReplicaNotCatchingUp
        expr: sum by (target) (hypercache_replication_behind_groups) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.target }} has been catching up for 15 minutes'
          description: Some replicas on the node are not in sync.
          runbook_url: docs/operations/runbooks.md#hypercachereplicanotcatchingup

      - alert: HyperCacheUnderReplicated
        expr: max(hypercache_partitions_under_replicated) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'Partitions with too few replicas: {{ $value }}'
          description: Some partitions have fewer live owners than their stores require.
          runbook_url: docs/operations/runbooks.md#hypercacheunderreplicated

      - alert: HyperCacheFailoverFailing
        expr: sum(increase(hypercache_promotions_failed_total[5m])) > 2
        labels: { severity: critical }
        annotations:
          summary: Replicas repeatedly fail to become primary
          description: Candidates could not take over partitions, which may be unavailable.
          runbook_url: docs/operations/runbooks.md#hypercachefailoverfailing

      - alert: HyperCacheReplicasDiffer
        expr: sum by (node) (increase(hypercache_repair_differences_total[1h])) > 0
        labels: { severity: warning }
        annotations:
          summary: 'Repair on {{ $labels.node }} found entries that differ between replicas'
          description: Owners that applied the same events hold different entries.
          runbook_url: docs/operations/runbooks.md#hypercachereplicasdiffer

      # The series appears with its first count, which increase() cannot see.
      - alert: HyperCacheWritesDiscarded
        expr: |
          increase(hypercache_replication_lost_suffixes_total[10m]) > 0
            or (hypercache_replication_lost_suffixes_total unless hypercache_replication_lost_suffixes_total offset 10m)
              and on (instance) up offset 10m == 1
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.node }} discarded unreplicated writes after a failover'
          description: A former primary had changes that no other owner received, and they could not be merged.
          runbook_url: docs/operations/runbooks.md#hypercachewritesdiscarded

      - alert: HyperCacheClockSkew
        expr: abs(hypercache_clock_offset_seconds) > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The clock of {{ $labels.node }} is off by {{ $value | humanizeDuration }}'
          description: The node's clock differs from most others.
          runbook_url: docs/operations/runbooks.md#hypercacheclockskew

  - name: hypercache-raft
    rules:
      - alert: HyperCacheNoCoordinator
        expr: absent(hypercache_members)
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: No coordinator reports metrics
          description: Prometheus reaches no coordinator that has a cluster table.
          runbook_url: docs/operations/runbooks.md#hypercachenocoordinator

      - alert: HyperCacheNoQuorum
        expr: max(hypercache_raft_quorum) == 0
        for: 5s
        labels: { severity: critical }
        annotations:
          summary: The coordinators have no leader
          description: No majority of the coordinators can communicate.
          runbook_url: docs/operations/runbooks.md#hypercachenoquorum

      - alert: HyperCacheCoordinatorMissing
        expr: max(hypercache_raft_voters) - sum(hypercache_raft_quorum) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'Coordinators outside the quorum: {{ $value }}'
          description: A voting coordinator is down, cut off, or not scraped.
          runbook_url: docs/operations/runbooks.md#hypercachecoordinatormissing

      - alert: HyperCacheFrequentElections
        expr: sum(increase(hypercache_raft_elections_total[10m])) > 5
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The coordinators hold frequent elections
          description: Leadership is unstable, which delays failovers and cluster changes.
          runbook_url: docs/operations/runbooks.md#hypercachefrequentelections

      - alert: HyperCacheCoordinatorBehind
        expr: scalar(max(hypercache_raft_commit_index)) - hypercache_raft_applied_index > 100
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.node }} is {{ $value }} Raft entries behind'
          description: A coordinator does not receive or apply the committed log.
          runbook_url: docs/operations/runbooks.md#hypercachecoordinatorbehind

  - name: hypercache-rebalancing
    rules:
      - alert: HyperCacheMovesStuck
        expr: |
          max(hypercache_partition_moves) > 0
            unless sum(increase(hypercache_partition_moves_total{outcome="finished"}[5m])) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Partition moves are in progress, but none finishes
          description: No move has finished for at least ten minutes.
          runbook_url: docs/operations/runbooks.md#hypercachemovesstuck

      - alert: HyperCacheMovesAborted
        expr: sum(increase(hypercache_partition_moves_total{outcome="aborted"}[15m])) > 5
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Partition moves are repeatedly aborted
          description: Moves start but do not complete, which costs bandwidth and leaves the cluster unbalanced.
          runbook_url: docs/operations/runbooks.md#hypercachemovesaborted

      - alert: HyperCacheUnbalanced
        expr: hypercache_ring_deviation_ratio > 0.25 unless on () max(hypercache_partition_moves) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.node }} has {{ $value | humanizePercentage }} more partitions than its share'
          description: A node holds more than its weight calls for, and no move is correcting that.
          runbook_url: docs/operations/runbooks.md#hypercacheunbalanced

  - name: hypercache-backups
    rules:
      - alert: HyperCacheBackupTooOld
        expr: >-
          min(hypercache_backup_age_seconds) > 26 * 3600
          unless time() - max(hypercache_archive_restorable_timestamp_seconds > 0) < 26 * 3600
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The last backup is {{ $value | humanizeDuration }} old
          description: No backup of all stores has been completed for more than 26 hours.
          runbook_url: docs/operations/runbooks.md#hypercachebackuptooold
      # The gateways keep the last report, so this also fires when the archiver is dead.
      - alert: HyperCacheArchiveBehind
        expr: >-
          time() - max by (destination) (hypercache_archive_restorable_timestamp_seconds)
          > 2 * max by (destination) (hypercache_archive_interval_seconds) + 180
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: The archive lacks recent writes
          description: The archiver is dead, failing or too slow. A loss of the site would lose all writes since its last point.
          runbook_url: docs/operations/runbooks.md#hypercachearchivebehind
      - alert: HyperCacheArchiveCleanupFailing
        expr: max by (destination) (hypercache_archive_cleanup_failures) > 2
        labels: { severity: warning }
        annotations:
          summary: The archive {{ $labels.destination }} cannot remove its old points
          description: The archive keeps growing, and keeps deleted values beyond its retention.
          runbook_url: docs/operations/runbooks.md#hypercachearchivecleanupfailing
      - alert: HyperCacheArchiveHoldsLoss
        expr: max by (destination) (hypercache_archive_held_losses) > 0
        labels: { severity: warning }
        annotations:
          summary: The archive {{ $labels.destination }} has recorded a loss of data
          description: Some partitions have lost most of their keys. The archive holds the last point before that until it is released.
          runbook_url: docs/operations/runbooks.md#hypercachearchiveholdsloss

  - name: hypercache-history
    rules:
      - alert: HyperCacheHistoryShort
        expr: max by (store, cause) (hypercache_history_shortened) == 1
        labels: { severity: warning }
        annotations:
          summary: 'The history of store {{ $labels.store }} falls short of its retention: {{ $labels.cause }}'
          description: Versions within the retention are lost, so keys cannot be restored to those times.
          runbook_url: docs/operations/runbooks.md#hypercachehistoryshort

      - alert: HyperCacheHistoryNearLimit
        expr: max by (store) (hypercache_history_needed_bytes / hypercache_history_limit_bytes) > 0.5
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'The current values of store {{ $labels.store }} take {{ $value | humanizePercentage }} of MAXHISTORY'
          description: If they outgrow the limit, the whole history is discarded.
          runbook_url: docs/operations/runbooks.md#hypercachehistorynearlimit

      # A repair at startup can precede the first scrape, so increase() does not see it.
      - alert: HyperCacheHistoryDamaged
        expr: |
          hypercache_history_damaged_partitions > 0
            or increase(hypercache_history_repairs_total[1h]) > 0
            or (hypercache_history_repairs_total > 0 and on (node) time() - process_start_time_seconds < 3600)
        labels: { severity: warning }
        annotations:
          summary: 'The history of store {{ $labels.store }} was damaged on {{ $labels.node }}'
          description: The damage awaits repair, or was repaired in the last hour.
          runbook_url: docs/operations/runbooks.md#hypercachehistorydamaged

      - alert: HyperCacheHistoryDiskFailing
        expr: hypercache_history_disk_failing == 1 or min_over_time(hypercache_history_lag_bytes[5m]) > 64 * 1024 * 1024
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'The disk of {{ $labels.node }} cannot keep its history up to date'
          description: The disk is full, failing or too slow. Versions are lost if this lasts.
          runbook_url: docs/operations/runbooks.md#hypercachehistorydiskfailing

  - name: hypercache-placement
    rules:
      - alert: HyperCacheKeysNotTogether
        expr: max by (store) (hypercache_advised_prefixes) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Transactions and scripts in store {{ $labels.store }} often cross partitions'
          description: They would be several times faster with the command that hypercache doctor prints.
          runbook_url: docs/operations/runbooks.md#hypercachekeysnottogether
