# The recommended production setup (docs/deployment-guide.md): a durable store with history, three NATS servers, and logins.
#   infra/docker/make-env.sh        writes the passwords to .env, and selects this file there
#   docker compose up --build -d
# With passwords of your own, use `-f docker-compose.yml -f infra/docker-compose.production.yml` in every command. NATS passwords
# must start with a letter and have only letters and digits.
# This file replaces docker-compose.nats3.yml and docker-compose.nats-users.yml. Paths are relative to the repository's root.
x-environment: &environment
  NATS_URL: nats://nats:4222,nats://nats-2:4222,nats://nats-3:4222
  HC_REPLICATION_FACTOR: '3'
  HC_DURABLE: 'true'
  HC_HISTORY: ${HC_HISTORY:-24h}
  # At least three times a node's entries, so twice STORAGE_NODE_MEMORY. The files can take 1.5 times this, plus 128 MiB.
  HC_MAX_HISTORY: ${HC_MAX_HISTORY:-4gb}
  # Only the storage node's limit applies to a store.
  HC_MEMORY_LIMIT: ${HC_MEMORY_LIMIT:-0}

x-coordinator: &coordinator
  <<: *environment
  HC_NATS_USER: coordinator
  HC_NATS_PASSWORD: &coordinator-password ${COORDINATOR_NATS_PASSWORD:?set it or run infra/docker/make-env.sh}

x-storage-node: &storage-node
  <<: *environment
  HC_NATS_USER: storage-node
  HC_NATS_PASSWORD: &storage-node-password ${STORAGE_NODE_NATS_PASSWORD:?set it or run infra/docker/make-env.sh}
  # Only a cluster port logs in as this user. Its password comes from docker-compose.cluster-port.yml.
  HC_NATS_GATEWAY_USER: gateway

x-gateway: &gateway
  <<: *environment
  HC_NATS_USER: gateway
  HC_NATS_PASSWORD: &gateway-password ${GATEWAY_NATS_PASSWORD:?set it or run infra/docker/make-env.sh}
  # The password of the user `default`, for the Redis protocol and REST.
  HC_PASSWORD: ${HC_PASSWORD:?set it or run infra/docker/make-env.sh}

x-nats: &nats
  image: nats:2.14-alpine
  command: ['--config', '/etc/nats/cluster/nats-cluster.conf']
  environment: &nats-environment
    GOGC: '800'
    GOMEMLIMIT: 1GiB
    GODEBUG: madvdontneed=0
    COORDINATOR_NATS_PASSWORD: *coordinator-password
    STORAGE_NODE_NATS_PASSWORD: *storage-node-password
    GATEWAY_NATS_PASSWORD: *gateway-password
    OPERATOR_NATS_PASSWORD: ${OPERATOR_NATS_PASSWORD:?set it or run infra/docker/make-env.sh}
    ROUTE_NATS_PASSWORD: ${ROUTE_NATS_PASSWORD:?set it or run infra/docker/make-env.sh}
    NATS_ROUTES: >-
      ["nats://route:${ROUTE_NATS_PASSWORD:-}@nats:6222",
      "nats://route:${ROUTE_NATS_PASSWORD:-}@nats-2:6222",
      "nats://route:${ROUTE_NATS_PASSWORD:-}@nats-3:6222"]
    NATS_SERVER_NAME: nats-1
  restart: unless-stopped
  logging:
    driver: json-file
    options: { max-size: 20m, max-file: '5' }
  # Lame duck mode moves the services to the other servers before this one exits.
  stop_signal: SIGUSR2
  stop_grace_period: 45s
  volumes:
    - ./infra/docker/watch-health.sh:/watch-health.sh:ro
    - ./infra/nats:/etc/nats/cluster:ro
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

services:
  nats: *nats
  nats-2:
    <<: *nats
    environment:
      <<: *nats-environment
      NATS_SERVER_NAME: nats-2
  nats-3:
    <<: *nats
    environment:
      <<: *nats-environment
      NATS_SERVER_NAME: nats-3
  # All other services depend on this one, so `down` stops the NATS servers last.
  coordinator-1:
    environment: *coordinator
    depends_on:
      nats-2: { condition: service_started }
      nats-3: { condition: service_started }
  coordinator-2: { environment: *coordinator }
  coordinator-3: { environment: *coordinator }
  storage-node:
    environment: *storage-node
    # The stores may use 60 % of this. Before you lower it, see docs/deployment-guide.md#memory.
    mem_limit: ${STORAGE_NODE_MEMORY:-2g}
  gateway: { environment: *gateway }
  gateway-2: { environment: *gateway }
  grafana:
    environment:
      GF_SECURITY_ADMIN_PASSWORD: ${GRAFANA_PASSWORD:?set it or run infra/docker/make-env.sh}
