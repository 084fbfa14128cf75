#!/bin/bash
# A node wraps a backup in Consul's archive for the `consul` command, or for everyone with backup-format = consul.
# Every node restores both formats, and no node restores a snapshot of Consul itself.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

raftkv=$RK_BUILD/raftkv
data=$TESTS_DIR/data/consul

restore() { # NODE FILE
    RAFTKV_ADDR=$(url "$1") "$raftkv" snapshot restore "$2" --yes >/dev/null || fail "restore $2 at node $1"
}

expect_start() { # NODE USER-AGENT FIRST-BYTES
    fetch "$1" /v1/snapshot -f -A "$2" -o "$WORK/download" || fail "no backup at node $1"
    [ "$(gzip -dc "$WORK/download" | head -c ${#3})" = "$3" ] || fail "node $1 sent $2 the wrong format"
}

cluster_new 3
EXTRA[3]="--backup-format raftkv"
EXTRA[1]="--backup-format consul"
cluster_start
head -c 300000 /dev/urandom >"$WORK/value"
put 1 large "@$WORK/value"
put 1 a saved
RAFTKV_ADDR=$(url 1) "$raftkv" snapshot save "$WORK/wrapped" >/dev/null || fail "save at node 1"
RAFTKV_ADDR=$(url 2) "$raftkv" snapshot save "$WORK/plain" >/dev/null || fail "save at node 2"
[ "$(gzip -dc "$WORK/plain" | head -c 4)" = RKSN ] || fail "raftkv got the slower format"
expect_start 2 Go-http-client/1.1 meta.json
expect_start 2 curl/8.0 RKSN
expect_start 2 '' RKSN
expect_start 3 Go-http-client/1.1 RKSN
"$raftkv" snapshot inspect "$WORK/wrapped" | input_has '^keys  *2$' || fail "inspect"

# These are the checks that `consul snapshot save` makes.
mkdir "$WORK/files"
[ "$(tar -xvzf "$WORK/wrapped" -C "$WORK/files" | xargs)" = "meta.json state.bin SHA256SUMS" ] || fail "tar"
env -C "$WORK/files" sha256sum --quiet --strict -c SHA256SUMS || fail "checksums"
[ "$(jq .Size "$WORK/files/meta.json")" = "$(stat -c %s "$WORK/files/state.bin")" ] || fail "Size in meta.json"

put 1 a changed
restore 2 "$WORK/wrapped"
expect_get 3 a saved
put 1 a changed
restore 1 "$WORK/plain"
expect_get 3 a saved

put 1 a changed
head -c -20 "$WORK/wrapped" >"$WORK/truncated"
http PUT "$(url 1)/v1/snapshot" --data-binary "@$WORK/truncated"
expect_status 500
expect_body "cut off"
http PUT "$(url 1)/v1/snapshot" --data-binary "@$data/consul.snap"
expect_status 500
expect_body "raftkv migrate consul"
RAFTKV_ADDR=$(url 1) "$raftkv" snapshot restore "$data/consul.snap" 2>"$WORK/err" && fail "restored Consul's snapshot"
grep -q "raftkv migrate consul" "$WORK/err" || fail "$(cat "$WORK/err")"
expect_get 3 a changed

restore 3 "$data/raftkv.snap"
expect_get 1 greeting hello
