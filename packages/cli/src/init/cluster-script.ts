import { bracketed } from "../cluster/host-address.ts";
import { EXIT } from "../output/exit-codes.ts";
import {
  ADMINISTRATOR,
  FILES,
  GATEWAY,
  IMAGE_USER,
  mounted,
  PORTS,
  SERVICES,
} from "./deployment.ts";

/** The part of the script that depends on where the brokers run. `onHosts` defines the same names. */
const ON_ONE_MACHINE = `brokers=$(docker compose config --services | grep '^broker-' | sort)
service() { echo "$1"; }
compose() { shift && docker compose "$@"; }

# The brokers mount this directory's files, so there is nothing to copy.
copy() { check "$1"; }`;

function onHosts(name: string): string {
  return `# Where the files go, in the home directory on each host. Set users and ports in ~/.ssh/config.
directory=${name}-broker
# The hosts, in the order of their brokers' ids.
brokers=$(grep -H ^BROKER_ID= hosts/*.env | tr -d "\\"'" | sort -t = -k 2n | sed 's|^hosts/||; s|\\.env:.*||')
service() { echo broker; }
compose() (
  host=$1 && shift
  # The host's shell reads the arguments again, so they need quotes.
  words=$(printf '%s\\n' "$@" | sed "s/'/'\\"'\\"'/g; s/.*/'&'/" | tr '\\n' ' ')
  ssh "$host" "cd $directory && docker compose $words"
)

# Unpacks the files on a host, in the directory where the command $2 ends.
# The broker runs as the owner of its files, so root hands them to the image's user.
send() {
  tar -cf - ${FILES.compose} broker $gateway "hosts/$1.env" > "$scratch/files" && ssh "$1" "
    mkdir -p $directory/broker && $2 && tar -xof - &&
    if [ \\$(id -u) = 0 ]; then chown -R ${IMAGE_USER} broker $gateway; fi &&
    { stat -c BROKER_UID=%u broker && cat hosts/$1.env; } > .env" < "$scratch/files" ||
    fail "Cannot copy the files to $1. To skip it, name the other hosts."
}

# The files are first checked in a folder of their own, which links to whatever else the host has.
# That folder lies next to the broker's, so that a path such as ../certs means the same in both.
# Where the host does not allow that, as in /opt, it lies inside the broker's.
copy() {
  echo "$1: copying the files"
  next="$directory\\$(mkdir -p $directory.next 2> /dev/null || echo /).next"
  send "$1" "rm -rf $next && mkdir -p $next && real=\\$(cd $directory && pwd) && cd $next &&"'
    ls -A "$real/" | while read -r file; do ln -s "$real/$file" .; done &&
    rm -f .env broker ${GATEWAY} ${FILES.compose} hosts && cp -Rp "$real/broker/." broker'
  (directory=$next && check "$1")
  send "$1" "rm -rf $next && cd $directory"
}`;
}

