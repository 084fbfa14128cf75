#!/bin/bash
# With backup-format = consul, a node wraps its backups in Consul's archive. Every node restores both formats,
# and no node restores a snapshot of Consul itself.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

raftkv=$RK_BUILD/raftkv
data=$TESTS_DIR/data/consul

restore() { # NODE FILE
    RAFTKV_ADDR=$(url "$1") "$raftkv" snapshot restore "$2" >/dev/null || fail "restore $2 at node $1"
}

cluster_new 3
EXTRA[1]="--backup-format consul"
cluster_start
head -c 300000 /dev/urandom >"$WORK/value"
put 1 large "@$WORK/value"
put 1 a saved
RAFTKV_ADDR=$(url 1) "$raftkv" snapshot save "$WORK/wrapped" >/dev/null || fail "save at node 1"
RAFTKV_ADDR=$(url 2) "$raftkv" snapshot save "$WORK/plain" >/dev/null || fail "save at node 2"
[ "$(gzip -dc "$WORK/plain" | head -c 4)" = RKSN ] || fail "the default format has changed"
"$raftkv" snapshot inspect "$WORK/wrapped" | grep -q '^keys  *2$' || fail "inspect"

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
