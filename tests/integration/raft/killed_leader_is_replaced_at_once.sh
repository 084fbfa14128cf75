#!/bin/bash
# Five nodes under TLS and write load replace a killed leader, twice, without waiting for the election timeout.
# Requests that wait at the followers proceed.
ELECTION_MS=30000
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

cluster_new 5
cluster_use_tls
cluster_start_by_joining
writers_start load 4 5

for round in 1 2; do
    writers_advance load 20
    follower_find
    put "$FOLLOWER" key "$round"
    began=$(now_ms)
    node_kill "$LEADER"
    expect_get "$FOLLOWER" key "$round"
    put "$FOLLOWER" key "after $round"
    took_ms=$(($(now_ms) - began))
    note "round $round: $took_ms ms"
    [ $took_ms -lt $((ELECTION_MS * 9 / 10)) ] || fail "the followers waited for the election timeout"
    log_comes_to_say "$FOLLOWER" event=leader_connection_refused
done
writers_stop load
load_verify_all load
finish
