#!/bin/bash
# acl-initial-token-file bootstraps a new cluster, and the token stays deleted after a restart. Also covers the
# commands for roles, identities and cloning.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

RAFTKV=$RK_BUILD/raftkv
SECRET='not-a-UUID/+='
echo "$SECRET" >"$WORK/initial"

# refuses MESSAGE FLAG...
refuses() {
    ! "$RAFTKVD" --data-dir "$WORK/unused" --check-config "${@:2}" >"$WORK/said" 2>&1 || fail "accepted: $*"
    grep -q "$1" "$WORK/said" || fail "expected '$1': $(cat "$WORK/said")"
}
refuses 'needs acl = on' --acl-initial-token-file "$WORK/initial"
refuses 'peer-tls = require' --acl on --acl-initial-token-file "$WORK/initial"
refuses 'acl-initial-token-file: No such file' --acl on --acl-insecure-peers yes --acl-initial-token-file "$WORK/none"

cluster_new 1 --acl on --acl-insecure-peers yes --acl-initial-token-file "$WORK/initial"
cluster_start
RAFTKV_ADDR=$(url 1)
export RAFTKV_ADDR RAFTKV_TOKEN=$SECRET
"$RAFTKV" acl token read | input_has 'global-management.*Initial Management Token' || fail "no initial token"
http PUT "$(url 1)/v1/acl/bootstrap?insecure-peers"
expect_status 403

# shows TEXT COMMAND...
shows() {
    "$RAFTKV" acl "${@:2}" >"$WORK/said" || fail "acl ${*:2}"
    grep -q "$1" "$WORK/said" || fail "acl ${*:2}: expected '$1': $(cat "$WORK/said")"
}
"$RAFTKV" acl role create admin --service-identity web:dc1,dc2 --node-identity box:dc1 || fail "role create"
shows '"Datacenters":\["dc1","dc2"\]' role read admin --json
"$RAFTKV" acl role update admin --policy global-management || fail "role update"
shows '[[:space:]]global-management,service:web,node:box[[:space:]]' role list
"$RAFTKV" acl role update admin --no-identities || fail "role update"
shows '[[:space:]]global-management[[:space:]]' role read admin
first=$("$RAFTKV" acl token create --role admin --service-identity api --json | jq -r .AccessorID)
clone=$("$RAFTKV" acl token clone "$first" --description copy)
shows 'role:admin,service:api.*copy' token read --token "$clone"
"$RAFTKV" acl token update "$first" --no-roles || fail "token update"
shows '[[:space:]]service:api[[:space:]]' token read "$first"

"$RAFTKV" acl token delete "$("$RAFTKV" acl token read --json | jq -r .AccessorID)" || fail "token delete"
node_stop 1
cluster_start
http GET "$(url 1)/v1/acl/token/self" -H "X-Consul-Token: $SECRET"
expect_status 403
"$RAFTKV" acl role delete admin --token "$clone" || fail "role delete"
http GET "$(url 1)/v1/acl/roles" -H "X-Consul-Token: $clone"
expect_status 403
node_stop 1
finish
