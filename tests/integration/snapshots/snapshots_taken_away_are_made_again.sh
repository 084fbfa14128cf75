#!/bin/bash
# After compaction, a node cannot restart without its snapshot. If the file or its directory is deleted while the
# node runs, the node immediately writes a new snapshot from memory.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

cluster_new 1 --trailing-entries 0
cluster_start
put 1 first kept
at=$WORK/d1/snapshots

# Checks on a copy of the directory whether a restart would find a snapshot.
# shellcheck disable=SC2317 # wait_for calls it
start_finds_snapshot() {
    rm -rf "$WORK/copy"
    cp -r "$WORK/d1" "$WORK/copy" 2>/dev/null && rm "$WORK/copy/LOCK" &&
        [ "$("$RK_BUILD/raftkv" inspect --data-dir "$WORK/copy" 2>/dev/null |
            jq '(.snapshots | length > 0 and all(.whole)) and .log.base_index > 0')" = true ]
}
# made_again COMMAND...: runs a command that removes the newest snapshot, and expects a new one.
made_again() {
    : >"$WORK/n1.log"
    "$@" || fail "cannot do: $*"
    wait_for 5 "the node misses it after: $*" log_says 1 'event=missing'
    wait_for 5 "another snapshot after: $*" start_finds_snapshot
    node_kill 1
    node_start 1
    wait_for 10 "node 1 ready after: $*" node_is_ready 1
    expect_get 1 first kept
}
# shellcheck disable=SC2317 # made_again calls them
removed_after_a_write() {
    put 1 second "$RANDOM" && rm "$at"/snap-*
}
# `rm -r` alone fails if the node writes the new snapshot between the removal of the file and of the directory.
# shellcheck disable=SC2317
directory_removed() {
    mv "$at" "$WORK/removed" && rm -r "$WORK/removed"
}
# shellcheck disable=SC2317
cut_short() {
    truncate -s 100 "$at"/snap-*
}

kill -USR1 "${PID[1]}"
wait_for 10 "a snapshot in the place of the log" start_finds_snapshot
made_again directory_removed # the same is made again: nothing was written since
made_again removed_after_a_write
made_again mv "$at" "$WORK/elsewhere"
made_again cut_short
finish
