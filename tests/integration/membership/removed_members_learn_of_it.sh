#!/bin/bash
# A running member, a stopped member and a leader each learn of their own removal. They report it, stop serving
# reads, and do not disrupt the cluster (diss. 4.2.2, 4.2.3).
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

cluster_new 5
cluster_start

# shellcheck disable=SC2317 # wait_for calls it
says_removed() {
    readyz_says "$1" "removed"
}

# A removed node fails requests immediately instead of serving stale data.
expect_gone() {
    wait_for 15 "node $1 learns that it is removed" says_removed "$1"
    http GET "$(url "$1")/v1/kv/register?raw"
    expect_status 500
    expect_body "No cluster leader"
    [ "$TOOK_MS" -lt $((5 * ELECTION_MS / 2)) ] || fail "it let its client wait: $TOOK_MS ms"
    http PUT "$(url "$1")/v1/kv/register" -d new
    expect_status 500
    [ "$(header X-Raftkv-Outcome)" = not-done ] || fail "outcome '$(header X-Raftkv-Outcome)'"
    http GET "$(url "$1")/v1/kv/register?raw&stale"
    expect_status 500
    [ "$TOOK_MS" -lt $((5 * ELECTION_MS / 2)) ] || fail "it let its client wait: $TOOK_MS ms"
}

follower_find
runs=$FOLLOWER
for away in 1 2 3 4 5; do
    [ "$away" != "$runs" ] && [ "$away" != "$LEADER" ] && break
done
put "$LEADER" register old
wait_for 10 "every voter answers" all_answer "$LEADER"
node_pause "$away"
member_remove "$runs" "$LEADER"
expect_gone "$runs"
note "removed while it ran: node $runs"

member_remove "$away" "$LEADER"
term=$(node_field "$LEADER" .term)
node_resume "$away"
expect_gone "$away"
note "removed while it was away: node $away"

leader_wait
[ "$(node_field "$LEADER" .term)" = "$term" ] || fail "it disturbed the others"
leads=$LEADER
member_remove "$leads" "$leads"
expect_gone "$leads"
note "removed itself: node $leads"

for i in "$runs" "$away" "$leads"; do
    node_stop "$i"
done
cluster_wait
put "$LEADER" register new
expect_get "$LEADER" register new
finish
