#!/bin/bash
# Cloned tokens and roles take effect on every member, a restore either keeps or replaces them, and the leader removes
# expired tokens.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

ROOT=5ec2e75e-0000-4000-8000-000000000000

token_create() { # NODE JSON, which sets SECRET and ACCESSOR
    as "$ROOT" 200 PUT "$1" acl/token -d "$2"
    SECRET=$(jq -r .SecretID <<<"$BODY")
    ACCESSOR=$(jq -r .AccessorID <<<"$BODY")
}

writes_give() { # STATUS SECRET
    local i
    for i in 1 2 3; do
        as "$2" "$1" PUT "$i" kv/app/a -d 1
    done
}

backup_save() { # NAME
    fetch 1 /v1/snapshot -f -H "X-Consul-Token: $ROOT" -o "$WORK/$1" || fail "no backup"
}

# The accessor stays in use until the leader has removed the expired token.
# shellcheck disable=SC2317 # wait_for calls it
accessor_is_free() {
    http PUT "$(url 2)/v1/acl/token" -H "X-Consul-Token: $ROOT" -d "{\"AccessorID\": \"$ACCESSOR\"}"
    [ "$STATUS" = 200 ]
}

cluster_new 3 --acl on
cluster_start
as "" 200 PUT 1 'acl/bootstrap?insecure-peers' -d "{\"BootstrapSecret\": \"$ROOT\"}"
as "$ROOT" 200 PUT 1 acl/policy -d '{"Name": "app", "Rules": "key_prefix \"app/\" { policy = \"write\" }"}'
token_create 1 '{"Policies": [{"Name": "app"}]}'
! accessor_is_free || fail "two tokens have the same accessor"

as "$ROOT" 200 PUT 2 "acl/token/$ACCESSOR/clone" -d '{}'
clone=$BODY
writes_give 200 "$(jq -r .SecretID <<<"$clone")"
as "$ROOT" 200 DELETE 3 "acl/token/$(jq -r .AccessorID <<<"$clone")"
writes_give 403 "$(jq -r .SecretID <<<"$clone")"
writes_give 200 "$SECRET"
backup_save without-role

as "$ROOT" 200 PUT 2 acl/role -d '{"Name": "r", "Policies": [{"Name": "app"}]}'
role=$(jq -r .ID <<<"$BODY")
token_create 3 '{"Roles": [{"Name": "r"}]}'
writes_give 200 "$SECRET"
backup_save with-role

as "$ROOT" 200 PUT 2 'snapshot?keep-tokens' --data-binary "@$WORK/without-role"
writes_give 200 "$SECRET"
as "$ROOT" 200 DELETE 1 "acl/role/$role"
writes_give 403 "$SECRET"
as "$ROOT" 200 PUT 2 snapshot --data-binary "@$WORK/with-role"
writes_give 403 "$SECRET"
as "$ROOT" 200 PUT 2 'snapshot?keep-tokens=false' --data-binary "@$WORK/with-role"
nodes_kill 1 2 3
cluster_start
writes_give 200 "$SECRET"

token_create 1 '{"ExpirationTTL": "1s"}'
wait_for 20 "the expired token to be removed" accessor_is_free
finish
