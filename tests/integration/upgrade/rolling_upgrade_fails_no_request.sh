#!/bin/bash
# A cluster of the previous release is upgraded one member at a time, and no read or write fails. Until the last member is upgraded,
# the cluster stays at that release's highest feature level, at which a member can still return to it. With IS_HELD,
# feature-level-max has kept the cluster one level lower.

# A graceful stop resets some new connections unless the node may attach a socket filter.
export RK_CAPABILITIES=net_admin
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source-path=SCRIPTDIR source=versions.sh
. "$HERE/versions.sh"

# As writers_start, but writers_stop fails if any request has failed.
strict_writers_start() { # PREFIX
    python3 "$HERE/strict_load.py" "$1" "$WORK/$1.acks" "${CLIENT[@]}" >"$WORK/$1.load" 2>&1 {PAUSE_FD}>&- &
    LOAD_PID=$!
    CHILDREN+=("$LOAD_PID")
    wait_for 10 "the load's first acknowledgement" grep -qs ' acknowledged$' "$WORK/$1.acks"
}

replace() { # VERSION NODE
    local excuse=$WORK/$load.acks.${CLIENT[$2]} # see strict_load.py
    node_stop "$2"
    writers_advance "$load" 20
    [ "$1" = new ] || touch "$excuse"
    version_start "$1" "$2"
    wait_for 20 "node $2 to be ready" node_is_ready "$2"
    [ "$1" = old ] || [ "$(node_field "$2" .feature_level)" -ge "$OLD_LEVEL" ] ||
        fail "node $2 is ready below feature level $OLD_LEVEL"
    writers_advance "$load" 20
    rm -f "$excuse"
}

level=$OLD_LEVEL
[ -z "${IS_HELD:-}" ] || level=$LOW_LEVEL
load=from-$level
old_cluster_start 3 "$level"
strict_writers_start "$load"

# The one preparation removes feature-level-max.
for i in 1 2 3; do
    replace old "$i"
done
level_wait "$OLD_LEVEL"

leader_wait
last=$LEADER first=$((LEADER % 3 + 1)) second=$(((LEADER + 1) % 3 + 1))
replace new $first
replace new $second
replace old $first
replace new $first
level_is "$OLD_LEVEL" || fail "the level has risen although node $last is not upgraded"
replace new "$last"
level_wait "$NEW_LEVEL"

writers_stop "$load"
load_verify_all "$load"
expect_get $first before "$level"
note "upgraded from feature level $level: $LOAD"
expect_no_repair
finish
