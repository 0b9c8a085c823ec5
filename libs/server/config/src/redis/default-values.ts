/** The directives that are no setting, with the values that CONFIG GET shows until they are set: those of Redis 8.8 and Valkey 9.1. */

type Row = readonly [name: string, value: string];

const all = (value: string, names: string): Row[] => names.split(/\s+/).map((name) => [name, value]);
const pairs = (text: string): Row[] => [...text.matchAll(/(\S+)=(\S+)/g)].map(([, name, value]) => [name, value]);

/** `cluster-databases` and `cluster-require-full-coverage` describe HyperCache instead, because clients act on them. */
export const DEFAULT_VALUES: ReadonlyMap<string, string> = new Map([
  ...all(
    'no',
    `activedefrag always-show-logo aof-timestamp-enabled cluster-allow-reads-when-down cluster-replica-no-failover
    cluster-require-full-coverage cluster-slot-stats-enabled daemonize dual-channel-replication-enabled
    enable-debug-command enable-module-command enable-protected-configs extended-redis-compatibility
    hide-user-data-from-log import-mode key-memory-histograms lazyfree-lazy-eviction lazyfree-lazy-expire
    lazyfree-lazy-server-del lazyfree-lazy-user-del lazyfree-lazy-user-flush mptcp no-appendfsync-on-rewrite
    oom-score-adj rdb-del-sync-files repl-disable-tcp-nodelay repl-mptcp replica-ignore-disk-write-errors
    replica-lazy-flush sanitize-dump-payload supervised syslog-enabled tls-prefer-server-ciphers
    vset-force-single-threaded-execution`,
  ),
  ...all(
    'yes',
    `activerehashing aof-load-truncated aof-rewrite-incremental-fsync aof-use-rdb-preamble
    cluster-allow-pubsubshard-when-down cluster-allow-replica-migration crash-log-enabled crash-memcheck-enabled
    disable-thp dynamic-hz jemalloc-bg-thread latency-tracking rdb-save-incremental-fsync rdbchecksum rdbcompression
    repl-diskless-sync replica-announced replica-ignore-maxmemory replica-serve-stale-data set-proc-title
    stop-writes-on-bgsave-error tls-session-caching`,
  ),
  ...all(
    '',
    `aof-rewrite-cpulist bgsave-cpulist bind-source-addr bio-cpulist cluster-announce-client-ipv4
    cluster-announce-client-ipv6 cluster-announce-hostname cluster-announce-human-nodename cluster-announce-ip
    hash-seed ignore-warnings locale-collate logfile pidfile rdma-bind replica-announce-ip server-cpulist
    tls-client-cert-file tls-client-key-file tls-dh-params-file unixsocketgroup`,
  ),
  ...all(
    '0',
    `aof-load-corrupt-tail-max-size cluster-announce-bus-port cluster-announce-client-port
    cluster-announce-client-tls-port cluster-announce-port cluster-announce-tls-port
    cluster-compatibility-sample-ratio cluster-link-sendbuf-limit cluster-port list-compress-depth maxmemory-clients
    min-replicas-to-write rdma-port repl-diskless-sync-max-replicas replica-announce-port
    replica-full-sync-buffer-limit slot-migration-max-failover-repl-bytes socket-mark-id tls-auto-reload-interval`,
  ),
  ...all(
    '10',
    `active-defrag-threshold-lower array-sparse-kmax cluster-replica-validity-factor hz lfu-log-factor
    max-new-connections-per-cycle maxmemory-eviction-tenacity min-replicas-max-lag repl-ping-replica-period
    shutdown-timeout`,
  ),
  ...all(
    '1',
    `active-defrag-cycle-min active-expire-effort cluster-migration-barrier io-threads lfu-decay-time
    max-new-tls-connections-per-cycle`,
  ),
  ...all(
    '100',
    `active-defrag-threshold-upper auto-aof-rewrite-percentage replica-priority stream-idmp-duration
    stream-idmp-maxsize stream-node-max-entries`,
  ),
  ...all(
    '1048576',
    `cluster-slot-migration-handoff-max-lag-bytes commandlog-reply-larger-than commandlog-request-larger-than
    rdma-rx-size repl-backlog-size`,
  ),
  ...pairs(`acl-pubsub-default=resetchannels acllog-max-len=128 active-defrag-cycle-max=25 active-defrag-cycle-us=500
    active-defrag-ignore-bytes=104857600 active-defrag-max-scan-fields=1000 appenddirname=appendonlydir
    appendfilename=appendonly.aof array-slice-size=4096 array-sparse-kmin=5 auto-aof-rewrite-min-size=67108864
    busy-reply-threshold=5000 client-query-buffer-limit=1073741824 cluster-blacklist-ttl=60
    cluster-config-file=nodes.conf cluster-config-save-behavior=sync cluster-databases=16 cluster-manual-failover-timeout=5000
    cluster-node-timeout=15000 cluster-preferred-endpoint-type=ip cluster-slot-migration-log-max-len=1000
    cluster-slot-migration-write-pause-timeout=10000 commandlog-large-reply-max-len=128
    commandlog-large-request-max-len=128 dbfilename=dump.rdb hll-sparse-max-bytes=3000 log-format=legacy
    log-timestamp-format=legacy lookahead=16 maxmemory-samples=5 prefetch-batch-max-size=16
    propagation-error-behavior=ignore rdb-version-check=strict rdma-completion-vector=-1 repl-backlog-ttl=3600
    repl-diskless-load=disabled repl-diskless-sync-delay=5 repl-timeout=60 shutdown-on-sigint=default
    shutdown-on-sigterm=default slowlog-entry-max-argc=32 slowlog-entry-max-string-len=128
    stream-node-max-bytes=4096 syslog-facility=local0 syslog-ident=redis tcp-backlog=511
    tls-session-cache-size=20480 tls-session-cache-timeout=300`),
  ['latency-tracking-info-percentiles', '50 99 99.9'],
  ['oom-score-adj-values', '0 200 800'],
  ['proc-title-template', '{title} {listen-addr} {server-mode}'],
]);
