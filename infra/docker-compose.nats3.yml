# Three NATS servers in place of one, so that the bus survives the loss of any of them:
#   docker compose -f docker-compose.yml -f infra/docker-compose.nats3.yml up --build
# Services get all three addresses and move to another server by themselves. Paths are relative to the repository's root.
x-environment: &three
  NATS_URL: nats://nats:4222,nats://nats-2:4222,nats://nats-3:4222

x-nats: &nats
  image: nats:2.14-alpine
  command: ['--config', '/etc/nats/hypercache.conf']
  environment: { GOGC: '800', GOMEMLIMIT: 1GiB, GODEBUG: madvdontneed=0 }
  restart: unless-stopped
  logging:
    driver: json-file
    options: { max-size: 20m, max-file: '5' }
  volumes: &volumes
    - ./infra/docker/watch-health.sh:/watch-health.sh:ro
    - ./infra/nats/nats.conf:/etc/nats/nats.conf:ro
    - ./infra/nats/nats3.conf:/etc/nats/hypercache.conf:ro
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
  nats:
    volumes: *volumes
  nats-2: *nats
  nats-3: *nats
  # All other services depend on this one, so `down` stops the NATS servers last.
  coordinator-1:
    environment: *three
    depends_on:
      nats-2: { condition: service_started }
      nats-3: { condition: service_started }
  coordinator-2: { environment: *three }
  coordinator-3: { environment: *three }
  storage-node: { environment: *three }
  gateway: { environment: *three }
  gateway-2: { environment: *three }
