#!/bin/bash
# Tokens and policies work throughout a rolling upgrade, and only the first role raises the feature level. Roles then
# work on every member, expired tokens are removed, and a restore can keep the tokens.
# OLD_RAFTKVD may name a real program of feature level 5 for the members that are not upgraded yet.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

ROOT=5ec2e75e-0000-4000-8000-000000000000

# token_create NODE JSON: sets SECRET and ACCESSOR.
token_create() {
    as "$ROOT" 200 PUT "$1" acl/token -d "$2"
    SECRET=$(jq -r .SecretID <<<"$BODY")
    ACCESSOR=$(jq -r .AccessorID <<<"$BODY")
}

# writes_give STATUS SECRET
writes_give() {
    local i
    for i in 1 2 3; do
        as "$2" "$1" PUT "$i" kv/app/a -d 1
    done
}

upgrade() {
    node_stop "$1"
    EXTRA[$1]=
    node_start "$1"
    cluster_wait
}

# shellcheck disable=SC2317 # wait_for calls it
succeeds() {
    http PUT "$(url 2)/v1/$1" -H "X-Consul-Token: $ROOT" -d "$2"
    [ "$STATUS" = 200 ]
}

cluster_new 3 --acl on
for i in 1 2 3; do
    EXTRA[$i]='--feature-level-max 5'
done
RAFTKVD=${OLD_RAFTKVD:-$RAFTKVD} cluster_start
as "" 200 PUT 1 'acl/bootstrap?insecure-peers' -d "{\"BootstrapSecret\": \"$ROOT\"}"
as "$ROOT" 200 PUT 1 acl/policy -d '{"Name": "app", "Rules": "key_prefix \"app/\" { policy = \"write\" }"}'
token_create 1 '{"Policies": [{"Name": "app"}]}'
OLDEST=$SECRET

for i in 1 2 3; do
    upgrade "$i"
    writes_give 200 "$OLDEST"
    as "$ROOT" 200 PUT "$i" "acl/token/$ACCESSOR/clone" -d '{}'
    clone=$BODY
    writes_give 200 "$(jq -r .SecretID <<<"$clone")"
    as "$ROOT" 200 DELETE "$i" "acl/token/$(jq -r .AccessorID <<<"$clone")"
    writes_give 403 "$(jq -r .SecretID <<<"$clone")"
    if [ "$i" -lt 3 ]; then
        as "$ROOT" 500 PUT "$i" acl/role -d '{"Name": "r"}'
        expect_body 'too old'
        as "$ROOT" 500 PUT "$i" acl/token -d '{"ServiceIdentities": [{"ServiceName": "web"}]}'
        expect_body 'too old'
    fi
done

# The level has not risen, so a member can still be downgraded.
node_stop 3
EXTRA[3]='--feature-level-max 5'
RAFTKVD=${OLD_RAFTKVD:-$RAFTKVD} node_start 3
cluster_wait
writes_give 200 "$OLDEST"
upgrade 3
fetch 1 /v1/snapshot -f -H "X-Consul-Token: $ROOT" -o "$WORK/backup5" || fail "no backup"

wait_for 20 "the feature level to rise" succeeds acl/role '{"Name": "r", "Policies": [{"Name": "app"}]}'
role=$(jq -r .ID <<<"$BODY")
token_create 3 '{"Roles": [{"Name": "r"}]}'
writes_give 200 "$SECRET"
fetch 1 /v1/snapshot -f -H "X-Consul-Token: $ROOT" -o "$WORK/backup6" || fail "no backup"

as "$ROOT" 200 PUT 2 'snapshot?keep-tokens' --data-binary "@$WORK/backup5"
writes_give 200 "$SECRET"
as "$ROOT" 200 DELETE 1 "acl/role/$role"
writes_give 403 "$SECRET"
as "$ROOT" 200 PUT 2 'snapshot?keep-tokens' --data-binary "@$WORK/backup6"
writes_give 403 "$SECRET"
as "$ROOT" 200 PUT 2 snapshot --data-binary "@$WORK/backup6"
nodes_kill 1 2 3
cluster_start
writes_give 200 "$SECRET"

# The accessor stays in use until the leader has removed the expired token.
token_create 1 '{"ExpirationTTL": "1s"}'
wait_for 20 "the expired token to be removed" succeeds acl/token "{\"AccessorID\": \"$ACCESSOR\"}"
finish
