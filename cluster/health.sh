#!/bin/sh
# The image's health check: exits with code 0 if this container's broker or gateway answers 200.
#   health.sh [PATH]
# The default path, /healthz, only tests that the process is alive. A supervisor such as Swarm
# replaces unhealthy containers, and must not replace a broker that is just waiting for the others.
# To wait until the broker is ready, pass /readyz.
#
# Starting Node costs far more than an idle broker does, so curl asks the listener that the broker
# has reported. If there is no report, or curl cannot reach that listener, health.mjs decides.
path=${1:-/healthz}

fall_back() { exec node "$(dirname "$0")/health.mjs" "$path"; }

# Sets $value to a field of the report, which is one line of JSON. Fails if there is no such field.
field() {
  case $report in *"\"$1\":"*) value=${report#*"\"$1\":"} ;; *) return 1 ;; esac
  case $value in
    \"*) value=${value#\"} && value=${value%%\"*} ;;
    *) value=${value%%[,\}]*} ;;
  esac
}

report=
[ -r "$STRATALOG_HEALTH_FILE" ] && read -r report < "$STRATALOG_HEALTH_FILE"
field port || fall_back
port=$value
# Containers can share /dev/shm, so a report of another port may be another broker's.
case ${STRATALOG_LISTENERS_HTTP_PORT:-0} in 0 | "$port") ;; *) fall_back ;; esac

field host || fall_back
case $value in *[!0:.]*) host=$value ;; *) host=127.0.0.1 ;; esac
case $host in *:*) host="[$host]" ;; esac
if field hasTls && [ "$value" = true ]; then scheme=https; else scheme=http; fi

# The broker's certificate need not name this address. The time limit is below the HEALTHCHECK's.
set -- --insecure --max-time 15 --noproxy '*' --globoff --silent --write-out '%{http_code}'
field certFile && set -- "$@" --cert "$value"
field keyFile && set -- "$@" --key "$value"

answer=$(curl --disable "$@" "$scheme://$host:$port$path" 2> /dev/null)
case $? in
  0) body=${answer%???} ;;
  28) echo "no response from port $port: timed out"; exit 1 ;;
  *) fall_back ;;
esac
printf %s "$body"
[ "$answer" = "${body}200" ]
