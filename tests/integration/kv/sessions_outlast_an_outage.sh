#!/bin/bash
# Time without a leader does not age a session, but does age a key. Frequent elections do not keep a session alive.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

LIFE_S=$(scaled 6)

# session_create I SECONDS: sets SESSION.
session_create() {
    http PUT "$(url "$1")/v1/session/create?exact" -d "{\"TTL\":\"$2s\",\"Checks\":[]}"
    expect_status 200
    SESSION=$(jq -r .ID <<<"$BODY")
}

# shellcheck disable=SC2317 # wait_for calls it
has_passed() {
    [ "$(now_ms)" -ge "$1" ]
}

# shellcheck disable=SC2317 # wait_for calls it
is_missing() {
    http GET "$(url "$1")/v1/kv/$2"
    [ "$STATUS" = 404 ]
}

cluster_new 3 --session-ttl-min 1s
cluster_start

note "the followers freeze for longer than a session lives"
leader_wait
first=$((LEADER % 3 + 1)) second=$(((LEADER + 1) % 3 + 1)) former=$LEADER
session_create "$former" "$LIFE_S"
http PUT "$(url "$former")/v1/kv/brief?ttl=${LIFE_S}s" -d 1
expect_status 200
node_pause "$first"
node_pause "$second"
wait_for 60 "the end of the outage" has_passed $(($(now_ms) + LIFE_S * 1000 + 500))
# One of the followers must lead next, although it first receives the former leader's old messages.
node_pause "$former"
node_resume "$first"
node_resume "$second"
wait_for 60 "the key's expiry" is_missing "$first" brief
http PUT "$(url "$first")/v1/session/renew/$SESSION"
expect_status 200
node_resume "$former"
cluster_wait

note "all members freeze, so the leader may keep its term"
leader_wait
session_create "$LEADER" "$LIFE_S"
http PUT "$(url "$LEADER")/v1/kv/brief?ttl=${LIFE_S}s" -d 1
expect_status 200
for i in 1 2 3; do node_pause $i; done
wait_for 60 "the end of the outage" has_passed $(($(now_ms) + LIFE_S * 1000 + 500))
for i in 1 2 3; do node_resume $i; done
wait_for 60 "the key's expiry" is_missing "$LEADER" brief
http PUT "$(url "$LEADER")/v1/session/renew/$SESSION"
expect_status 200

note "the leader changes several times in a session's life"
session_create 1 3
# shellcheck disable=SC2317 # wait_for calls it
is_gone_after_an_election() {
    http POST "$(url 1)/v1/operator/raft/transfer-leader"
    [ "$STATUS" != 200 ] || elections=$((elections + 1))
    [ "$(fetch 1 "/v1/session/info/$SESSION")" = '[]' ]
}
elections=0
wait_for 30 "the session's end" is_gone_after_an_election
[ "$elections" -gt 0 ] || fail "no election took place: $STATUS $BODY"
finish