/** The rest of the script, which is the same wherever the brokers run. */
const COMMANDS = `# Containers get this machine's time zone, so that they read a time as strata does here.
zone=$(echo "\${TZ:-$(readlink /etc/localtime)}" | sed 's|.*zoneinfo/||; s|^:||; s|^/.*||')

# Runs strata in a temporary container with the image and the files of a broker.
strata() { (at=$1 && shift && compose "$at" run --rm --no-deps -T -e "TZ=\${zone:-UTC}" "$(service "$at")" "$@"); }

logs() { compose "$1" logs --tail 20 "$(service "$1")"; }

check() {
  strata "$1" broker --config ${mounted(FILES.settings)} --check < /dev/null ||
    fail "$1 cannot start with these files, and was left as it is. Correct them, and run this again."
}

as_admin() {
  strata "$@" --brokers "$addresses" --tls-ca ${mounted(FILES.trusted)} \\
    --user ${ADMINISTRATOR} --password-file /dev/stdin < ${FILES.adminPassword}
}

# Code ${EXIT.dataInDanger} reports a danger to data, which a restart does not make worse.
healthy() { as_admin "$1" cluster health --wait "$wait" || [ $? = ${EXIT.dataInDanger} ]; }

give_up() {
  logs "$1" >&2
  fail "$1 did not become healthy. Remove the cause, and run: ./cluster.sh recreate $1"
}

up() { compose "$1" up -d --no-deps "$2" "$(service "$1")" || give_up "$1"; }

# Waits until a broker has caught up, unless the cluster refuses a data directory.
await() {
  end=$(($(date +%s) + wait)) refusals=0
  until why=$(compose "$1" exec -T "$(service "$1")" node /app/health.mjs '/readyz?replicas=caught-up' < /dev/null); do
    # A broker that was just replaced still reports the refusal until its next attempt.
    case $why in *"strata cluster replace"*) refusals=$((refusals + 1)) ;; esac
    [ "$refusals" -lt 4 ] || fail "$1 is not ready, and the cluster refuses a data directory: $why"
    case $why in *"backup of another cluster"*) fail "$1 is not ready: $why" ;; esac
    # There is no answer at all if the broker has exited.
    if [ -z "$why" ] || [ "$(date +%s)" -ge "$end" ]; then give_up "$1"; fi
    sleep 3
  done
}

recreate() {
  copy "$1"
  echo "$1: restarting"
  up "$1" --force-recreate
  await "$1"
}

# Starts the HTTP gateway beside each broker, or recreates it if ${FILES.compose} has changed.
gateways() {
  for broker in \${gateway:+$brokers}; do
    compose "$broker" up -d --no-deps --wait "$gateway" < /dev/null ||
      fail "The brokers are running, but $gateway did not start beside $broker. See there: docker compose logs $gateway"
  done
}

password() {
  case $1 in "" | -* | */*) fail "$usage" ;; esac
  if [ -s "secrets/$1.password" ]; then echo "secrets/$1.password exists, and is unchanged" && return; fi
  [ -d secrets ] || { mkdir -m 700 secrets && echo '*' > secrets/.gitignore; }
  # An application's container reads its password through the file's group.
  if [ "$1" = ${ADMINISTRATOR} ]; then mask=077; else mask=027; fi
  (umask "$mask" && od -An -N16 -tx1 /dev/urandom | tr -d ' ' > "secrets/$1.password")
  echo "wrote secrets/$1.password"
}

reset_admin() (
  password ${ADMINISTRATOR}
  strata "$1" user hash ${ADMINISTRATOR} --new-password-file /dev/stdin < ${FILES.adminPassword} > "$scratch/admin"
  umask 077
  # With "recover", every start would reset the password, so it must go even after a failure.
  resetting=$1
  trap 'cat "$scratch/admin" > ${FILES.admin} && copy "$resetting"' EXIT
  trap 'exit 130' HUP INT TERM
  sed '1s/{/{ "recover": true,/' "$scratch/admin" > ${FILES.admin}
  recreate "$1"
)

# Fails with the advice $2 if the broker $1 is running.
require_stopped() {
  running=$(compose "$1" ps -q --status running "$(service "$1")" < /dev/null)
  [ -z "$running" ] || fail "$1 is running. $2"
}

# Runs the commands $2 in the data directory of the broker $1, as that broker's user.
in_volume() { compose "$1" run --rm --no-deps -T --entrypoint sh "$(service "$1")" -c "cd /var/lib/stratalog && $2"; }

# gzip's checksum reveals a copy that was cut short. After a failure, the word at the end spoils the copy too.
save_data() {
  require_stopped "$1" "Stop all brokers first: ./cluster.sh stop"
  in_volume "$1" '[ -n "$(ls -A)" ] && ls -A | tar -I "gzip -1" -cf - -T - || { echo incomplete && exit 1; }' < /dev/null ||
    fail "Cannot save the data of $1: its volume is empty, or see the error above."
}

load_data() {
  copy "$1" < /dev/null
  require_stopped "$1" "Load the data before its first start."
  in_volume "$1" '[ -z "$(ls -A)" ]' < /dev/null ||
    fail "The volume of $1 is not empty. If you do not need its data, run there: docker compose down -v"
  in_volume "$1" 'tar -xzof - && sync -f . || { find . -mindepth 1 -delete && exit 1; }' ||
    fail "The data did not arrive completely on $1. Run this again."
  echo "$1: loaded the data"
}

restore() {
  for broker in $brokers; do
    copy "$broker" >&2
    require_stopped "$broker" "A restore is for a cluster that has lost all its disks."
  done
  # The seed with the lowest id would otherwise form an empty cluster. The others join it.
  strata "$first" cluster restore /var/lib/stratalog --config ${mounted(FILES.settings)} "$@" < /dev/null
}

[ $# -gt 0 ] || fail "$usage"
[ -n "$brokers" ] || fail "Found no brokers."
command=$1 && shift
first=$(echo "$brokers" | head -n 1)
case $command in
  password) ;;
  restore | restore-topic) [ -n "$zone" ] || echo "A time without a zone is read as UTC. Set TZ to change that." >&2 ;;
  *)
    for broker; do echo "$brokers" | grep -qxF -e "$broker" || fail "$broker is not one of:" $brokers; done
    brokers=\${*:-$brokers}
    ;;
esac

case "$command/$#" in
  start/*)
    for broker in $brokers; do copy "$broker"; done
    # Brokers need each other to become healthy, so start them all before waiting.
    for broker in $brokers; do up "$broker" --no-recreate; done
    for broker in $brokers; do await "$broker"; done
    gateways
    ;;
  restart/*)
    for broker in $brokers; do
      healthy "$broker" || fail "Stopped before $broker, because the health check failed."
      recreate "$broker"
    done
    healthy "$broker"
    gateways
    ;;
  stop/*) for broker in $brokers; do compose "$broker" stop "$(service "$broker")"; done ;;
  save-data/1) save_data "$1" ;;
  load-data/1) load_data "$1" ;;
  copy/* | logs/*) for broker in $brokers; do "$command" "$broker"; done ;;
  recreate/1 | password/1 | restore/*) "$command" "$@" ;;
  restore-topic/*) as_admin "$first" topic restore --config ${mounted(FILES.settings)} "$@" ;;
  reset-admin/1) reset_admin "$1" ;;
  *) fail "$usage" ;;
esac
`;

