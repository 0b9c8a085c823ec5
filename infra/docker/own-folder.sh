#!/bin/sh
# Gives each replica of a service a folder of its own in one shared volume, /data/1, /data/2 and so on, and a node id to match.
# It takes the first unlocked folder: one that owns partitions or may do so, else a drained one, else a new one. Containers can
# therefore swap nodes. The lock belongs to an open file that the service inherits, so it is released however the process ends.
#   own-folder.sh <prefix of the node id> <command...>
set -eu
prefix=$1
shift

# Replaces this script with the command, unless another container has the folder $i.
run_if_free() {
  exec 9>"/data/$i.lock"
  flock -n 9 || return 0
  export HC_DATA_DIR="/data/$i" HC_NODE_ID="$prefix-$i"
  exec "$@"
}

existing=$(node "$(dirname "$0")/dist/apps/folder-order/src/main.js" /data "$prefix")
for i in $existing; do run_if_free "$@"; done
i=1
while :; do
  run_if_free "$@"
  i=$((i + 1))
done
