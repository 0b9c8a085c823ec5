# Functions for scale.sh and upgrade.sh, which run in the repository's root. They need only Docker, and Compose 1.29 or newer.

# The longest wait for one container. A storage node may have a long log to read.
WAIT_SECONDS=1800

fail() {
  printf '%s: %s\n' "${0##*/}" "$1" >&2
  exit "${2:-1}"
}

compose() {
  if docker compose version >/dev/null 2>&1; then docker compose "$@"; else docker-compose "$@"; fi
}

label_of() { docker inspect --format "{{index .Config.Labels \"com.docker.compose.$2\"}}" "$1"; }
count() { echo $#; }

# Runs `docker ps` on the project's containers, without those of `compose run`.
list() {
  docker ps --filter "label=com.docker.compose.project=$project" --filter label=com.docker.compose.oneoff=False "$@"
}

# Prints the services that have containers and whose names match $1.
services() { list --all --format '{{.Label "com.docker.compose.service"}}' | sort -u | sed -n "/$1/p"; }

# Prints the containers of the services, running or not, each service's by rising number.
containers_of() {
  for each; do
    list --all --filter "label=com.docker.compose.service=$each" \
      --format '{{.Label "com.docker.compose.container-number"}} {{.Names}}' | sort -n | cut -d ' ' -f 2
  done
}

# Sets $project, and $gateway to a running gateway's container.
find_cluster() {
  running=$(compose ps -q)
  [ -n "$running" ] || fail 'the cluster is not running: start it with "docker compose up -d"'
  project=$(label_of "$(echo "$running" | head -n 1)" project)
  gateway=$(list --filter status=running --format '{{.Label "com.docker.compose.service"}} {{.Names}}' |
    sed -n 's/^gateway[^ ]* //p' | head -n 1)
  [ -n "$gateway" ] || fail 'no gateway is running: start one with "docker compose up -d --no-deps gateway"'
  # Without a file that was given with -f, new containers would lack its settings, such as their logins.
  selected=${COMPOSE_FILE:-$(recorded COMPOSE_FILE)}
  for file in $(label_of "$gateway" project.config_files | tr , '\n' | sed 's|.*/||'); do
    case ${selected:-docker-compose.yml:docker-compose.override.yml:docker-compose.override.yaml} in
      *"$file"*) ;;
      *) fail "the cluster was started with $file: list all its files in COMPOSE_FILE in .env, separated by colons" ;;
    esac
  done
}

# Prints the value of the variable $1 in .env.
recorded() {
  [ ! -f .env ] || sed -En "s/^ *(export +)?$1 *= *//p" .env | tail -n 1 | sed 's/  *#.*//' | tr -d "\"'\r"
}

# Sets STORAGE_NODES in .env. That file has the only copy of the passwords, so it is never rewritten in place.
record_storage_nodes() (
  [ "$(recorded STORAGE_NODES)" != "$1" ] || return 0
  umask 077
  touch .env
  file=$(realpath .env)
  cp -p "$file" "$file.new"
  awk -v nodes="$1" '!/^ *(export +)?STORAGE_NODES *=/; END { print "STORAGE_NODES=" nodes }' "$file" >"$file.new"
  mv "$file.new" "$file"
)

# Starts and adds storage containers until $1 run, and leaves the running ones alone.
start_storage_nodes() { compose up -d --no-deps --no-recreate --scale "storage-node=$1" storage-node; }

# Repeats a command in the container $1 until it succeeds.
wait_until() {
  deadline=$(($(date +%s) + WAIT_SECONDS))
  reported=''
  until reason=$(docker exec "$@" 2>&1); do
    [ "$reason" = "$reported" ] || echo "waiting for $1: $reason"
    reported=$reason
    [ "$(date +%s)" -lt "$deadline" ] || fail "$1 is not ready after $WAIT_SECONDS s: see \"docker logs $1\""
    sleep 2
  done
}

# Waits until the container $1 passes the readiness check $2, or the plain one.
wait_ready() { wait_until "$1" env "READY_CHECK=${2-}" bash healthcheck.sh; }

# Waits until the cluster can rely on the container $1.
wait_caught_up() { wait_ready "$1" caught-up; }
