# A whole cluster on one machine: NATS, three coordinators, three storage nodes, two gateways, and monitoring.
#   docker compose up --build                          redis-cli -p 6379, Jaeger on 16686, Prometheus on 9090, Grafana on 3000
#   infra/docker/scale.sh 5                            grows or shrinks the cluster to five storage nodes
#   infra/docker/upgrade.sh                            applies a new release or new settings, one container at a time
# Written for docker-compose 1.29 and for Compose v2. Ports are published on the loopback interface; HC_BIND=0.0.0.0 opens
# them, which needs HC_PASSWORD, and HC_ADVERTISE_HOST for cluster clients. See docs/deployment-guide.md.

x-logging: &logging
  driver: json-file
  options: { max-size: 20m, max-file: '5' }

x-service: &service # The images are not published, so a registry must not supply them. Compose builds a missing one.
  pull_policy: never
  logging: *logging
  restart: unless-stopped
  stop_grace_period: 20s
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']
  environment: &environment
    NATS_URL: ${NATS_URL:-nats://nats:4222}
    HC_CLUSTER: ${HC_CLUSTER:-hypercache}
    HC_LOG_LEVEL: ${HC_LOG_LEVEL:-INFO}
    HC_BINARY_ENABLED: ${HC_BINARY_ENABLED:-false}
    # The limit of a new store on each storage node. Three full nodes need about 5 GiB: see docs/deployment-guide.md#memory.
    HC_MEMORY_LIMIT: ${HC_MEMORY_LIMIT:-1gb}
    # The default number of replicas of each entry.
    HC_REPLICATION_FACTOR: ${HC_REPLICATION_FACTOR:-3}
    # The consistency level and the eviction policy of new stores; quorum and noeviction if empty. For a cache, use HC_POLICY=sieve.
    HC_CONSISTENCY: ${HC_CONSISTENCY:-}
    HC_POLICY: ${HC_POLICY:-}
    # Whether the store `default` refuses weaker options and unreplicated writes: see docs/guides/consistency.md#durable-stores.
    HC_DURABLE: ${HC_DURABLE:-false}
    # How long the store `default` keeps earlier versions, such as 24h; off if empty. See docs/guides/history.md.
    HC_HISTORY: ${HC_HISTORY:-}
    # The key prefixes that a new store `default` keeps together, such as bull:,rq: (bull: if empty). See docs/guides/stores.md.
    HC_TOGETHER: ${HC_TOGETHER:-}
    # Containers start one after the other: the cluster forms with the nodes that have joined after this time.
    HC_CLUSTER_FORMATION_DELAY_MS: ${HC_CLUSTER_FORMATION_DELAY_MS:-4000}
    OTEL_EXPORTER_OTLP_ENDPOINT: ${OTEL_EXPORTER_OTLP_ENDPOINT:-http://jaeger:4318}
    # An empty setting keeps its default (docs/reference/configuration.md). Secrets belong with the roles that need them.
    HC_MAX_HISTORY: ${HC_MAX_HISTORY:-}
    HC_APPENDFSYNC: ${HC_APPENDFSYNC:-}
    HC_NODE_MEMORY_LIMIT: ${HC_NODE_MEMORY_LIMIT:-}
    HC_PERSISTENCE_CHECKPOINT_BYTES: ${HC_PERSISTENCE_CHECKPOINT_BYTES:-}
    HC_PERSISTENCE_RETENTION_BYTES: ${HC_PERSISTENCE_RETENTION_BYTES:-}
    HC_MAX_CLIENTS: ${HC_MAX_CLIENTS:-}
    HC_MAX_VALUE_BYTES: ${HC_MAX_VALUE_BYTES:-}
    HC_REQUEST_TIMEOUT_MS: ${HC_REQUEST_TIMEOUT_MS:-}
    HC_LIMITS_CLIENT_IDLE_TIMEOUT_MS: ${HC_LIMITS_CLIENT_IDLE_TIMEOUT_MS:-}
    HC_COMPRESSION: ${HC_COMPRESSION:-}
    HC_CLUSTER_SUSPECT_AFTER_MS: ${HC_CLUSTER_SUSPECT_AFTER_MS:-}
    HC_CLUSTER_DOWN_AFTER_MS: ${HC_CLUSTER_DOWN_AFTER_MS:-}
    HC_CLUSTER_LOST_AFTER_MS: ${HC_CLUSTER_LOST_AFTER_MS:-}
    HC_CLUSTER_REPLACE_AFTER_MS: ${HC_CLUSTER_REPLACE_AFTER_MS:-}
    HC_REBALANCE_MAX_BYTES_PER_SECOND: ${HC_REBALANCE_MAX_BYTES_PER_SECOND:-}
    HC_REBALANCE_MAX_CONCURRENT_MOVES: ${HC_REBALANCE_MAX_CONCURRENT_MOVES:-}
    HC_CHANGES_NOTIFY_KEYSPACE_EVENTS: ${HC_CHANGES_NOTIFY_KEYSPACE_EVENTS:-}
    HC_DIAGNOSTICS_SLOWLOG_LOG_SLOWER_THAN: ${HC_DIAGNOSTICS_SLOWLOG_LOG_SLOWER_THAN:-}
    HC_LOG_COMPONENTS: ${HC_LOG_COMPONENTS:-}
    HC_LOGGING_INCLUDE_KEYS: ${HC_LOGGING_INCLUDE_KEYS:-}
    HC_TRACING_DISABLED: ${HC_TRACING_DISABLED:-}
    HC_TRACING_SAMPLES_PER_SECOND: ${HC_TRACING_SAMPLES_PER_SECOND:-}
  depends_on: &needs-nats
    nats: { condition: service_healthy }

x-coordinator: &coordinator
  <<: *service
  image: hypercache/coordinator
  environment: &coordinator-environment
    <<: *environment
    # The same list on every coordinator; a majority must run for the cluster to change.
    HC_CLUSTER_COORDINATORS: coordinator-1,coordinator-2,coordinator-3
    # Holds the cluster at a feature level, so that an upgrade can be rolled back: see docs/operations/upgrades.md.
    HC_FEATURE_LEVEL: ${HC_FEATURE_LEVEL:-}
    HC_PARTITIONS: ${HC_PARTITIONS:-}
    HC_STORES: ${HC_STORES:-}

# Only one service builds each image, because parallel builds of one tag can fail. docker-compose 1.29 builds in the
# order of the dependencies.
x-further-coordinator: &further-coordinator
  <<: *coordinator
  depends_on:
    <<: *needs-nats
    coordinator-1: { condition: service_started }

x-needs-coordinators: &needs-coordinators
  <<: *needs-nats
  coordinator-1: { condition: service_started }
  coordinator-2: { condition: service_started }
  coordinator-3: { condition: service_started }

x-gateway: &gateway
  <<: *service
  image: hypercache/gateway
  environment: &gateway-environment
    <<: *environment
    HC_NODE_ID: gateway-1
    # The web console links to traces here. The address is for the browser, so it has the published port.
    HC_HTTP_TRACE_URL: 'http://localhost:${JAEGER_PORT:-16686}/trace/{trace_id}'
    # Cluster clients connect to the announced address, so it must be one that they can reach: the published port.
    HC_ADVERTISE_HOST: ${HC_ADVERTISE_HOST:-127.0.0.1}
    HC_ADVERTISE_RESP_PORT: ${HC_RESP_PORT:-6379}
    HC_ADVERTISE_HTTP_PORT: ${HC_HTTP_PORT:-8080}
    # Without a password, a gateway refuses to start if its ports are published beyond loopback.
    HC_BIND: ${HC_BIND:-127.0.0.1}
    HC_SECURITY_PROTECTED_MODE: ${HC_SECURITY_PROTECTED_MODE:-}
    HC_PASSWORD: ${HC_PASSWORD:-}
    HC_REST_TOKENS: ${HC_REST_TOKENS:-}
    HC_HTTP_ALLOWED_HOSTS: ${HC_HTTP_ALLOWED_HOSTS:-}
    HC_HTTP_ALLOWED_ORIGINS: ${HC_HTTP_ALLOWED_ORIGINS:-}
    HC_HTTP_CONSOLE: ${HC_HTTP_CONSOLE:-}
  depends_on:
    <<: *needs-coordinators
    storage-node: { condition: service_started }

services:
  nats:
    image: nats:2.14-alpine
    command: ['--config', '/etc/nats/hypercache.conf']
    environment: { GOGC: '800', GOMEMLIMIT: 1GiB, GODEBUG: madvdontneed=0 } # Fewer garbage collections: docs/performance.md
    restart: unless-stopped
    logging: *logging
    volumes:
      - ./infra/docker/watch-health.sh:/watch-health.sh:ro
      - ./infra/nats/nats.conf:/etc/nats/hypercache.conf:ro
    # Docker passes the user's proxy to every container, and BusyBox's wget ignores no_proxy. `-Y off` turns the proxy off.
    healthcheck:
      test:
        [
          'CMD',
          'sh',
          '/watch-health.sh',
          'wget',
          '-Y',
          'off',
          '-q',
          '-T',
          '2',
          '-O',
          '/dev/null',
          'http://127.0.0.1:8222/healthz',
        ]
      interval: 2s
      timeout: 100s
      retries: 15

  coordinator-1:
    <<: *coordinator
    build: { context: ., target: coordinator }
    environment:
      <<: *coordinator-environment
      HC_NODE_ID: coordinator-1
    volumes:
      - coordinator-1-data:/data

  coordinator-2:
    <<: *further-coordinator
    environment:
      <<: *coordinator-environment
      HC_NODE_ID: coordinator-2
    volumes:
      - coordinator-2-data:/data

  coordinator-3:
    <<: *further-coordinator
    environment:
      <<: *coordinator-environment
      HC_NODE_ID: coordinator-3
    volumes:
      - coordinator-3-data:/data

  # The containers share one volume. Each takes a free folder in it and becomes that folder's node, those with data first.
  # For the memory that each node needs, see docs/deployment-guide.md#memory.
  storage-node:
    <<: *service
    build: { context: ., target: storage-node }
    image: hypercache/storage-node
    environment:
      <<: *environment
      # Nodes that stop together first copy partitions until the others have a majority of each. `down` copies nothing.
      HC_DRAIN_TIMEOUT_MS: ${HC_DRAIN_TIMEOUT_MS:-600000}
    # Keep this longer than HC_DRAIN_TIMEOUT_MS.
    stop_grace_period: ${STORAGE_NODE_STOP_GRACE:-11m}
    # As process 1, a node that is still loading its code would ignore SIGTERM, and run for that whole period.
    init: true
    # `down` then stops the coordinators later, so the nodes learn from them that all are stopping.
    depends_on: *needs-coordinators
    entrypoint: ['sh', '/app/own-folder.sh', 'storage']
    command: ['node', '--initial-old-space-size=96', 'dist/apps/storage-node/src/main.js']
    volumes:
      - storage-data:/data
    # Change this with infra/docker/scale.sh.
    scale: ${STORAGE_NODES:-3}

  # A service with fixed ports cannot be scaled. Add each gateway as a separate service, like gateway-2.
  gateway:
    <<: *gateway
    build: { context: ., target: gateway }
    ports:
      - '${HC_BIND:-127.0.0.1}:${HC_RESP_PORT:-6379}:6379'
      - '${HC_BIND:-127.0.0.1}:${HC_HTTP_PORT:-8080}:8080'

  gateway-2:
    <<: *gateway
    depends_on:
      gateway: { condition: service_started }
    environment:
      <<: *gateway-environment
      HC_NODE_ID: gateway-2
      HC_ADVERTISE_RESP_PORT: ${HC_RESP_PORT_2:-6380}
      HC_ADVERTISE_HTTP_PORT: ${HC_HTTP_PORT_2:-8081}
    ports:
      - '${HC_BIND:-127.0.0.1}:${HC_RESP_PORT_2:-6380}:6379'
      - '${HC_BIND:-127.0.0.1}:${HC_HTTP_PORT_2:-8081}:8080'

  # Continuous backup (docs/operations/archive.md). The container only sleeps until HC_ARCHIVE is set to s3://bucket/path.
  archiver:
    <<: *service
    image: hypercache/gateway
    init: true
    entrypoint:
      - sh
      - -fc
      - >-
        [ -n "$$ARCHIVE" ] || exec sleep infinity;
        [ ! -s /etc/archive-ca.pem ] || export NODE_EXTRA_CA_CERTS=/etc/archive-ca.pem;
        exec node dist/apps/cli/src/main.js backup --follow "$$ARCHIVE" --gateways gateway:6379,gateway-2:6379 $$FLAGS
    environment:
      ARCHIVE: ${HC_ARCHIVE:-}
      FLAGS: ${HC_ARCHIVE_FLAGS:-}
      HC_PASSWORD: ${HC_PASSWORD:-}
      AWS_ACCESS_KEY_ID: ${AWS_ACCESS_KEY_ID:-}
      AWS_SECRET_ACCESS_KEY: ${AWS_SECRET_ACCESS_KEY:-}
      AWS_SESSION_TOKEN: ${AWS_SESSION_TOKEN:-}
      AWS_REGION: ${AWS_REGION:-}
      AWS_ENDPOINT_URL: ${AWS_ENDPOINT_URL:-}
      AWS_S3_FORCE_PATH_STYLE: ${AWS_S3_FORCE_PATH_STYLE:-}
    volumes:
      # The certificate of a private CA, if HC_ARCHIVE_CA names its file.
      - ${HC_ARCHIVE_CA:-/dev/null}:/etc/archive-ca.pem:ro
    # The image's check needs an admin port. The alert HyperCacheArchiveBehind watches the archiver instead.
    healthcheck: { test: ['CMD', 'sh', 'watch-health.sh', 'true'] }
    depends_on:
      gateway: { condition: service_started }

  # Later versions drop the search API that Grafana's Jaeger data source calls.
  jaeger:
    image: jaegertracing/jaeger:2.20.0
    restart: unless-stopped
    logging: *logging
    ports:
      - '127.0.0.1:${JAEGER_PORT:-16686}:16686'

  prometheus:
    image: prom/prometheus:v3.13.1
    restart: unless-stopped
    logging: *logging
    command:
      - --config.file=/etc/prometheus/prometheus.yml
      - --storage.tsdb.path=/prometheus
      - --storage.tsdb.retention.time=15d
    volumes:
      - ./infra/prometheus:/etc/prometheus:ro
      - prometheus-data:/prometheus
    ports:
      - '127.0.0.1:${PROMETHEUS_PORT:-9090}:9090'

  alertmanager:
    image: prom/alertmanager:v0.28.1
    restart: unless-stopped
    logging: *logging
    volumes:
      - ./infra/alertmanager:/etc/alertmanager:ro
      - alertmanager-data:/alertmanager
    ports:
      - '127.0.0.1:${ALERTMANAGER_PORT:-9093}:9093'

  # Anonymous users can view dashboards. Only the administrator can edit them.
  grafana:
    image: grafana/grafana:13.1.1
    restart: unless-stopped
    logging: *logging
    environment:
      NO_PROXY: prometheus,jaeger
      GF_AUTH_ANONYMOUS_ENABLED: 'true'
      GF_AUTH_ANONYMOUS_ORG_ROLE: Viewer
      GF_SECURITY_ADMIN_PASSWORD: ${GRAFANA_PASSWORD:-admin}
      GF_ANALYTICS_REPORTING_ENABLED: 'false'
      GF_ANALYTICS_CHECK_FOR_UPDATES: 'false'
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /var/lib/grafana-dashboards/hypercache.json
    volumes:
      - ./infra/grafana/provisioning:/etc/grafana/provisioning:ro
      - ./infra/grafana/dashboards:/var/lib/grafana-dashboards:ro
      - grafana-data:/var/lib/grafana
    ports:
      - '127.0.0.1:${GRAFANA_PORT:-3000}:3000'
    depends_on: [prometheus]

volumes:
  coordinator-1-data:
  coordinator-2-data:
  coordinator-3-data:
  storage-data:
  prometheus-data:
  alertmanager-data:
  grafana-data:
