#!/bin/bash
# One of three nodes is killed. All nodes list the same catalog, and a blocking query wakes when the dead node
# turns critical. Sessions tied to it are invalidated with their locks, while sessions without checks survive. The
# node passes again after a restart.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

# session_create NODE CHECKS: sets SESSION.
session_create() {
    http PUT "$(url "$LEADER")/v1/session/create" -d "{\"Node\":\"n$1\",\"LockDelay\":\"1ms\"$2}"
    expect_status 200
    SESSION=${BODY#*:\"}
    SESSION=${SESSION%\"*}
}

# shellcheck disable=SC2317 # wait_for calls it
status_is() {
    http GET "$(url "$1")/v1/health/node/n$2"
    [ "$(jq -r '.[0].Status' <<<"$BODY")" = "$3" ]
}

# shellcheck disable=SC2317 # wait_for calls it
ended() {
    http GET "$(url "$LEADER")/v1/session/info/$1"
    [ "$BODY" = '[]' ]
}

cluster_new 3 --health-timeout 5s
cluster_start
catalog_wait
follower_find
for i in 1 2 3; do
    wait_for 10 "node $i to pass at all" status_is "$i" 3 passing
    http GET "$(url "$i")/v1/catalog/services"
    expect_body '{"consul":[]}'
    http GET "$(url "$i")/v1/catalog/nodes"
    [ $i = 1 ] || [ "$BODY" = "$nodes" ] || fail "node $i lists $BODY, node 1 $nodes"
    nodes=$BODY
done

session_create "$FOLLOWER" ''
tied=$SESSION
session_create "$FOLLOWER" ',"Checks":[]'
free=$SESSION
http PUT "$(url "$LEADER")/v1/kv/lock?acquire=$tied" -d held
expect_body true
http GET "$(url "$LEADER")/v1/health/state/any"
index=$(header X-Consul-Index)

killed=$(now_ms)
put "$FOLLOWER" contact yes # the leader has heard from it after the time taken above
node_kill "$FOLLOWER"
http GET "$(url "$LEADER")/v1/health/state/critical?index=$index&wait=10m"
took=$(($(now_ms) - killed))
[ "$(jq -r '.[].Node' <<<"$BODY")" = "n$FOLLOWER" ] || fail "critical: $BODY"
[ $took -ge 4500 ] || fail "called critical after only $took ms"
wait_for 10 "the session of the dead node to end" ended "$tied"
http GET "$(url "$LEADER")/v1/kv/lock"
[ "$(jq 'has("Session")' <<<"$(jq '.[0]' <<<"$BODY")")" = false ] || fail "still locked: $BODY"
ended "$free" && fail "a session without checks ended with its node"
http PUT "$(url "$LEADER")/v1/session/create" -d "{\"Node\":\"n$FOLLOWER\"}"
[ "$STATUS $BODY" = "500 Check 'serfHealth' is in critical state" ] || fail "a session on it: $STATUS $BODY"

node_start "$FOLLOWER"
wait_for 20 "the node to pass again" status_is "$LEADER" "$FOLLOWER" passing
note "critical $took ms after it was killed"
finish
