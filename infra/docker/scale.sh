#!/bin/sh
# Changes the number of storage nodes of a running Compose cluster, and records it in .env. Surplus nodes are drained before
# their containers are removed. No data folder is deleted.
set -eu
cd "$(dirname "$0")/../.."
. infra/docker/compose-lib.sh

USAGE='usage: infra/docker/scale.sh NODES [--timeout SECONDS] [--allow-eviction]
If REST uses TLS, add: --url https://127.0.0.1:8080 [--cacert FILE] [--sni NAME] [--cert FILE --key FILE]
The files are read in the container of the gateway.'

need_number() { case $1 in '' | 0* | *[!0-9]*) fail "$USAGE" 2 ;; esac }

# Prints the node that each container runs now.
nodes_in() {
  for container; do
    docker exec "$container" sh -c 'cat /proc/[0-9]*/environ 2>/dev/null | tr "\0" "\n" | sed -n "s/^HC_NODE_ID=//p" | grep -m 1 .' ||
      fail "$container runs no node: see \"docker logs $container\""
  done
}

# Drains all nodes but the given ones. This runs in the gateway's container, which has Node and the password.
drain_all_but() {
  keep=$(echo "$@" $(services ^coordinator) | tr ' ' ,)
  # `docker exec` passes on no signal, and the program must cancel its drains.
  trap 'docker exec "$gateway" sh -c "kill \$(cat /tmp/scale.pid)"; wait; fail interrupted' INT TERM HUP
  docker exec -i "$gateway" sh -c '
    exec 9>>/tmp/scale.pid
    flock -n 9 || { echo "another scale.sh is running" >&2; exit 1; }
    echo $$ >/tmp/scale.pid
    exec node --input-type=module - "$@"' sh --url http://127.0.0.1:8080 --keep "$keep" $options <infra/docker/scale-down.mjs &
  wait $!
  trap - INT TERM HUP
}

case ${1-} in -h | --help) echo "$USAGE" && exit ;; esac
need_number "${1-}"
wanted=$1
shift
options=$*
while [ $# -gt 0 ]; do
  case $1 in
    --allow-eviction) shift ;;
    --url | --cacert | --sni | --cert | --key) [ $# -gt 1 ] && shift 2 || fail "$USAGE" 2 ;;
    --timeout) need_number "${2-}" && WAIT_SECONDS=$2 && shift 2 ;;
    *) fail "$USAGE" 2 ;;
  esac
done
[ "${STORAGE_NODES:-$wanted}" = "$wanted" ] || fail 'unset STORAGE_NODES in this shell, because it overrides .env' 2

find_cluster
present=$(count $(containers_of storage-node))
if [ "$wanted" -gt "$present" ]; then
  record_storage_nodes "$wanted"
  start_storage_nodes "$wanted"
  for container in $(containers_of storage-node); do wait_ready "$container"; done
  echo "$wanted storage nodes are running. Partitions move to the new ones in the background."
  exit
fi

# Only a running node can transfer its partitions.
start_storage_nodes "$present"
containers=$(containers_of storage-node)
for container in $containers; do wait_ready "$container"; done
# Like Compose, remove the containers with the highest numbers.
staying=$(echo "$containers" | head -n "$wanted")
surplus=$(echo "$containers" | tail -n "+$((wanted + 1))")
kept=$(nodes_in $staying)
drain_all_but $kept
[ "$(nodes_in $staying)" = "$kept" ] || fail 'containers have restarted with other nodes, so none was removed: run this again'
record_storage_nodes "$wanted"
if [ -n "$surplus" ]; then
  docker stop $surplus >/dev/null
  docker rm $surplus >/dev/null
fi
echo "$wanted storage nodes are running."
