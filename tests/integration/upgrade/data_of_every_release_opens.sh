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
    expect_responses directory true

    start_empty
    cli snapshot restore "$OLD/backup.rkb" "${FLAGS[@]}"
    # A restore assigns new indexes, and starts each rollout again with a new version. The node has another ID.
    expect_responses backup 'startswith("apps/versions/") | not' ' (Create|Modify|)Index$|^catalog/.* ID$'

    start_empty
    cli kv import "$OLD/export.json"
    # An export holds only keys, flags and values.
    expect_responses export '. == "kv/?recurse"' ' (CreateIndex|ModifyIndex|LockIndex|Session|TTL)$'
    node_stop 1
done
finish
