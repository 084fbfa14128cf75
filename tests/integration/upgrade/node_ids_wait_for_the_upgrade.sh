#!/bin/bash
# A new cluster lists its members as soon as a registration succeeds. Catalog writes with node IDs work as before
# while one member is too old for their new commands. After its upgrade, the IDs identify nodes.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

ID=aaaaaaaa-0000-0000-0000-000000000001

# write NODE PATH BODY
write() {
    http PUT "$(url "$1")/v1/$2" -d "$3"
    expect_status 200
}

# field_is PATH FILTER VALUE
field_is() {
    [ "$(curl -s --noproxy '*' "$(url 1)/v1/$1" | jq -r "$2")" = "$3" ]
}

cluster_new 3
EXTRA[3]='--feature-level-max 4'
cluster_start
write 1 catalog/register '{"Node": "old", "Address": "192.0.2.1"}'
field_is catalog/services 'has("consul")' true || fail "the consul service is missing"

for i in 1 2 3; do
    write "$i" catalog/register "{\"ID\": \"$ID\", \"Node\": \"old\", \"Address\": \"192.0.2.1\"}"
    write "$i" catalog/register '{"Node": "old", "SkipNodeUpdate": true, "Service": {"Service": "web"}}'
    write "$i" txn '[{"Node": {"Verb": "set", "Node": {"Node": "other", "Address": "192.0.2.2"}}}]'
    write "$i" catalog/deregister '{"Node": "other"}'
done
write 1 session/create '{"Node": "old", "Checks": []}'

node_stop 3
EXTRA[3]=
node_start 3
cluster_wait
write 3 agent/service/register '{"Name": "shop", "Port": 80, "Connect": {"SidecarService": {}}}'
# Until the members have learned of the upgrade, the rename would add a second node with the ID.
# shellcheck disable=SC2317 # wait_for calls it
level_is_raised() {
    http PUT "$(url 2)/v1/catalog/register" -d '{"Node": "probe", "SkipNodeUpdate": true}'
    field_is catalog/node/probe .Node.Node probe
}
wait_for 20 "SkipNodeUpdate to create a node" level_is_raised
write 2 catalog/register "{\"ID\": \"$ID\", \"Node\": \"new\", \"Address\": \"192.0.2.1\"}"
field_is catalog/node/old . null || fail "the node was not renamed"
field_is session/node/old length 0 || fail "the session outlived its node"
wait_for 20 "the sidecar without a port to fail" \
    field_is health/checks/shop-sidecar-proxy '.[0] | .Status + ": " + .Output[:23]' 'critical: The sidecar has no port'

# The indexes for lookups are in no snapshot, so loading one must rebuild them.
curl -sf --noproxy '*' -o "$WORK/backup" "$(url 1)/v1/snapshot" || fail "no backup"
http PUT "$(url 1)/v1/snapshot" --data-binary "@$WORK/backup"
expect_status 200
field_is "catalog/node/$ID" .Node.Node new || fail "the node ID is lost"
field_is catalog/node/NEW .Node.Node new || fail "the node is not found in upper case"
field_is catalog/service/SHOP length 1 || fail "the service is not found in upper case"
finish
