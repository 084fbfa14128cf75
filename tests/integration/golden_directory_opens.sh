#!/bin/bash
# A data directory whose log has every command of feature level 5 still opens, and replays to the same state.
# shellcheck source-path=SCRIPTDIR source=lib.sh
. "$(dirname "$0")/lib.sh"

# The management token that was bootstrapped in that directory.
TOKEN=11ba8095-5c03-5bf5-b00a-d0512eeaaeb7

# expect_field PATH FILTER VALUE
expect_field() {
    http GET "$(url 1)/v1/$1" -H "X-Consul-Token: $TOKEN"
    expect_status 200
    [ "$(jq -c "$2" <<<"$BODY")" = "$3" ] || fail "$1: $2 is not $3 in $BODY"
}

cluster_new 1
mkdir -m 700 "$WORK/d1"
tar -xzf "$(dirname "$0")/../data/directories/level-5.tar.gz" --no-same-owner -C "$WORK/d1" || fail "cannot unpack"
node_start 1
wait_for 20 "the node to be ready" node_is_ready 1

# A restore with --keep-tokens dropped the key "lost" and kept the later policy.
expect_field 'kv/?keys' . '["lock","restored"]'
expect_field acl/policy/name/kept .Name '"kept"'
# "billing" displaced "orders". A conditional deregistration removed "mine" and left "theirs".
expect_field catalog/node/192.0.2.1 '.Services | keys' '["billing","theirs"]'
expect_field session/list 'map([.Name, .NodeChecks, .ServiceChecks[0].ID])' '[["remote",[],"service:billing"]]'
expect_field kv/lock '.[0].Session' '"8234a4a7-c57a-ebad-97c8-b6d9ac8cd4c6"'
finish
