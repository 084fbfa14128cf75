#!/bin/bash
# A schema of the largest size, prepared queries with tokens, node IDs and the key history work on every member after a
# restore, and after a restart.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

ROOT=5ec2e75e-0000-4000-8000-000000000000
ID=aaaaaaaa-0000-0000-0000-000000000001

send() { # NODE PATH BODY
    as "$ROOT" 200 PUT "$1" "$2" --data-binary "$3"
}

field_is() { # NODE PATH FILTER VALUE
    as "$ROOT" 200 GET "$1" "$2"
    [ "$(jq -r "$3" <<<"$BODY")" = "$4" ]
}

expect_field() {
    field_is "$@" || fail "$2 at node $1: $3 is not $4 in $BODY"
}

query() { # NAME SERVICE
    echo "{\"Name\": \"$1\", \"Token\": \"$ROOT\", \"Service\": {\"Service\": \"$2\"},
        \"Template\": {\"Type\": \"name_prefix_match\", \"RemoveEmptyTags\": true}}"
}

expect_backed_up_state() {
    local i name
    for i in 1 2 3; do
        as "$ROOT" 200 PUT "$i" kv/app/a -d 2
        as "$ROOT" 422 PUT "$i" kv/app/a -d 3
        expect_field "$i" 'kv/mode?history' 'map(.Value | @base64d) | join(" ")' 'b a'
        # The indexes for these lookups are in no snapshot, so loading one must rebuild them.
        expect_field "$i" "catalog/node/$ID" .Node.Node new
        expect_field "$i" catalog/node/NEW .Node.Node new
        expect_field "$i" catalog/service/DB length 1
        for name in fixed any-db; do
            as "" 200 GET "$i" "query/$name/execute"
            [ "$(jq -r '.Nodes[].Node.Node' <<<"$BODY")" = new ] || fail "the query $name returns $BODY"
        done
    done
}

cluster_new 3 --acl on
cluster_start
as "" 200 PUT 1 'acl/bootstrap?insecure-peers' -d "{\"BootstrapSecret\": \"$ROOT\"}"

# A registration with a known ID renames the node, which ends its sessions.
send 1 catalog/register "{\"ID\": \"$ID\", \"Node\": \"old\", \"Address\": \"192.0.2.1\"}"
expect_field 1 catalog/services 'has("consul")' true
send 1 session/create '{"Node": "old", "Checks": []}'
send 2 catalog/register "{\"ID\": \"$ID\", \"Node\": \"new\", \"Address\": \"192.0.2.1\"}"
expect_field 1 catalog/node/old . null
expect_field 1 session/node/old length 0
send 3 catalog/register '{"Node": "new", "SkipNodeUpdate": true, "Service": {"Service": "db"}}'
send 2 catalog/register '{"Node": "probe", "SkipNodeUpdate": true}'
expect_field 1 catalog/node/probe .Node.Node probe
send 3 agent/service/register '{"Name": "shop", "Port": 80, "Connect": {"SidecarService": {}}}'
wait_for 20 "the sidecar without a port to fail" \
    field_is 1 health/checks/shop-sidecar-proxy '.[0] | .Status + ": " + .Output[:23]' 'critical: The sidecar has no port'

as "" 403 POST 1 query -d "$(query denied db)"
as "$ROOT" 200 POST 2 query -d "$(query any- "\${name.suffix}")"
as "$ROOT" 200 POST 3 query -d "$(query fixed db)"
query_id=$(jq -r .ID <<<"$BODY")

jq -jcn '{const: 2, title: ("x" * (768 * 1024 - 22))}' >"$WORK/large"
send 1 schema/app/ "@$WORK/large"
send 1 kv/mode a
send 1 kv/mode b
expect_backed_up_state
fetch 1 /v1/snapshot -f -H "X-Consul-Token: $ROOT" -o "$WORK/backup" || fail "no backup"

send 1 schema/app/ 'const: 3'
send 2 kv/app/a 3
send 3 kv/mode c
send 1 catalog/deregister '{"Node": "new"}'
as "$ROOT" 200 DELETE 1 "query/$query_id"
send 2 snapshot "@$WORK/backup"
expect_backed_up_state
nodes_kill 1 2 3
cluster_start
expect_backed_up_state
finish