/**
 * The text of `cluster.sh`, which needs only a POSIX shell, and ssh if there are hosts. A
 * deployment on one machine has none.
 */
export function clusterScript(name: string, hosts: readonly string[]): string {
  const hasHosts = hosts.length > 0;
  const brokers = hasHosts ? hosts : SERVICES;
  const addresses = brokers.map((host) => `${bracketed(host)}:${PORTS.client}`);
  return `#!/bin/sh
usage="Usage, where BROKER is a name such as ${brokers[0]}:
  ./cluster.sh start [BROKER...]    start the brokers that are down
  ./cluster.sh stop [BROKER...]     stop the brokers, and keep their data
  ./cluster.sh restart [BROKER...]  restart one broker at a time, while the cluster is healthy
  ./cluster.sh recreate BROKER      restart this broker even if the cluster is unhealthy
  ./cluster.sh copy [BROKER...]     check the files${hasHosts ? " and copy them" : ""}, which start, restart and recreate do too
  ./cluster.sh logs [BROKER...]     show the end of the brokers' logs
  ./cluster.sh save-data BROKER     write the data of this stopped broker to standard output
  ./cluster.sh load-data BROKER     read such data from standard input into this broker's empty volume
  ./cluster.sh password USER        generate secrets/USER.password, unless it exists
  ./cluster.sh reset-admin BROKER   restart this broker, and have it set the password in ${FILES.adminPassword}
  ./cluster.sh restore-topic ...    run strata topic restore with the brokers' settings for the backup
  ./cluster.sh restore [OPTION...]  run strata cluster restore on the first broker's empty volume"
set -eu
cd "$(dirname "$0")"

# How many seconds a broker may take to start and catch up.
wait=\${WAIT_SECONDS:-300}
# Where a broker's container finds the cluster. One address that answers is enough.
addresses='${addresses.join(",")}'
# The service and the folder of the HTTP gateway, if there is one.
gateway=$([ -d ${GATEWAY} ] && sed -n 's/^ *\\(${GATEWAY}\\):.*/\\1/p' ${FILES.compose} | head -n 1 || true)

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
trap 'exit 130' HUP INT TERM

fail() { echo "$*" >&2 && exit 1; }

${hasHosts ? onHosts(name) : ON_ONE_MACHINE}

${COMMANDS}`;
}
