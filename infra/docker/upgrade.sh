#!/bin/sh
# Applies this checkout and .env to a running Compose cluster, one container at a time. `docker compose up` would replace all at
# once. A container is stopped only while the others of its role have caught up. After a failure, run it again.
set -eu
cd "$(dirname "$0")/../.."
. infra/docker/compose-lib.sh

USAGE='usage: infra/docker/upgrade.sh [--no-build]'

# Prints the containers, those that are not healthy first. A failed upgrade can then be corrected or rolled back.
failed_first() {
  docker inspect --format '{{if and .State.Running (eq .State.Health.Status "healthy")}}1{{else}}0{{end}}{{.Name}}' "$@" |
    sort | cut -d / -f 2
}

# Servers with new passwords would refuse every service that has not been replaced yet, and the upgrade could never finish.
check_nats_logins() {
  server=$(containers_of nats)
  [ -n "$server" ] || return 0
  current=$(docker inspect --format '{{range .Config.Env}}{{println .}}{{end}}' "$server" | tr '\n' ' ')
  for login in $(compose config | sed -En 's/^ +((COORDINATOR|STORAGE_NODE|GATEWAY|ROUTE)_NATS_PASSWORD): ([[:alnum:]_-]+)$/\1=\3/p'); do
    case " $current" in
      *" $login "*) ;;
      *) fail "${login%%=*} has changed, so all containers must restart together: see docs/operations/security.md#nats-users" ;;
    esac
  done
}

wait_for_nats_server() { wait_until "$1" wget -Y off -q -O /dev/null http://127.0.0.1:8222/healthz; }

# Compose leaves a container alone if its image and settings are current.
update_service() { compose up -d --no-deps "$(label_of "$1" service)"; }

# Compose cannot recreate one container of a service, but it adds a missing one. That one takes the folder that is now free.
replace_storage_node() {
  docker stop "$1" >/dev/null
  docker rm "$1" >/dev/null
  start_storage_nodes "$nodes"
}

# Calls $2 for each container of the services that match $1, once $3 has passed for all the others.
roll() {
  names=$(services "$1")
  [ -n "$names" ] || return 0
  for next in $(failed_first $(containers_of $names)); do
    for other in $(containers_of $names); do [ "$other" = "$next" ] || "$3" "$other"; done
    echo "updating $next"
    "$2" "$next"
  done
  for updated in $(containers_of $names); do "$3" "$updated"; done
}

case $* in
  -h | --help) echo "$USAGE" && exit ;;
  '' | --no-build) ;;
  *) fail "$USAGE" 2 ;;
esac
find_cluster
check_nats_logins
[ $# -gt 0 ] || compose build

# The number is recorded, so that a run that ends between a removal and a start loses no node.
nodes=$(count $(containers_of storage-node))
configured=${STORAGE_NODES:-$(recorded STORAGE_NODES)}
[ "$nodes" -ge "${configured:-0}" ] || nodes=$configured
record_storage_nodes "$nodes"

roll ^nats update_service wait_for_nats_server
roll ^coordinator update_service wait_caught_up
start_storage_nodes "$nodes"
roll '^storage-node$' replace_storage_node wait_caught_up
roll ^gateway update_service wait_caught_up
monitoring=$(services . | sed -E '/^(nats|coordinator|storage-node|gateway)/d')
[ -z "$monitoring" ] || compose up -d --no-deps $monitoring
echo 'All containers are up to date.'
