#!/bin/bash
# SIGTERM with hundreds of active requests, blocking queries and streams. Each gets a result or an error until the
# port refuses connections, and the node exits within 5 s. Tests a leader of three and a single node.

# A graceful stop resets some new connections unless the node may attach a socket filter.
export RK_CAPABILITIES=net_admin
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

# shellcheck disable=SC2317 # wait_for calls it
are_asking() {
    kill -0 "$asking" 2>/dev/null || fail "asking.py: $(cat "$WORK/asking")"
    grep -qs asking "$WORK/asking"
}

# stop_is_polite I CLIENTS BLOCKING STREAMS
stop_is_polite() {
    local from took
    rm -f "$WORK/asking" # of the node before
    python3 "$HERE/asking.py" "${CLIENT[$1]}" "$2" "$3" "$4" >"$WORK/asking" 2>&1 &
    asking=$!
    CHILDREN+=("$asking")
    wait_for 30 "all ask" are_asking
    from=$(now_ms)
    node_stop "$1"
    took=$(($(now_ms) - from))
    wait "$asking" || fail "asking.py: $(cut -c 1-2000 "$WORK/asking")"
    note "stopped in $took ms: $(tail -n 1 "$WORK/asking")"
    bench_limit "$took" 5000 "milliseconds to stop"
}

cluster_new 3
cluster_start
put 1 quiet yes
leader_wait
stop_is_polite "$LEADER" 200 60 40
cluster_wait
expect_get "$(printf '%s\n' "${!PID[@]}" | head -n 1)" quiet yes
for i in "${!PID[@]}"; do
    node_kill "$i"
done

cluster_new 1
PID=()
rm -rf "$WORK"/d*
cluster_start
put 1 quiet yes
stop_is_polite 1 200 60 40
grep -q 'event=connections_cut_off' "$WORK/n1.log" && fail "connections were cut off"
finish
