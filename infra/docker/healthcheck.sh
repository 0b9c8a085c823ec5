#!/bin/bash
# Docker's health check: whether this container's service can do its work. READY_CHECK selects another check of /readyz.
# It runs every few seconds in each container, so it uses only bash's builtins and starts no other program.
exec 2>&1
if ! { exec 3<>"/dev/tcp/127.0.0.1/${HC_ADMIN_PORT:-6380}"; } 2>/dev/null; then
  echo 'the service is not listening yet'
  exit 1
fi
printf 'GET /readyz%s HTTP/1.0\r\nHost: 127.0.0.1\r\n\r\n' "${READY_CHECK:+?check=$READY_CHECK}" >&3

# The server closes the connection after its response. A status above 128 means that the time ran out first.
IFS= read -r -d '' -t 2.5 -u 3 response
if (($? > 128)); then
  echo 'no response within 2.5 s'
  exit 1
fi
printf '%s' "${response#*$'\r\n\r\n'}"
[[ $response == HTTP/1.?' 200 '* ]]
