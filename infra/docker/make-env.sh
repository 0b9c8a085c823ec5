#!/bin/sh
# Prepares .env for docker-compose.production.yml. It generates the passwords that are missing, and keeps all existing lines.
# It also sets COMPOSE_FILE, so that a later command without -f cannot recreate the services without their logins.
set -eu

fail() {
  printf 'make-env.sh: %s\n' "$1" >&2
  exit 2
}

[ $# -eq 0 ] || fail 'this script takes no arguments'
cd "$(dirname "$0")/../.."
production=infra/docker-compose.production.yml
umask 077
touch .env

# Succeeds if .env gives the variable $1 a value that matches $2.
has() { grep -Eq "^ *(export +)?$1 *= *$2" .env; }

lines=''
if ! has COMPOSE_FILE ''; then
  lines="COMPOSE_FILE=docker-compose.yml:$production"
elif ! has COMPOSE_FILE ".*$production"; then
  fail "add $production to COMPOSE_FILE in .env, or remove that line"
fi

for name in HC_PASSWORD GRAFANA_PASSWORD GATEWAY_NATS_PASSWORD STORAGE_NODE_NATS_PASSWORD COORDINATOR_NATS_PASSWORD \
  OPERATOR_NATS_PASSWORD ROUTE_NATS_PASSWORD; do
  if has $name "[\"']?[^\"'[:space:]]"; then continue; fi
  secret=$(openssl rand -hex 24)
  # NATS needs a password that starts with a letter. Of two lines for one variable, Compose uses the last.
  lines="$lines $name=p$secret"
done

chmod 600 .env
# The file may lack its last line break.
[ -z "$(tail -c 1 .env)" ] || echo >>.env
for line in $lines; do echo "$line"; done >>.env
echo "$PWD/.env is ready. The clients' password is HC_PASSWORD."
