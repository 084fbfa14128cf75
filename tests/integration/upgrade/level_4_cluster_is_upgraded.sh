#!/bin/bash
# A cluster with services, ACL tokens and a held lock is upgraded one member at a time under load, and keeps them all.
# Key history stays disabled until the operator enables it.
#
# REAL_RELEASES=1 builds commit cffbc20, or OLD_RAFTKVD names its raftkvd. Otherwise this version runs at level 4.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

OLD_VERSION=0.1.0-level-4
# shellcheck source-path=SCRIPTDIR source=release.sh
[ -z "${REAL_RELEASES:-}" ] || . "$HERE/release.sh"

ROOT=5ec2e75e-0000-4000-8000-000000000000

cluster_new 3 --acl on
for i in 1 2 3; do
    [ -n "${OLD_RAFTKVD:-}" ] || EXTRA[$i]='--feature-level-max 4'
    RAFTKVD=${OLD_RAFTKVD:-$RAFTKVD} node_start "$i"
done
cluster_wait

as '' 200 PUT 1 'acl/bootstrap?insecure-peers' -d "{\"BootstrapSecret\": \"$ROOT\"}"
# The load generator sends no token.
as "$ROOT" 200 PUT 1 acl/policy -d '{"Name": "load", "Rules": "key_prefix \"load\" { policy = \"write\" }"}'
as "$ROOT" 200 PUT 1 acl/token/00000000-0000-0000-0000-000000000002 -d '{"Policies": [{"Name": "load"}]}'
as "$ROOT" 200 PUT 1 acl/policy -d '{"Name": "app", "Rules": "key_prefix \"app/\" { policy = \"write\" }"}'
as "$ROOT" 200 PUT 1 acl/token -d '{"Policies": [{"Name": "app"}]}'
APP=$(jq -r .SecretID <<<"$BODY")
as "$ROOT" 200 PUT 1 agent/service/register -d '{"Name": "web", "Port": 80, "Check": {"TTL": "1h", "Status": "passing"}}'
as "$ROOT" 200 PUT 1 session/create -d '{"TTL": "1h", "Checks": []}'
SESSION=$(jq -r .ID <<<"$BODY")
as "$APP" 200 PUT 1 "kv/app/lock?acquire=$SESSION"
FENCE=$(header X-Raftkv-Fence)
as "$APP" 200 PUT 1 kv/app/setting -d old

everything_is_intact() {
    local i
    for i in 1 2 3; do
        as "$ROOT" 200 GET "$i" 'health/service/web?passing'
        expect_body '"Port":80'
        as "$APP" 200 GET "$i" kv/app/lock
        expect_body "\"Session\":\"$SESSION\""
        as "$APP" 403 GET "$i" kv/other
    done
}

writers_start load 4 5
leader_wait
for i in $((LEADER % 3 + 1)) $(((LEADER + 1) % 3 + 1)) "$LEADER"; do
    everything_is_intact
    node_stop "$i"
    EXTRA[$i]=
    node_start "$i"
    cluster_wait
    writers_advance load 200
done
writers_stop load
everything_is_intact
as "$APP" 200 PUT 2 "kv/app/lock?acquire=$SESSION"
[[ -n $FENCE && $(header X-Raftkv-Fence) = "$FENCE" ]] || fail "the fencing token is no longer $FENCE"
load_verify_all load
note "upgraded from ${OLD_RAFTKVD:-feature level 4}: $LOAD"

[ "$(node_field 1 .feature_level)" -le 5 ] || fail "the upgrade alone raised the feature level above 5"
as "$APP" 409 GET 1 'kv/app/setting?history'
"$RK_BUILD/raftkv" --addr "$(url 1)" --token "$ROOT" history enable >/dev/null || fail "cannot enable history"
as "$APP" 200 PUT 2 kv/app/setting -d new
as "$APP" 200 GET 3 'kv/app/setting?history'
[ "$(jq -c 'map(.Value | @base64d)' <<<"$BODY")" = '["new","old"]' ] || fail "history: $BODY"
finish
