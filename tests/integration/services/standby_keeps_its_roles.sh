#!/bin/bash
# A server registers several roles on one port. One that answers 503 survives the others' registrations, also while a
# member is down. The doctor reports suspended removals.
# shellcheck disable=SC2317 # wait_for calls the conditions
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

export RK_LOOPBACK_ONLY=1

# role_register NODE ID ROLE: prints the warnings.
role_register() {
    "$RK_BUILD/raftkv" service register db --id "$2" --tag "$3" --port "$OPEN" --node box --addr "$(url "$1")" \
        --check "$TARGET/$3" --interval 1s 2>&1 || fail "cannot register $2"
}

listed_is() { # QUERY IDS
    [ "$(curl -s --noproxy '*' -m 60 "$(url "$LEADER")/v1/health/service/db$1" | jq -r '[.[].Service.ID] | sort | join(" ")')" = "$2" ]
}

answers_503() { # ID
    curl -s --noproxy '*' -m 60 "$(url "$LEADER")/v1/health/checks/db" |
        jq -e --arg id "$1" 'any(.ServiceID == $id and (.Output | contains(": 503 ")))' >/dev/null
}

doctor_says() {
    "$RK_BUILD/raftkv" doctor --addr "$(url "$FOLLOWER")" >"$WORK/doctor" 2>&1 || true
    grep -q "$1" "$WORK/doctor"
}

python3 "$HERE/checked.py" >"$WORK/ports" &
CHILDREN+=("$!")
cluster_new 3 --health-timeout 10m
cluster_start
catalog_wait
wait_for 10 "the target's ports" test -s "$WORK/ports"
read -r OPEN _ <"$WORK/ports"
TARGET=http://127.0.0.1:$OPEN
FOLLOWER=$((LEADER % 3 + 1))
OTHER=$((FOLLOWER % 3 + 1))

http PUT "$TARGET/primary/503"
role_register "$FOLLOWER" primary primary
wait_for 20 "the standby's answer" answers_503 primary

note "another role displaces nothing"
node_stop "$OTHER"
role_register "$FOLLOWER" replica replica
listed_is '' 'primary replica' || fail "the standby was displaced"
node_start "$OTHER"
cluster_wait
role_register "$FOLLOWER" twin primary
listed_is '' 'primary replica twin' || fail "an instance with the same check has displaced the standby"
http PUT "$TARGET/primary/200"
wait_for 20 "the promoted standby" listed_is '?passing&tag=primary' 'primary twin'

note "the doctor reports a suspension"
doctor_says suspended && fail "nothing is suspended yet: $(cat "$WORK/doctor")"
for id in a b c; do
    http PUT "$(url "$LEADER")/v1/agent/service/register?node=gone" \
        -d "{\"Name\": \"web\", \"ID\": \"$id\", \"Check\": {\"TTL\": \"100ms\", \"Status\": \"passing\"}}"
    expect_status 200
done
wait_for 20 "the finding" doctor_says 'Automatic deregistration is suspended'
grep -q '3 instances are unreachable' "$WORK/doctor" || fail "$(cat "$WORK/doctor")"
finish
