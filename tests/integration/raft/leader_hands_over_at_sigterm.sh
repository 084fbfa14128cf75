#!/bin/bash
# On SIGTERM under load, the leader transfers leadership, answers requests in flight and exits with status 0
# within 5 s. Another node leads at once, and few writes have an unknown outcome.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

cluster_new 3
cluster_start
times=()
gaps=()
for ((round = 1; round <= 3; round++)); do
    leader_wait
    old=$LEADER
    writers_start "round-$round" 8 2
    writers_advance "round-$round" 300
    from=$(now_ms)
    node_stop "$old"
    took=$(($(now_ms) - from))
    times+=("$took")
    bench_limit "$took" 5000 "milliseconds to stop"
    log_comes_to_say "$old" 'event=handing_over'
    log_comes_to_say "$old" 'event=stopped'
    wait_for 5 "another leader" leader_find
    node_start "$old"
    writers_stop "round-$round"
    gaps+=("${LOAD_COUNT[gap_ms]}")
    # At most the one write that each client had in flight.
    [ "${LOAD_COUNT[unknown]}" -le 8 ] || fail "too many open outcomes: $LOAD"
    load_verify_all "round-$round"
done
note "stopped in ${times[*]} ms; longest time without an acknowledgement: ${gaps[*]} ms; the last: $LOAD"
finish
