#!/bin/sh
# Runs a health check for Docker. The engine spends far more CPU time on starting a check than the check itself takes, so while
# the container is healthy, one run repeats the check every five seconds for a minute. It ends at the first failure. The first run,
# and each run after a failure, checks only once, so Docker learns of every change as early as without this script.
#   watch-health.sh <command...>

# This file exists between a run that passed and the next one. Docker empties its folder whenever the container starts.
passed=${HEALTH_FILE:-/dev/shm/health-check-passed}

if rm "$passed" 2>/dev/null; then
  for _ in 1 2 3 4 5 6 7 8 9 10 11; do
    output=$("$@" 2>&1) || { echo "$output"; exit 1; }
    sleep 5
  done
fi
"$@" || exit 1
touch "$passed" || true
