#!/bin/bash
# Roles, and backups that may contain them, wait for feature level 6. From then on the leader removes expired tokens.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

ROOT=5ec2e75e-0000-4000-8000-000000000000
EXPIRING=11111111-1111-4111-8111-111111111111

# as_root METHOD PATH [BODY]
as_root() { http "$1" "$(url 1)/v1/$2" -H "X-Consul-Token: $ROOT" --data-binary "${3:-}"; }

start() {
    cluster_new 1 --acl on "$@"
    cluster_start
    as_root PUT 'acl/bootstrap?insecure-peers' "{\"BootstrapSecret\": \"$ROOT\"}"
    expect_status 200
}

# shellcheck disable=SC2317 # wait_for calls it
level_is_6() { [ "$(node_field 1 .feature_level)" = 6 ]; }

# shellcheck disable=SC2317 # wait_for calls it
token_has_expired() {
    as_root GET "acl/token/$EXPIRING"
    [ "$STATUS" = 404 ]
}

# The accessor is in use until the expired token has been removed.
accessor_is_free() {
    as_root PUT acl/token "{\"AccessorID\": \"$EXPIRING\", \"ExpirationTTL\": \"1s\"}"
    [ "$STATUS" = 200 ]
}

start --feature-level-max 6
accessor_is_free || fail "cannot create a token"
wait_for 20 "the token to expire" token_has_expired
! accessor_is_free || fail "a token was removed below level 6"
[ "$(node_field 1 .feature_level)" -lt 6 ] || fail "basic tokens raised the level to 6"
as_root PUT acl/role '{"Name": "kept"}'
expect_status 200
wait_for 20 "the token that had expired to be removed" accessor_is_free
wait_for 20 "the token that expired later to be removed" accessor_is_free
curl -sf --noproxy '*' -H "X-Consul-Token: $ROOT" "$(url 1)/v1/snapshot" >"$WORK/backup" || fail "no backup"
node_stop 1

rm -r "$WORK/d1"
start --feature-level-max 5
for request in 'acl/role {"Name":"r"}' "snapshot @$WORK/backup" "snapshot?keep-tokens @$WORK/backup"; do
    as_root PUT "${request%% *}" "${request#* }"
    [[ $STATUS != 200 && $BODY = *'too old'* ]] || fail "$request at level 5: $STATUS $BODY"
done
node_stop 1

rm -r "$WORK/d1"
start --feature-level-max 6
as_root PUT snapshot "@$WORK/backup"
expect_status 200
as_root GET acl/role/name/kept
expect_status 200
wait_for 20 "the restore to raise the level" level_is_6
node_stop 1
finish
