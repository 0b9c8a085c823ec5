# First alerts: each says what is wrong, for whom, and where to look. The names are those of libs/adapters/metrics-prom.
groups:
  - name: hypercache-availability
    rules:
      - alert: HyperCacheServiceUnreachable
        expr: up{job="hypercache"} == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} does not answer Prometheus'
          description: The process is gone, hangs, or cannot be reached. Look at its log and at /readyz on its admin port.

      - alert: HyperCacheMemberDown
        expr: max by (state) (hypercache_members{state="down"}) > 0
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} members of the cluster are down'
          description: Keys of a storage node that is down answer CLUSTERDOWN until it is back.

      - alert: HyperCacheNoCoordinator
        expr: absent(hypercache_members)
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: No coordinator answers
          description: Data keeps flowing on the last partition table; members cannot join, and no partition can move.

      - alert: HyperCacheNoQuorum
        expr: max(hypercache_raft_quorum) == 0
        for: 5s
        labels: { severity: critical }
        annotations:
          summary: The coordinators have no leader
          description: Fewer than half of them run or reach each other. Data keeps flowing; nothing in the cluster can change.

      - alert: HyperCacheTableVersionsDiffer
        expr: max(hypercache_table_version) - min(hypercache_table_version) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: Nodes act on different versions of the partition table
          description: A node has missed table changes for a minute. Look at its control connection to NATS.

  - name: hypercache-requests
    rules:
      - alert: HyperCacheErrors
        expr: |
          sum by (node) (rate(hypercache_request_errors_total[1m]))
            / sum by (node) (rate(hypercache_requests_total[1m])) > 0.05
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.node }} answers {{ $value | humanizePercentage }} of its commands with an error'

      - alert: HyperCacheTimeouts
        expr: sum by (node) (rate(hypercache_request_timeouts_total[1m])) > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: Commands at {{ $labels.node }} run out of time
          description: A storage node or NATS is overloaded or cut off.

      - alert: HyperCacheSlow
        expr: |
          histogram_quantile(0.99, sum by (node, le) (rate(hypercache_request_duration_seconds_bucket[5m]))) > 0.05
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '1 % of the commands at {{ $labels.node }} take longer than {{ $value | humanizeDuration }}'

  - name: hypercache-resources
    rules:
      - alert: HyperCacheMemoryFull
        expr: hypercache_memory_usage_bytes / (hypercache_memory_limit_bytes > 0) > 0.95
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'Store {{ $labels.store }} on {{ $labels.node }} uses {{ $value | humanizePercentage }} of its memory'
          description: Entries are evicted, or writes refused where the store evicts nothing.

      - alert: HyperCacheWritesRefused
        expr: sum by (node, store) (rate(hypercache_memory_refusals_total[5m])) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.node }} refuses writes of store {{ $labels.store }} for want of memory'
          description: The store evicts nothing, or nothing of what it holds may be evicted.

      - alert: HyperCacheBusDrops
        expr: sum by (node, connection) (rate(hypercache_bus_messages_total{direction="dropped"}[1m])) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.node }} drops messages on its {{ $labels.connection }} connection'

      - alert: HyperCacheMovesStuck
        expr: max(hypercache_partition_moves) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Partitions have been on their way to another node for ten minutes
