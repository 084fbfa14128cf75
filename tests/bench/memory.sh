#!/bin/bash
# Runs puts, gets and deletes on a fixed set of keys through every node for SOAK_SECONDS (300). After the first fifth,
# memory may grow only by the log cache (4 MiB) plus allocator slack, and every read must be correct. There are
# ceilings for a fresh node, one with 256 clients, and one after they have left. They hold only on an idle machine.
# shellcheck source-path=SCRIPTDIR source=../integration/lib.sh
. "$(dirname "$0")/../integration/lib.sh"
[ "$SLOW" -eq 1 ] || fail "the ceilings do not apply under a sanitizer"

seconds=${SOAK_SECONDS:-300}
# In a short run the log cache is still filling.
room_kib=$((seconds >= 100 ? 8192 : 16384))
# KiB. What 256 clients take comes on top of what the node held before, which depends on how much a machine
# writes in that time.
idle_max=10000 loaded_max=22000 left_max=6500 pressed_max=13000
late=(0 0 0)
cluster_new 3
cluster_start
# The key history would grow for the whole run, up to its own limit. The benchmarks `history` and `soak` cover it.
"$RK_BUILD/raftkv" history disable --yes --addr "$(url 1)" >/dev/null || fail "cannot disable the history"

# Without the pages of programs and libraries: how many of those are mapped is up to the page cache.
memory() {
    awk '/^RssAnon/ { print $2 }' "/proc/${PID[$1]}/status"
}

most_memory() {
    awk '/^VmHWM/ { most = $2 } /^RssFile/ { print most - $2 }' "/proc/${PID[$1]}/status"
}

all_are_below() { # KIB, above what they took after the mixed load
    local i
    for i in 1 2 3; do
        [ "$(memory $i)" -le $((late[i - 1] + $1)) ] || return 1
    done
}

note "just started, they take $(memory 1), $(memory 2), $(memory 3) KiB"
all_are_below $idle_max || fail "just started, they take $(memory 1), $(memory 2), $(memory 3) KiB"

"$KVLOAD" mixed --nodes "$(urls)" --seconds "$seconds" --clients 8 --prefix soak \
    --out "$WORK/soak.acks" >"$WORK/soak.load" 2>&1 {PAUSE_FD}>&- &
LOAD_PID=$!
CHILDREN+=("$LOAD_PID")
pause $((seconds / 5))
early=()
for i in 1 2 3; do
    early[i]=$(memory $i)
done
load_wait soak
late=()
for i in 1 2 3; do
    late+=("$(memory $i)")
done
cluster_wait
wait_for 20 "all nodes at the same index" nodes_are_level
checksums_are_equal || fail "the nodes hold different bytes"
for i in 1 2 3; do
    note "node $i: ${early[i]} KiB after $((seconds / 5)) s, ${late[i - 1]} KiB after $seconds s"
    if [ "${late[i - 1]}" -gt $((early[i] + room_kib)) ]; then
        fail "node $i grew from ${early[i]} to ${late[i - 1]} KiB"
    fi
done
note "$LOAD"

for i in 1 2 3; do
    echo 5 >"/proc/${PID[$i]}/clear_refs" # forgets the peak so far
    [ "${late[i - 1]}" -le $loaded_max ] || fail "node $i takes ${late[i - 1]} KiB"
done
"$KVLOAD" mixed --nodes "$(urls)" --seconds 2 --clients 256 --prefix burst --out "$WORK/burst.acks" \
    >"$WORK/burst.load" 2>&1 {PAUSE_FD}>&- || fail "256 clients: $(cat "$WORK/burst.load")"
note "most that they took: $(most_memory 1), $(most_memory 2), $(most_memory 3) KiB"
for i in 1 2 3; do
    if [ "$(most_memory $i)" -gt $((late[i - 1] + pressed_max)) ]; then
        fail "node $i took $(most_memory $i) KiB"
    fi
done
wait_for 20 "memory of a burst given back" all_are_below $left_max
note "left alone, they take $(memory 1), $(memory 2), $(memory 3) KiB"
finish
