# Run with `promtool test rules infra/prometheus/alerts.test.yml`. Each test checks that its alert is quiet at first and
# then fires. Series that must never fire it, such as those of node s2, stand beside the faulty one.
rule_files: [alerts.yml]
evaluation_interval: 15s
tests:
  - interval: 15s
    input_series:
      - { series: 'up{job="hypercache",instance="a:6380"}', values: '1x3 0x20' }
      - { series: 'up{job="hypercache",instance="b:6380"}', values: '1x30' }
      - { series: 'up{job="other",instance="c:80"}', values: '0x30' }
    alert_rule_test:
      - { alertname: HyperCacheServiceUnreachable, eval_time: 1m15s, exp_alerts: [] }
      - alertname: HyperCacheServiceUnreachable
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: critical, job: hypercache, instance: 'a:6380' }
            exp_annotations:
              summary: 'Prometheus cannot scrape a:6380'
              description: A process has exited, hangs, or is cut off from Prometheus.
              runbook_url: docs/operations/runbooks.md#hypercacheserviceunreachable

  - interval: 15s
    input_series:
      - { series: 'hypercache_members{node="c1",state="up"}', values: '5x30' }
      - { series: 'hypercache_members{node="c1",state="down"}', values: '_x4 1x20' }
      - { series: 'hypercache_members{node="c2",state="down"}', values: '_x4 1x20' }
    alert_rule_test:
      - { alertname: HyperCacheMemberDown, eval_time: 1m, exp_alerts: [] }
      - alertname: HyperCacheMemberDown
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: critical, state: down }
            exp_annotations:
              summary: 'Cluster members down: 1'
              description: The coordinators have declared a member down.
              runbook_url: docs/operations/runbooks.md#hypercachememberdown

  - interval: 15s
    input_series:
      - { series: 'hypercache_table_version{node="s1"}', values: '7x30' }
      - { series: 'hypercache_table_version{node="s2"}', values: '7x3 9x30' }
    alert_rule_test:
      - { alertname: HyperCacheTableVersionsDiffer, eval_time: 1m30s, exp_alerts: [] }
      - alertname: HyperCacheTableVersionsDiffer
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: Nodes use different versions of the cluster table
              description: A node has missed changes to the cluster table, so it may route requests to former owners.
              runbook_url: docs/operations/runbooks.md#hypercachetableversionsdiffer

  - interval: 15s
    input_series:
      - { series: 'hypercache_requests_total{node="g1"}', values: '0+100x30' }
      - { series: 'hypercache_requests_total{node="g2"}', values: '0+100x30' }
      - { series: 'hypercache_request_errors_total{node="g1"}', values: '0+10x30' }
      - { series: 'hypercache_request_errors_total{node="g2"}', values: '0+4x30' }
    alert_rule_test:
      - { alertname: HyperCacheErrors, eval_time: 1m, exp_alerts: [] }
      - alertname: HyperCacheErrors
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: warning, node: g1 }
            exp_annotations:
              summary: 10% of the commands at g1 fail
              description: Over 5 % of a gateway's commands return an error.
              runbook_url: docs/operations/runbooks.md#hypercacheerrors

  - interval: 15s
    input_series:
      - { series: 'hypercache_request_timeouts_total{node="g1"}', values: '0x3 1+1x30' }
      - { series: 'hypercache_request_timeouts_total{node="g2"}', values: '5x30' }
    alert_rule_test:
      - { alertname: HyperCacheTimeouts, eval_time: 1m15s, exp_alerts: [] }
      - alertname: HyperCacheTimeouts
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: critical, node: g1 }
            exp_annotations:
              summary: Commands at g1 time out
              description: Storage nodes do not reply within limits.request_timeout_ms.
              runbook_url: docs/operations/runbooks.md#hypercachetimeouts

  - interval: 15s
    input_series:
      - { series: 'hypercache_request_duration_seconds_bucket{node="g1",le="0.01"}', values: '0+50x60' }
      - { series: 'hypercache_request_duration_seconds_bucket{node="g1",le="0.1"}', values: '0+90x60' }
      - { series: 'hypercache_request_duration_seconds_bucket{node="g1",le="+Inf"}', values: '0+100x60' }
      - { series: 'hypercache_request_duration_seconds_bucket{node="g2",le="0.01"}', values: '0+100x60' }
      - { series: 'hypercache_request_duration_seconds_bucket{node="g2",le="0.1"}', values: '0+100x60' }
      - { series: 'hypercache_request_duration_seconds_bucket{node="g2",le="+Inf"}', values: '0+100x60' }
    alert_rule_test:
      - { alertname: HyperCacheSlow, eval_time: 4m, exp_alerts: [] }
      - alertname: HyperCacheSlow
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: warning, node: g1 }
            exp_annotations:
              summary: The 99th percentile of latency at g1 is 100ms
              description: Over 1 % of a gateway's commands take longer than 50 ms.
              runbook_url: docs/operations/runbooks.md#hypercacheslow

  - interval: 15s
    input_series:
      - { series: 'nodejs_eventloop_lag_p99_seconds{job="hypercache",node="s1"}', values: '0.25x30' }
      - { series: 'nodejs_eventloop_lag_p99_seconds{job="hypercache",node="s2"}', values: '0.01x30' }
    alert_rule_test:
      - { alertname: HyperCacheEventLoopLag, eval_time: 1m, exp_alerts: [] }
      - alertname: HyperCacheEventLoopLag
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: warning, job: hypercache, node: s1 }
            exp_annotations:
              summary: The event loop of s1 lags by 250ms
              description: A process is overloaded or is not given enough CPU.
              runbook_url: docs/operations/runbooks.md#hypercacheeventlooplag

  - interval: 15s
    input_series:
      - { series: 'hypercache_bus_messages_total{node="s1",connection="data",direction="dropped"}', values: '0+1x30' }
      - { series: 'hypercache_bus_messages_total{node="s2",connection="data",direction="out"}', values: '0+100x30' }
    alert_rule_test:
      - { alertname: HyperCacheBusDrops, eval_time: 1m, exp_alerts: [] }
      - alertname: HyperCacheBusDrops
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: warning, node: s1, connection: data }
            exp_annotations:
              summary: s1 drops messages on its data connection
              description: A node cannot pass messages to NATS, so requests and replication are retried or time out.
              runbook_url: docs/operations/runbooks.md#hypercachebusdrops

  - interval: 15s
    input_series:
      - { series: 'hypercache_node_request_duration_seconds_bucket{target="s1",le="0.01"}', values: '0+50x60' }
      - { series: 'hypercache_node_request_duration_seconds_bucket{target="s1",le="0.5"}', values: '0+90x60' }
      - { series: 'hypercache_node_request_duration_seconds_bucket{target="s1",le="+Inf"}', values: '0+100x60' }
      - { series: 'hypercache_node_request_duration_seconds_bucket{target="s2",le="0.01"}', values: '0+100x60' }
      - { series: 'hypercache_node_request_duration_seconds_bucket{target="s2",le="0.5"}', values: '0+100x60' }
      - { series: 'hypercache_node_request_duration_seconds_bucket{target="s2",le="+Inf"}', values: '0+100x60' }
    alert_rule_test:
      - { alertname: HyperCacheNodeSlow, eval_time: 1m, exp_alerts: [] }
      - alertname: HyperCacheNodeSlow
        eval_time: 4m
        exp_alerts:
          - exp_labels: { severity: warning, target: s1 }
            exp_annotations:
              summary: The 99th percentile of latency to s1 is 500ms
              description: Gateways wait over 100 ms for more than 1 % of one storage node's replies.
              runbook_url: docs/operations/runbooks.md#hypercachenodeslow

  - interval: 15s
    input_series:
      - { series: 'hypercache_node_request_errors_total{target="s1"}', values: '0+1x30' }
      - { series: 'hypercache_node_request_errors_total{target="s2"}', values: '5x30' }
    alert_rule_test:
      - { alertname: HyperCacheNodeErrors, eval_time: 1m, exp_alerts: [] }
      - alertname: HyperCacheNodeErrors
        eval_time: 4m
        exp_alerts:
          - exp_labels: { severity: warning, target: s1 }
            exp_annotations:
              summary: Requests to s1 fail
              description: Requests to one storage node keep timing out or cannot be delivered.
              runbook_url: docs/operations/runbooks.md#hypercachenodeerrors

  - interval: 15s
    input_series:
      - { series: 'hypercache_memory_usage_bytes{node="s1",store="default"}', values: '98x30' }
      - { series: 'hypercache_memory_usage_bytes{node="s2",store="default"}', values: '90x30' }
      - { series: 'hypercache_memory_limit_bytes{node="s1",store="default"}', values: '100x30' }
      - { series: 'hypercache_memory_limit_bytes{node="s2",store="default"}', values: '100x30' }
      - { series: 'hypercache_memory_usage_bytes{node="s3",store="default"}', values: '5x30' }
      - { series: 'hypercache_memory_limit_bytes{node="s3",store="default"}', values: '0x30' }
    alert_rule_test:
      - { alertname: HyperCacheMemoryFull, eval_time: 1m, exp_alerts: [] }
      - alertname: HyperCacheMemoryFull
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: warning, node: s1, store: default }
            exp_annotations:
              summary: Store default on s1 uses 98% of its memory
              description: At its limit, the store refuses writes, unless its policy evicts.
              runbook_url: docs/operations/runbooks.md#hypercachememoryfull

  - interval: 15s
    input_series:
      - { series: 'hypercache_node_memory_usage_bytes{node="s1"}', values: '98x30' }
      - { series: 'hypercache_node_memory_usage_bytes{node="s2"}', values: '90x30' }
      - { series: 'hypercache_node_memory_limit_bytes{node="s1"}', values: '100x30' }
      - { series: 'hypercache_node_memory_limit_bytes{node="s2"}', values: '100x30' }
    alert_rule_test:
      - { alertname: HyperCacheNodeMemoryFull, eval_time: 4m, exp_alerts: [] }
      - alertname: HyperCacheNodeMemoryFull
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: warning, node: s1 }
            exp_annotations:
              summary: The stores on s1 use 98% of its memory
              description: The stores together are near memory.node_limit, so a store may refuse writes, or evict, below its own limit.
              runbook_url: docs/operations/runbooks.md#hypercachenodememoryfull

  - interval: 15s
    input_series:
      - { series: 'hypercache_memory_refusals_total{node="s1",store="default"}', values: '0+1x30' }
      - { series: 'hypercache_memory_refusals_total{node="s2",store="default"}', values: '5x30' }
    alert_rule_test:
      - { alertname: HyperCacheWritesRefused, eval_time: 1m, exp_alerts: [] }
      - alertname: HyperCacheWritesRefused
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: warning, node: s1, store: default }
            exp_annotations:
              summary: s1 refuses writes to store default for lack of memory
              description: The store is full and may evict nothing. Raise its limit, or give a cache an eviction policy.
              runbook_url: docs/operations/runbooks.md#hypercachewritesrefused

  - interval: 15s
    input_series:
      - { series: 'hypercache_memory_refused_copies_total{node="s1"}', values: '0+1x60' }
      - { series: 'hypercache_memory_refused_copies_total{node="s2"}', values: '5x60' }
    alert_rule_test:
      - { alertname: HyperCacheReplicaOutOfMemory, eval_time: 4m, exp_alerts: [] }
      - alertname: HyperCacheReplicaOutOfMemory
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: warning, node: s1 }
            exp_annotations:
              summary: s1 rejects replicated data for lack of memory
              description: A node has no room for what its primaries send, so its replicas cannot catch up.
              runbook_url: docs/operations/runbooks.md#hypercachereplicaoutofmemory

  - interval: 15s
    input_series:
      - { series: 'hypercache_data_folder_available_bytes{node="s1"}', values: '5x30' }
      - { series: 'hypercache_data_folder_available_bytes{node="s2"}', values: '20x30' }
      - { series: 'hypercache_data_folder_capacity_bytes{node="s1"}', values: '100x30' }
      - { series: 'hypercache_data_folder_capacity_bytes{node="s2"}', values: '100x30' }
    alert_rule_test:
      - { alertname: HyperCacheDiskSpaceLow, eval_time: 1m, exp_alerts: [] }
      - alertname: HyperCacheDiskSpaceLow
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: warning, node: s1 }
            exp_annotations:
              summary: Only 5% of the disk of s1 is free
              description: The file system of the data folder is over 90 % full.
              runbook_url: docs/operations/runbooks.md#hypercachediskspacelow

  - interval: 15s
    input_series:
      - { series: 'hypercache_data_folder_available_bytes{node="s1"}', values: '3000-10x100' }
      - { series: 'hypercache_data_folder_available_bytes{node="s2"}', values: '3000x100' }
      - { series: 'hypercache_data_folder_capacity_bytes{node="s1"}', values: '10000x100' }
      - { series: 'hypercache_data_folder_capacity_bytes{node="s2"}', values: '10000x100' }
      - { series: 'hypercache_data_folder_available_bytes{node="s3"}', values: '9000-10x100' }
      - { series: 'hypercache_data_folder_capacity_bytes{node="s3"}', values: '10000x100' }
    alert_rule_test:
      - { alertname: HyperCacheDiskFillingUp, eval_time: 14m, exp_alerts: [] }
      - alertname: HyperCacheDiskFillingUp
        eval_time: 17m
        exp_alerts:
          - exp_labels: { severity: warning, node: s1 }
            exp_annotations:
              summary: The disk of s1 will be full within four hours
              description: The disk is over 60 % full, and at the last hour's rate it fills within four hours.
              runbook_url: docs/operations/runbooks.md#hypercachediskfillingup

  - interval: 15s
    input_series:
      - { series: 'hypercache_data_folder_full{node="c1"}', values: '0x5 1x30' }
    alert_rule_test:
      - { alertname: HyperCacheDiskFull, eval_time: 1m, exp_alerts: [] }
      - alertname: HyperCacheDiskFull
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: critical, node: c1 }
            exp_annotations:
              summary: The disk of c1 is full
              description: Only the space that is reserved for failovers is left.
              runbook_url: docs/operations/runbooks.md#hypercachediskfull

  - interval: 15s
    input_series:
      - { series: 'hypercache_log_refusing{node="s1"}', values: '0x3 1x30' }
      - { series: 'hypercache_log_refusing{node="s2"}', values: '0x200' }
    alert_rule_test:
      - { alertname: HyperCacheLogUnwritable, eval_time: 1m, exp_alerts: [] }
      - alertname: HyperCacheLogUnwritable
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: critical, node: s1 }
            exp_annotations:
              summary: s1 refuses writes because it cannot write its log
              description: The disk is full or failing.
              runbook_url: docs/operations/runbooks.md#hypercachelogunwritable

  - interval: 15s
    input_series:
      - { series: 'hypercache_log_failures_total{node="s1"}', values: '0x8 1x60' }
      - { series: 'hypercache_log_failures_total{node="s2"}', values: '3x70' }
    alert_rule_test:
      - { alertname: HyperCacheLogErrors, eval_time: 2m, exp_alerts: [] }
      - alertname: HyperCacheLogErrors
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: warning, node: s1 }
            exp_annotations:
              summary: Log writes or fsyncs failed on s1
              description: The disk returned an error in the last ten minutes, even if the node has recovered since.
              runbook_url: docs/operations/runbooks.md#hypercachelogerrors

  - interval: 15s
    input_series:
      - { series: 'hypercache_log_pending_bytes{node="s1"}', values: '50331648x30' }
      - { series: 'hypercache_log_pending_bytes{node="s2"}', values: '1000x30' }
    alert_rule_test:
      - { alertname: HyperCacheLogBacklog, eval_time: 1m, exp_alerts: [] }
      - alertname: HyperCacheLogBacklog
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: warning, node: s1 }
            exp_annotations:
              summary: 48MiB of the log of s1 wait for the disk
              description: The disk is slower than the writes.
              runbook_url: docs/operations/runbooks.md#hypercachelogbacklog

  - interval: 15s
    input_series:
      - { series: 'hypercache_checkpoints_total{node="s1",outcome="failed"}', values: '0 1x60' }
      - { series: 'hypercache_checkpoints_total{node="s2",outcome="failed"}', values: '0 1x60' }
      - { series: 'hypercache_checkpoints_total{node="s1",outcome="complete"}', values: '4x60' }
      - { series: 'hypercache_checkpoints_total{node="s2",outcome="complete"}', values: '4x8 5x60' }
    alert_rule_test:
      - { alertname: HyperCacheCheckpointsFailing, eval_time: 4m, exp_alerts: [] }
      - alertname: HyperCacheCheckpointsFailing
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: warning, node: s1, outcome: failed }
            exp_annotations:
              summary: Checkpoints fail on s1
              description: A checkpoint failed and none has completed for 30 minutes.
              runbook_url: docs/operations/runbooks.md#hypercachecheckpointsfailing

  - interval: 15s
    input_series:
      - { series: 'hypercache_disk_errors_total{node="s1",store="default"}', values: '0x8 1x60' }
      - { series: 'hypercache_disk_errors_total{node="s2",store="default"}', values: '3x70' }
    alert_rule_test:
      - { alertname: HyperCacheTieredReadErrors, eval_time: 2m, exp_alerts: [] }
      - alertname: HyperCacheTieredReadErrors
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: warning, node: s1, store: default }
            exp_annotations:
              summary: s1 cannot read values of store default from disk
              description: Operations on a tiered store failed because a value could not be loaded.
              runbook_url: docs/operations/runbooks.md#hypercachetieredreaderrors

  - interval: 15s
    input_series:
      - { series: 'hypercache_replication_lag_seconds{source="s0",target="s1"}', values: '8x30' }
      - { series: 'hypercache_replication_lag_seconds{source="s0",target="s2"}', values: '0.1x30' }
    alert_rule_test:
      - { alertname: HyperCacheReplicationLag, eval_time: 30s, exp_alerts: [] }
      - alertname: HyperCacheReplicationLag
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: warning, target: s1 }
            exp_annotations:
              summary: Replicas on s1 lag by 8s
              description: A node is slow to acknowledge events.
              runbook_url: docs/operations/runbooks.md#hypercachereplicationlag

  - interval: 15s
    input_series:
      - { series: 'hypercache_replication_behind_groups{source="s0",target="s1"}', values: '3x100' }
      - { series: 'hypercache_replication_behind_groups{source="s0",target="s2"}', values: '3x40 0x60' }
    alert_rule_test:
      - { alertname: HyperCacheReplicaNotCatchingUp, eval_time: 14m, exp_alerts: [] }
      - alertname: HyperCacheReplicaNotCatchingUp
        eval_time: 16m
        exp_alerts:
          - exp_labels: { severity: warning, target: s1 }
            exp_annotations:
              summary: s1 has been catching up for 15 minutes
              description: Some replicas on the node are not in sync.
              runbook_url: docs/operations/runbooks.md#hypercachereplicanotcatchingup

  - interval: 15s
    input_series:
      - { series: 'hypercache_partitions_under_replicated{node="c1"}', values: '12x30' }
      - { series: 'hypercache_partitions_under_replicated{node="c2"}', values: '12x30' }
    alert_rule_test:
      - { alertname: HyperCacheUnderReplicated, eval_time: 4m, exp_alerts: [] }
      - alertname: HyperCacheUnderReplicated
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: 'Partitions with too few replicas: 12'
              description: Some partitions have fewer live owners than their stores require.
              runbook_url: docs/operations/runbooks.md#hypercacheunderreplicated

  - interval: 15s
    input_series:
      - { series: 'hypercache_promotions_failed_total{node="c1"}', values: '0 1x8 2+1x20' }
      - { series: 'hypercache_promotions_failed_total{node="c2"}', values: '0x30' }
    alert_rule_test:
      - { alertname: HyperCacheFailoverFailing, eval_time: 2m, exp_alerts: [] }
      - alertname: HyperCacheFailoverFailing
        eval_time: 4m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: Replicas repeatedly fail to become primary
              description: Candidates could not take over partitions, which may be unavailable.
              runbook_url: docs/operations/runbooks.md#hypercachefailoverfailing

  - interval: 15s
    input_series:
      - { series: 'hypercache_repair_differences_total{node="s1",outcome="healed"}', values: '0x8 1x30' }
      - { series: 'hypercache_repair_differences_total{node="s2",outcome="healed"}', values: '3x40' }
    alert_rule_test:
      - { alertname: HyperCacheReplicasDiffer, eval_time: 2m, exp_alerts: [] }
      - alertname: HyperCacheReplicasDiffer
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: warning, node: s1 }
            exp_annotations:
              summary: Repair on s1 found entries that differ between replicas
              description: Owners that applied the same events hold different entries.
              runbook_url: docs/operations/runbooks.md#hypercachereplicasdiffer

  - interval: 15s
    input_series:
      - { series: 'hypercache_replication_lost_suffixes_total{instance="a",node="s1"}', values: '_x60 1x20' }
      - { series: 'hypercache_replication_lost_suffixes_total{instance="b",node="s2"}', values: '2x80' }
      - { series: 'up{instance="a"}', values: '1x80' }
      - { series: 'up{instance="b"}', values: '1x80' }
    alert_rule_test:
      - { alertname: HyperCacheWritesDiscarded, eval_time: 2m, exp_alerts: [] }
      - alertname: HyperCacheWritesDiscarded
        eval_time: 16m
        exp_alerts:
          - exp_labels: { severity: warning, instance: a, node: s1 }
            exp_annotations:
              summary: s1 discarded unreplicated writes after a failover
              description: A former primary had changes that no other owner received, and they could not be merged.
              runbook_url: docs/operations/runbooks.md#hypercachewritesdiscarded

  - interval: 15s
    input_series:
      - { series: 'hypercache_clock_offset_seconds{node="s1"}', values: '3x30' }
      - { series: 'hypercache_clock_offset_seconds{node="s2"}', values: '0.01x30' }
    alert_rule_test:
      - { alertname: HyperCacheClockSkew, eval_time: 4m, exp_alerts: [] }
      - alertname: HyperCacheClockSkew
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: warning, node: s1 }
            exp_annotations:
              summary: The clock of s1 is off by 3s
              description: The node's clock differs from most others.
              runbook_url: docs/operations/runbooks.md#hypercacheclockskew

  - interval: 15s
    input_series:
      - { series: 'hypercache_members{node="c1",state="up"}', values: '5x3 stale' }
    alert_rule_test:
      - { alertname: HyperCacheNoCoordinator, eval_time: 1m15s, exp_alerts: [] }
      - alertname: HyperCacheNoCoordinator
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: No coordinator reports metrics
              description: Prometheus reaches no coordinator that has a cluster table.
              runbook_url: docs/operations/runbooks.md#hypercachenocoordinator

  - interval: 15s
    input_series:
      - { series: 'hypercache_raft_quorum{node="c1"}', values: '0x30' }
      - { series: 'hypercache_raft_quorum{node="c2"}', values: '1x7 0x30' }
    alert_rule_test:
      - { alertname: HyperCacheNoQuorum, eval_time: 1m30s, exp_alerts: [] }
      - alertname: HyperCacheNoQuorum
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: The coordinators have no leader
              description: No majority of the coordinators can communicate.
              runbook_url: docs/operations/runbooks.md#hypercachenoquorum

  - interval: 15s
    input_series:
      - { series: 'hypercache_raft_voters{node="c1"}', values: '3x30' }
      - { series: 'hypercache_raft_voters{node="c2"}', values: '3x30' }
      - { series: 'hypercache_raft_quorum{node="c1"}', values: '1x30' }
      - { series: 'hypercache_raft_quorum{node="c2"}', values: '1x30' }
      - { series: 'hypercache_raft_quorum{node="c3"}', values: '1x11 stale' }
    alert_rule_test:
      - { alertname: HyperCacheCoordinatorMissing, eval_time: 4m, exp_alerts: [] }
      - alertname: HyperCacheCoordinatorMissing
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: 'Coordinators outside the quorum: 1'
              description: A voting coordinator is down, cut off, or not scraped.
              runbook_url: docs/operations/runbooks.md#hypercachecoordinatormissing

  - interval: 15s
    input_series:
      - { series: 'hypercache_raft_elections_total{node="c1"}', values: '0 1x11 2+1x30' }
      - { series: 'hypercache_raft_elections_total{node="c2"}', values: '1x45' }
    alert_rule_test:
      - { alertname: HyperCacheFrequentElections, eval_time: 3m, exp_alerts: [] }
      - alertname: HyperCacheFrequentElections
        eval_time: 8m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: The coordinators hold frequent elections
              description: Leadership is unstable, which delays failovers and cluster changes.
              runbook_url: docs/operations/runbooks.md#hypercachefrequentelections

  - interval: 15s
    input_series:
      - { series: 'hypercache_raft_commit_index{node="c1"}', values: '200x30' }
      - { series: 'hypercache_raft_commit_index{node="c2"}', values: '500x30' }
      - { series: 'hypercache_raft_applied_index{node="c1"}', values: '200x30' }
      - { series: 'hypercache_raft_applied_index{node="c2"}', values: '498x30' }
    alert_rule_test:
      - { alertname: HyperCacheCoordinatorBehind, eval_time: 4m, exp_alerts: [] }
      - alertname: HyperCacheCoordinatorBehind
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: warning, node: c1 }
            exp_annotations:
              summary: c1 is 300 Raft entries behind
              description: A coordinator does not receive or apply the committed log.
              runbook_url: docs/operations/runbooks.md#hypercachecoordinatorbehind

  - interval: 15s
    input_series:
      - { series: 'hypercache_partition_moves{node="c1"}', values: '2x150' }
      - { series: 'hypercache_partition_moves_total{node="c1",outcome="finished"}', values: '0+1x60 60x90' }
    alert_rule_test:
      - { alertname: HyperCacheMovesStuck, eval_time: 20m, exp_alerts: [] }
      - alertname: HyperCacheMovesStuck
        eval_time: 32m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: Partition moves are in progress, but none finishes
              description: No move has finished for at least ten minutes.
              runbook_url: docs/operations/runbooks.md#hypercachemovesstuck

  - interval: 15s
    input_series:
      - { series: 'hypercache_partition_moves_total{node="c1",outcome="aborted"}', values: '0 2x40 3+1x60' }
      - { series: 'hypercache_partition_moves_total{node="c1",outcome="finished"}', values: '0+5x100' }
    alert_rule_test:
      - { alertname: HyperCacheMovesAborted, eval_time: 10m, exp_alerts: [] }
      - alertname: HyperCacheMovesAborted
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: Partition moves are repeatedly aborted
              description: Moves start but do not complete, which costs bandwidth and leaves the cluster unbalanced.
              runbook_url: docs/operations/runbooks.md#hypercachemovesaborted

  - interval: 15s
    input_series:
      - { series: 'hypercache_ring_deviation_ratio{node="s1"}', values: '0.5x200' }
      - { series: 'hypercache_ring_deviation_ratio{node="s2"}', values: '-0.5x200' }
      - { series: 'hypercache_partition_moves{node="c1"}', values: '1x39 0x160' }
    alert_rule_test:
      - { alertname: HyperCacheUnbalanced, eval_time: 35m, exp_alerts: [] }
      - alertname: HyperCacheUnbalanced
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: warning, node: s1 }
            exp_annotations:
              summary: s1 has 50% more partitions than its share
              description: A node holds more than its weight calls for, and no move is correcting that.
              runbook_url: docs/operations/runbooks.md#hypercacheunbalanced

  - interval: 1m
    input_series:
      - { series: 'hypercache_backup_age_seconds{node="g1"}', values: '93000+60x29 0+60x20' }
      - { series: 'hypercache_backup_age_seconds{node="g2"}', values: '93000+60x50' }
    alert_rule_test:
      - { alertname: HyperCacheBackupTooOld, eval_time: 10m, exp_alerts: [] }
      - alertname: HyperCacheBackupTooOld
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: The last backup is 1d 2h 10m 0s old
              description: No backup of all stores has been completed for more than 26 hours.
              runbook_url: docs/operations/runbooks.md#hypercachebackuptooold
      - { alertname: HyperCacheBackupTooOld, eval_time: 35m, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: 'hypercache_archive_restorable_timestamp_seconds{node="g1"}', values: '0+60x10 600x9 1260+60x10' }
      - { series: 'hypercache_archive_interval_seconds{node="g1"}', values: '60x32' }
    alert_rule_test:
      - { alertname: HyperCacheArchiveBehind, eval_time: 15m, exp_alerts: [] }
      - alertname: HyperCacheArchiveBehind
        eval_time: 19m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: The archive lacks recent writes
              description: The archiver is dead, failing or too slow. A loss of the site would lose all writes since its last point.
              runbook_url: docs/operations/runbooks.md#hypercachearchivebehind
      - { alertname: HyperCacheArchiveBehind, eval_time: 25m, exp_alerts: [] }

  # One destination is current, and the other has never been written.
  - interval: 1m
    input_series:
      - { series: 'hypercache_backup_age_seconds{node="g1"}', values: '100000+60x20' }
      - { series: 'hypercache_archive_restorable_timestamp_seconds{node="g1",destination="/a"}', values: '1+60x20' }
      - { series: 'hypercache_archive_restorable_timestamp_seconds{node="g1",destination="s3://b"}', values: '0x20' }
      - { series: 'hypercache_archive_interval_seconds{node="g1",destination="/a"}', values: '60x20' }
      - { series: 'hypercache_archive_interval_seconds{node="g1",destination="s3://b"}', values: '60x20' }
      - { series: 'hypercache_archive_cleanup_failures{node="g1",destination="/a"}', values: '2x9 3x10' }
      - { series: 'hypercache_archive_held_losses{node="g1",destination="/a"}', values: '0x9 1x10' }
    alert_rule_test:
      - { alertname: HyperCacheBackupTooOld, eval_time: 15m, exp_alerts: [] }
      - alertname: HyperCacheArchiveBehind
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: warning, destination: 's3://b' }
            exp_annotations:
              summary: The archive lacks recent writes
              description: The archiver is dead, failing or too slow. A loss of the site would lose all writes since its last point.
              runbook_url: docs/operations/runbooks.md#hypercachearchivebehind
      - { alertname: HyperCacheArchiveCleanupFailing, eval_time: 5m, exp_alerts: [] }
      - alertname: HyperCacheArchiveCleanupFailing
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: warning, destination: /a }
            exp_annotations:
              summary: The archive /a cannot remove its old points
              description: The archive keeps growing, and keeps deleted values beyond its retention.
              runbook_url: docs/operations/runbooks.md#hypercachearchivecleanupfailing
      - { alertname: HyperCacheArchiveHoldsLoss, eval_time: 5m, exp_alerts: [] }
      - alertname: HyperCacheArchiveHoldsLoss
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: warning, destination: /a }
            exp_annotations:
              summary: The archive /a has recorded a loss of data
              description: Some partitions have lost most of their keys. The archive holds the last point before that until it is released.
              runbook_url: docs/operations/runbooks.md#hypercachearchiveholdsloss

  - interval: 1m
    input_series:
      - { series: 'hypercache_history_shortened{node="s1",store="a",cause="damaged"}', values: '0x9 1x10 0x80' }
      - { series: 'hypercache_history_shortened{node="s2",store="a",cause="damaged"}', values: '0x9 1x10 0x80' }
      - { series: 'hypercache_history_shortened{node="s1",store="young",cause="damaged"}', values: '0x100' }
    alert_rule_test:
      - { alertname: HyperCacheHistoryShort, eval_time: 5m, exp_alerts: [] }
      - alertname: HyperCacheHistoryShort
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: warning, store: a, cause: damaged }
            exp_annotations:
              summary: 'The history of store a falls short of its retention: damaged'
              description: Versions within the retention are lost, so keys cannot be restored to those times.
              runbook_url: docs/operations/runbooks.md#hypercachehistoryshort
      - { alertname: HyperCacheHistoryShort, eval_time: 25m, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: 'hypercache_history_needed_bytes{node="s1",store="a"}', values: '50x9 60x10' }
      - { series: 'hypercache_history_limit_bytes{node="s1",store="a"}', values: '100x20' }
      - { series: 'hypercache_history_needed_bytes{node="s1",store="b"}', values: '60x20' }
      - { series: 'hypercache_history_limit_bytes{node="s1",store="b"}', values: '1000x20' }
    alert_rule_test:
      - { alertname: HyperCacheHistoryNearLimit, eval_time: 9m, exp_alerts: [] }
      - alertname: HyperCacheHistoryNearLimit
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: warning, store: a }
            exp_annotations:
              summary: 'The current values of store a take 60% of MAXHISTORY'
              description: If they outgrow the limit, the whole history is discarded.
              runbook_url: docs/operations/runbooks.md#hypercachehistorynearlimit

  - interval: 1m
    input_series:
      - { series: 'hypercache_history_damaged_partitions{node="s1",store="a"}', values: '0x9 2x4 0x90' }
      - { series: 'hypercache_history_repairs_total{node="s1",store="a"}', values: '0x14 2x90' }
      - { series: 'hypercache_history_repairs_total{node="s2",store="a"}', values: '0x100' }
      - { series: 'hypercache_history_repairs_total{node="s3",store="a"}', values: '_x20 1x80' }
      - { series: 'process_start_time_seconds{node="s2"}', values: '0x100' }
      - { series: 'process_start_time_seconds{node="s3"}', values: '_x20 1200x80' }
    alert_rule_test:
      - { alertname: HyperCacheHistoryDamaged, eval_time: 5m, exp_alerts: [] }
      - alertname: HyperCacheHistoryDamaged
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: warning, node: s1, store: a }
            exp_annotations:
              summary: 'The history of store a was damaged on s1'
              description: The damage awaits repair, or was repaired in the last hour.
              runbook_url: docs/operations/runbooks.md#hypercachehistorydamaged
      - alertname: HyperCacheHistoryDamaged
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, node: s1, store: a }
            exp_annotations:
              summary: 'The history of store a was damaged on s1'
              description: The damage awaits repair, or was repaired in the last hour.
              runbook_url: docs/operations/runbooks.md#hypercachehistorydamaged
          - exp_labels: { severity: warning, node: s3, store: a }
            exp_annotations:
              summary: 'The history of store a was damaged on s3'
              description: The damage awaits repair, or was repaired in the last hour.
              runbook_url: docs/operations/runbooks.md#hypercachehistorydamaged
      - { alertname: HyperCacheHistoryDamaged, eval_time: 90m, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: 'hypercache_history_disk_failing{node="s1"}', values: '0x9 1x20' }
      - { series: 'hypercache_history_disk_failing{node="s2"}', values: '0x30' }
      - { series: 'hypercache_history_lag_bytes{node="s2"}', values: '0x9 99000000x2 34000000x20' }
      - { series: 'hypercache_history_lag_bytes{node="s3"}', values: '0x9 99000000x20' }
    alert_rule_test:
      - { alertname: HyperCacheHistoryDiskFailing, eval_time: 5m, exp_alerts: [] }
      - alertname: HyperCacheHistoryDiskFailing
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: warning, node: s1 }
            exp_annotations:
              summary: 'The disk of s1 cannot keep its history up to date'
              description: The disk is full, failing or too slow. Versions are lost if this lasts.
              runbook_url: docs/operations/runbooks.md#hypercachehistorydiskfailing
      - alertname: HyperCacheHistoryDiskFailing
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, node: s1 }
            exp_annotations:
              summary: 'The disk of s1 cannot keep its history up to date'
              description: The disk is full, failing or too slow. Versions are lost if this lasts.
              runbook_url: docs/operations/runbooks.md#hypercachehistorydiskfailing
          - exp_labels: { severity: warning, node: s3 }
            exp_annotations:
              summary: 'The disk of s3 cannot keep its history up to date'
              description: The disk is full, failing or too slow. Versions are lost if this lasts.
              runbook_url: docs/operations/runbooks.md#hypercachehistorydiskfailing

  - interval: 15s
    input_series:
      - { series: 'hypercache_node_sick{node="c1",target="s1"}', values: '1x30' }
      - { series: 'hypercache_node_sick{node="c2",target="s1"}', values: '0x30' }
      - { series: 'hypercache_node_sick{node="c1",target="s2"}', values: '0x30' }
    alert_rule_test:
      - { alertname: HyperCacheNodeSick, eval_time: 30s, exp_alerts: [] }
      - alertname: HyperCacheNodeSick
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: warning, target: s1 }
            exp_annotations:
              summary: Storage node s1 is sick
              description: Its disk, processor or link is much slower than those of its peers.
              runbook_url: docs/operations/runbooks.md#hypercachenodesick

  - interval: 15s
    input_series:
      - { series: 'hypercache_log_sync_wait_seconds{node="s1"}', values: '0 0 0 10 25 0x20' }
      - { series: 'hypercache_log_sync_wait_seconds{node="s2"}', values: '0.2x30' }
    alert_rule_test:
      - { alertname: HyperCacheSyncOverdue, eval_time: 30s, exp_alerts: [] }
      - alertname: HyperCacheSyncOverdue
        eval_time: 90s
        exp_alerts:
          - exp_labels: { severity: warning, node: s1 }
            exp_annotations:
              summary: A sync of the log of s1 has taken 25s
              description: A power loss could lose every write on this node since that sync began.
              runbook_url: docs/operations/runbooks.md#hypercachesyncoverdue

  - interval: 1m
    input_series:
      - { series: 'hypercache_advised_prefixes{node="g1",store="jobs"}', values: '1x20' }
      - { series: 'hypercache_advised_prefixes{node="g1",store="default"}', values: '1x5 0x15' }
    alert_rule_test:
      - { alertname: HyperCacheKeysNotTogether, eval_time: 10m, exp_alerts: [] }
      - alertname: HyperCacheKeysNotTogether
        eval_time: 16m
        exp_alerts:
          - exp_labels: { severity: warning, store: jobs }
            exp_annotations:
              summary: Transactions and scripts in store jobs often cross partitions
              description: They would be several times faster with the command that hypercache doctor prints.
              runbook_url: docs/operations/runbooks.md#hypercachekeysnottogether
