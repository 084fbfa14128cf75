#!/bin/bash
# `service run` offers an instance only once its port is open, and drains it. Maintenance survives its restart.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$(realpath "$RK_BUILD"):$PATH

# run_start ID PORT WAIT_SECONDS [FLAG...]: sets RUN. The command opens no port itself.
run_start() {
    rm -f "$WORK/$1.pid"
    RAFTKV_PORT_WAIT=$3 raftkv service run web --id "$1" --port "$2" --ttl 1h "${@:4}" \
        -- sh -c "echo \$\$ >'$WORK/$1.pid'; exec tail -f /dev/null" 2>"$WORK/$1.err" &
    RUN=$!
    CHILDREN+=("$RUN")
    wait_for 20 "$1 to start" test -s "$WORK/$1.pid"
}

offered_are() {
    [ "$(fetch 1 '/v1/health/service/web?passing' | jq -r 'map(.Service.ID) | sort | join(" ")')" = "$1" ]
}

# shellcheck disable=SC2317 # wait_for calls it
is_beating() {
    fetch 1 /v1/health/state/passing | input_has "service:$1:heartbeat"
}

held_services() {
    raftkv doctor --json | jq -r '.findings[] | select(.kind == "all-in-maintenance").subject'
}

cluster_new 1
cluster_start
export RAFTKV_ADDR=${CLIENT[1]}
ports_choose 3

run_start tcp "$PORT" 3600 --drain 1h
draining=$RUN
run_start udp $((PORT + 1)) 3600
run_start forwarded $((PORT + 2)) 1
wait_for 20 "only the instance whose wait has ended" offered_are forwarded
grep -q 'nothing listens' "$WORK/forwarded.err" || fail "no warning"
python3 -c "import signal, socket
tcp, udp = socket.create_server(('127.0.0.1', $PORT)), socket.socket(type=socket.SOCK_DGRAM)
udp.bind(('127.0.0.1', $PORT + 1))
signal.pause()" &
CHILDREN+=($!)
wait_for 20 "the open ports" offered_are 'forwarded tcp udp'

kill "$draining"
wait_for 20 "the deregistration" offered_are 'forwarded udp'

note "maintenance is kept across a restart, also in a backup"
must service maintenance forwarded on
offered_are udp || fail "no maintenance"
raftkv service maintenance forwarded on --for 1h 2>&1 | grep until-restart || fail "no note that it lasts"
kill "$RUN"
wait "$RUN"
must snapshot save "$WORK/backup"
must snapshot restore "$WORK/backup" --yes
run_start forwarded $((PORT + 2)) 0
wait_for 20 "the new process" is_beating forwarded
offered_are udp || fail "the restart has ended the maintenance"
grep -q 'starts in maintenance' "$WORK/forwarded.err" || fail "the instance does not log its maintenance"
must service register api --port 1
[ -z "$(held_services)" ] || fail "doctor names a service that has an instance to offer"
must service maintenance udp on
[ "$(held_services)" = web ] || fail "doctor names: $(held_services)"
must service maintenance forwarded off
[ -z "$(held_services)" ] || fail "doctor overlooks the first instance"
must service maintenance udp off
offered_are 'forwarded udp' || fail "the maintenance does not end"

must service maintenance forwarded on --until-restart
offered_are udp || fail "the instance is not drained"
for target in 'api on --until-restart' '--host on'; do
    read -ra words <<<"$target"
    must service maintenance "${words[@]}"
    raftkv service register api --port 1 2>&1 | grep 'starts in maintenance' || fail "$target: no warning"
    [[ $(held_services) == api* ]] || fail "$target: doctor names: $(held_services)"
    must service maintenance "${words[0]}" off
done
kill "$RUN"
wait "$RUN"
run_start local $((PORT + 2)) '' --address localhost
run_start forwarded $((PORT + 2)) '' --address 192.0.2.7
wait_for 20 "the restarted instance" is_beating forwarded
offered_are 'forwarded udp' || fail "only the instance on this machine should wait"
[ ! -s "$WORK/forwarded.err" ] || fail "the instance logged: $(<"$WORK/forwarded.err")"

kill -0 "$(cat "$WORK/tcp.pid")" || fail "the command was stopped while it drained"
kill "$draining"
wait "$draining"
finish
