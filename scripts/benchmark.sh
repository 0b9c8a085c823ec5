#!/bin/sh
# Compares HyperCache with Valkey, Redis and Memcached. The arguments go to `npm run bench -- peers`; see bench/README.md.
set -eu

# Servers are often installed outside an ordinary user's PATH.
PATH=$PATH:/usr/sbin:/usr/local/sbin:/usr/local/bin:/opt/homebrew/bin
missing=0

has() { command -v "$1" >/dev/null 2>&1; }

# require PROGRAM HINT
require() {
  has "$1" && return
  printf 'benchmark.sh: %s is required: %s\n' "$1" "$2" >&2
  missing=1
}

# suggest PEER PROGRAM HINT. A missing peer is skipped. The suite itself checks a path that is given as a flag.
suggest() {
  case " $arguments" in *" --$1 "* | *" --$1="*) return ;; esac
  has "$2" || printf 'benchmark.sh: %s was not found. To compare with it: %s\n' "$2" "$3" >&2
}

arguments=$*
require npm 'install Node 20 or newer from https://nodejs.org'
require redis-benchmark 'apt-get install redis-tools, or brew install redis'
require redis-cli 'apt-get install redis-tools, or brew install redis'
require "${NATS_SERVER:-nats-server}" 'apt-get install nats-server, or brew install nats-server'
suggest valkey "${VALKEY_SERVER:-valkey-server}" 'install it from https://valkey.io/download, or set VALKEY_SERVER'
suggest redis "${REDIS_8_SERVER:-redis-server}" 'install Redis 8 from https://redis.io/downloads, or set REDIS_8_SERVER'
suggest memcached "${MEMCACHED_SERVER:-memcached}" 'apt-get install memcached, or brew install memcached'
[ "$missing" -eq 0 ] || exit 1

cd "$(dirname "$0")/.."
exec npm run --silent bench -- peers "$@"
