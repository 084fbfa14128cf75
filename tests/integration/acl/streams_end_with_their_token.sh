#!/bin/bash
# An idle stream is woken and ended when its token expires or is deleted, or when its policy is changed or
# deleted. tests/unit/api/acl/test_acl_model.c covers what streams deliver.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

ROOT=5ec2e75e-0000-4000-8000-000000000000

# as_root METHOD PATH [BODY]
as_root() {
    http "$1" "$(url 1)/v1/$2" -H "X-Consul-Token: $ROOT" -d "${3:-}"
    expect_status 200
}

# open_streams [JSON MEMBERS]: one stream of each kind, with a new token and a new policy.
open_streams() {
    local secret kind
    as_root PUT acl/policy "{\"Name\": \"p$((++policies))\", \"Rules\": \"key a {policy=read} service a {policy=read} node a {policy=read}\"}"
    policy=$(jq -r .ID <<<"$BODY")
    as_root PUT acl/token "{\"Policies\": [{\"ID\": \"$policy\"}] ${1:-}}"
    read -r accessor secret < <(jq -r '.AccessorID + " " + .SecretID' <<<"$BODY")
    readers=()
    for kind in watch watch-service; do
        : >"$WORK/$kind"
        curl -sN --noproxy '*' -m 60 -H "X-Consul-Token: $secret" "$(url 1)/v1/$kind/a?since=0" >>"$WORK/$kind" &
        readers+=($!)
    done
    for kind in watch watch-service; do
        # On a very slow machine a token can expire before its stream opens.
        wait_for 20 "the $kind stream to open" grep -q 'event: listed\|ACL not found' "$WORK/$kind"
    done
}

streams_end_with() {
    local kind
    wait "${readers[@]}"
    for kind in watch watch-service; do
        grep -q "$1" "$WORK/$kind" || fail "$kind does not end with '$1': $(cat "$WORK/$kind")"
    done
}

policies=0
cluster_new 1 --acl on
cluster_start
as_root PUT 'acl/bootstrap?insecure-peers' "{\"BootstrapSecret\": \"$ROOT\"}"

open_streams
as_root DELETE "acl/token/$accessor"
streams_end_with 'ACL not found'

open_streams
as_root PUT "acl/policy/$policy" '{"Name": "changed", "Rules": "key b {policy=read}"}'
streams_end_with 'permissions have changed'

open_streams
as_root DELETE "acl/policy/$policy"
streams_end_with 'permissions have changed'

open_streams ', "ExpirationTTL": "2s"'
streams_end_with 'ACL not found'
finish
