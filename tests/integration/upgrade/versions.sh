# versions.sh -- sourced after lib.sh. Starts nodes with the previous release ("old") or with this version ("new").
# shellcheck shell=bash disable=SC2317,SC2034 # wait_for calls the conditions, and the variables are for the tests
# shellcheck source-path=SCRIPTDIR source=release.sh
. "$HERE/release.sh"

NEW_LEVEL=$((OLD_LEVEL + 1))
LOW_LEVEL=$((OLD_LEVEL - 1)) # the lowest at which the previous release serves
declare -A SERVER=([old]=$OLD_RAFTKVD [new]=$RAFTKVD)
declare -A CLI=([old]=$OLD_RELEASE/raftkv [new]=$RK_BUILD/raftkv)

version_start() { # VERSION NODE [FEATURE_LEVEL_MAX]
    EXTRA[$2]=${3:+--feature-level-max $3}
    RAFTKVD=${SERVER[$1]} node_start "$2"
}

version_change() { # VERSION NODE [FEATURE_LEVEL_MAX]
    node_stop "$2"
    version_start "$@"
}

all_stop() {
    local i
    for i in "${!PID[@]}"; do
        node_stop "$i"
    done
}

level_is() { # LEVEL [NODE...], by default on every running node
    local i nodes=("${@:2}")
    [ $# -gt 1 ] || nodes=("${!PID[@]}")
    for i in "${nodes[@]}"; do
        [ "$(node_field "$i" .feature_level)" = "$1" ] || return 1
    done
}

level_wait() { # LEVEL [NODE...]
    wait_for 20 "feature level $1" level_is "$@"
}

# Replaces any running cluster with one of the previous release that is held at LEVEL. It has the key "before".
old_cluster_start() { # COUNT LEVEL
    local i
    [ ${#PID[@]} -eq 0 ] || nodes_kill "${!PID[@]}"
    rm -rf "$WORK"/d?
    for i in "$WORK"/n?.log; do
        [ ! -f "$i" ] || { cat "$i" >>"$WORK/n-earlier.log" && rm "$i"; }
    done
    cluster_new "$1"
    for ((i = 1; i <= $1; i++)); do
        version_start old "$i" "$2"
    done
    cluster_wait
    put 1 before "$2"
    level_wait "$2"
}

expect_no_repair() {
    ! grep -E 'event=(replica_differs|damaged|log_shorter)' "$WORK"/n*.log || fail "a node had to be repaired"
}
