#!/bin/bash
# The data directory, the backup and the export that each release wrote are opened, restored and imported. Reads return
# everything that the release itself returned. tests/data/releases/record.sh describes the archives.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

mapfile -t RELEASES < <(awk '!/^#/ { print $1; if ($3 >= 9) print $1 "-encrypted" }' "$TESTS_DIR/releases.txt" | sort -V)
OLD=$WORK/old
export RAFTKV_TOKEN=11ba8095-5c03-5bf5-b00a-d0512eeaaeb7

cli() {
    "$RK_BUILD/raftkv" --addr "$(url 1)" "$@" >"$WORK/out" 2>&1 || fail "$release: raftkv $*: $(<"$WORK/out")"
}

# Reads the recorded paths that pass the jq CONDITION. A response may have new fields, but no other difference, except
# where "PATH FIELD" matches the pattern IGNORED.
expect_responses() { # WHAT CONDITION [IGNORED]
    local path paths differences
    mapfile -t paths < <(jq -r "keys[] | select($2)" "$OLD/responses.json")
    [ ${#paths[@]} -gt 0 ] || fail "$release has no responses"
    : >"$WORK/responses"
    for path in "${paths[@]}"; do
        as "$RAFTKV_TOKEN" 200 GET 1 "$path"
        printf '["%s", %s]\n' "$path" "$BODY" >>"$WORK/responses"
    done
    differences=$(jq -c --slurpfile recorded "$OLD/responses.json" --arg ignored "${3:-^$}" '
        def outline: if type == "array" then {length: length} elif type == "object" then {} else . end;
        . as [$path, $new] | $recorded[0][$path] as $old | ([], ($old | paths)) as $at
        | {$path, $at, old: ($old | getpath($at) | outline), new: ($new | getpath($at) | outline)}
        | select(.old != .new) | select("\($path) \($at[-1])" | test($ignored) | not)' "$WORK/responses" 2>&1) ||
        fail "$1 of $release: $differences"
    [ -z "$differences" ] || fail "$1 of $release: $differences"
}

# The names under which record.sh has stored the data of feature level 14, if the release has that level.
level_14_names() {
    jq -r 'keys[] | capture("^catalog/service/(?<name>.*)-local$").name' "$OLD/responses.json"
}

# Call this first, because the check of a proxy that is not running soon expires.
expect_local_checks() { # WHAT
    local name
    for name in $(level_14_names); do
        has_local_check "$RAFTKV_TOKEN" "$name-local" || fail "$1 of $release: $name-local has no local check"
    done
}

# shellcheck disable=SC2317 # wait_for calls it
has_waiters() { # KEY FILTER
    as "$RAFTKV_TOKEN" 200 GET 1 "locks?prefix=$1"
    jq -e "[.[0].Waiters[]?.SessionName] | $2" <<<"$BODY" >/dev/null
}

# A listing hides a lapsed place until its session asks again. They ask in reverse, so only the stored queue gives the order.
expect_queues() {
    local name waiter session
    for name in $(level_14_names); do
        for waiter in "$name-second" "$name-first"; do
            session=$(jq -r --arg name "$waiter" '."session/list"[] | select(.Name == $name).ID' "$OLD/responses.json")
            fetch 1 "/v1/locks/$name/lock?acquire=$session&queue=1h" -X PUT -H "X-Consul-Token: $RAFTKV_TOKEN" -m 3600 >/dev/null &
            wait_for 10 "the place of $waiter" has_waiters "$name/lock" "index(\"$waiter\")"
        done
        wait_for 10 "the recorded order in $release" has_waiters "$name/lock" ". == [\"$name-first\", \"$name-second\"]"
    done
}

start_empty() {
    node_stop 1
    rm -rf "$WORK/d1"
    cluster_start
}

cluster_new 1
for release in "${RELEASES[@]}"; do
    rm -rf "$OLD" "$WORK/d1"
    mkdir "$OLD"
    tar -xzf "$TESTS_DIR/data/releases/$release.tar.gz" --no-same-owner -C "$OLD" || fail "cannot unpack $release"
    FLAGS=()
    [ ! -f "$OLD/keys" ] || FLAGS=(--encryption-key-file "$OLD/keys")

    mv "$OLD/data" "$WORK/d1"
    cluster_start
    expect_local_checks directory
    expect_responses directory true
    expect_queues

    start_empty
    cli snapshot restore "$OLD/backup.rkb" "${FLAGS[@]}"
    expect_local_checks backup
    # A restore empties the queues of locks, assigns new indexes, and starts each rollout again with a new version. The node has another ID.
    expect_responses backup 'startswith("apps/versions/") | not' ' (Create|Modify|)Index$|^catalog/.* ID$'

    start_empty
    cli kv import "$OLD/export.json"
    # An export holds only keys, flags and values.
    expect_responses export '. == "kv/?recurse"' ' (CreateIndex|ModifyIndex|LockIndex|Session|TTL)$'
    node_stop 1
done
finish
