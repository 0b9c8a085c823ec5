#!/bin/sh
# Writes the contents of /etc/hypercache for hosts that each run NATS, a coordinator, a storage node and a gateway. All hosts
# get the same files. See docs/deployment-guide.md.
set -eu

fail() {
  printf 'make-config.sh: %s\nusage: make-config.sh NEW_FOLDER HOST HOST HOST [HOST HOST]\n' "$1" >&2
  exit 2
}

[ $# -eq 4 ] || [ $# -eq 6 ] || fail 'name a folder and three or five hosts'
folder=$1
shift
[ ! -e "$folder" ] || fail "$folder exists, and new passwords would not match the running cluster"

# NATS needs a password that starts with a letter.
password() { secret=$(openssl rand -hex 24) && echo "p$secret"; }
cluster_id=$(openssl rand -hex 16)
client=$(password)
gateway=$(password)
storage=$(password)
coordinator=$(password)
operator=$(password)
route=$(password)

coordinators='' servers='' routes=''
for host; do
  case $host in
    '' | [!A-Za-z]* | *[!A-Za-z0-9.-]*) fail "\"$host\" is not a host name" ;;
  esac
  # The units derive node IDs from the short host name.
  id=coordinator-${host%%.*}
  case "$coordinators," in
    *" $id,"*) fail "two hosts have the short name ${host%%.*}" ;;
  esac
  coordinators="$coordinators, $id"
  servers="$servers, 'nats://$host:4222'"
  routes="$routes, \"nats://route:$route@$host:6222\""
done

infra=$(dirname "$0")/..
umask 022
mkdir -p "$folder"
cp "$infra/nats/nats.conf" "$infra/nats/nats-users.conf" "$infra/systemd/nats-cluster.conf" "$folder"

cat >"$folder/hypercache.yaml" <<END
# The settings of all roles. The units set each role's node ID, data folder and admin port.
cluster:
  id: '$cluster_id'
  coordinators: [${coordinators#, }]
  replication_factor: 3
  expected_storage_nodes: $#
  formation_delay_ms: 60000
network:
  host: 0.0.0.0
nats:
  servers: [${servers#, }]
END

umask 077
printf 'HC_NATS_PASSWORD=%s\nHC_PASSWORD=%s\n' "$gateway" "$client" >"$folder/gateway.env"
printf 'HC_NATS_PASSWORD=%s\n' "$storage" >"$folder/storage-node.env"
printf 'HC_NATS_PASSWORD=%s\n' "$coordinator" >"$folder/coordinator.env"
cat >"$folder/nats.env" <<END
GATEWAY_NATS_PASSWORD=$gateway
STORAGE_NODE_NATS_PASSWORD=$storage
COORDINATOR_NATS_PASSWORD=$coordinator
OPERATOR_NATS_PASSWORD=$operator
ROUTE_NATS_PASSWORD=$route
NATS_ROUTES='[${routes#, }]'
END

echo "Wrote $folder. The clients' password is HC_PASSWORD in gateway.env."
