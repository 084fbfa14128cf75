#!/bin/bash
# A schema that feature level 8 cannot compile or store is rejected until all members support level 9. A schema of the
# largest size then survives a restore and a restart.
# OLD_RAFTKVD may name a real program of feature level 8 for the member that is not upgraded yet.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

# expect_only VALUE: every node accepts this value and rejects another.
expect_only() {
    local i
    for i in 1 2 3; do
        as '' 200 PUT "$i" kv/app/a -d "$1"
        as '' 422 PUT "$i" kv/app/a -d 0
    done
}

# The leader may need a heartbeat to learn the level of a member that has just restarted.
# shellcheck disable=SC2317 # wait_for calls it
large_schema_is_set() {
    http PUT "$(url 1)/v1/schema/app/" --data-binary "@$WORK/large"
    [ "$STATUS" = 200 ]
}

cluster_new 3
EXTRA[3]='--feature-level-max 8'
node_start 1
node_start 2
RAFTKVD=${OLD_RAFTKVD:-$RAFTKVD} node_start 3
cluster_wait
jq -jcn '{const: 2, title: ("x" * (768 * 1024 - 22))}' >"$WORK/large"
as '' 200 PUT 1 schema/app/ -d 'const: 1'
for schema in 'prefixItems: [{}]' "@$WORK/large"; do
    as '' 500 PUT 1 schema/app/ --data-binary "$schema"
    [[ $BODY == *'is too old'* ]] || fail "the schema was rejected with: $BODY"
done
expect_only 1

node_stop 3
EXTRA=()
node_start 3
cluster_wait
wait_for 20 "feature level 9" large_schema_is_set
expect_only 2
fetch 1 /v1/snapshot -f -o "$WORK/backup" || fail "no backup"
as '' 200 PUT 1 schema/app/ -d 'const: 3'
expect_only 3
as '' 200 PUT 2 snapshot --data-binary "@$WORK/backup"
expect_only 2
nodes_kill 1 2 3
cluster_start
expect_only 2
finish
