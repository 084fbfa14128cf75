#!/bin/bash
# max-state-size on three nodes: the smallest voter's limit is in force, writes that add data are
# refused, everything else works, and a state above the limit survives a restart.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

ROOT=5ec2e75e-0000-4000-8000-000000000000

# call STATUS METHOD NODE PATH [CURL ARGUMENT...]
call() {
    http "$2" "$(url "$3")/v1/$4" -H "X-Consul-Token: $ROOT" "${@:5}"
    expect_status "$1"
}

# refused NODE PATH [CURL ARGUMENT...]
refused() {
    call 500 PUT "$@"
    expect_body 'the state has reached max-state-size ('
    [ "$(header X-Raftkv-Outcome)" = not-done ] || fail "outcome: $HEADERS"
}

# shellcheck disable=SC2317 # wait_for calls it
limit_is() {
    local i
    for i in "${!PID[@]}"; do
        [ "$(fetch "$i" /v1/status/node -H "X-Consul-Token: $ROOT" |
            jq -r '"\(.max_state_size) \(.max_state_size_member)"')" = "$1" ] || return 1
    done
}

cluster_new 3 --acl on --acl-default-policy allow
EXTRA[3]="--max-state-size 256KiB"
cluster_start
wait_for 10 "every node knows the limit of n3" limit_is "262144 n3"

http PUT "$(url 1)/v1/session/create" -d '{"TTL": "10m", "Checks": []}'
SESSION=$(jq -r .ID <<<"$BODY")
put 1 "lock?acquire=$SESSION" holder
SERVICE='{"Name": "web", "Check": {"TTL": "10m"}}'
http PUT "$(url 1)/v1/agent/service/register" -d "$SERVICE"
head -c 90000 /dev/zero >"$WORK/value"
for n in 1 2 3; do
    put "$n" "big/$n" "@$WORK/value"
done

# An operator can still obtain a token.
http PUT "$(url 1)/v1/acl/bootstrap?insecure-peers" -d "{\"BootstrapSecret\": \"$ROOT\"}"
expect_status 200
call 200 PUT 1 acl/token -d '{"Description": "cleanup"}'

for n in 1 2 3; do
    call 200 GET "$n" kv/lock # so that this node knows the token
    refused "$n" kv/new -d 1
    log_comes_to_say "$n" 'event=state_full'
done
call 200 PUT 1 session/create
call 200 PUT 1 agent/service/register -d '{"Name": "other"}'
call 404 GET 2 kv/new
call 200 PUT 1 agent/service/register -d "$SERVICE"
call 200 PUT 1 'agent/check/warn/service:web?note=a-longer-output'
call 200 PUT 2 "session/renew/$SESSION"
call 200 PUT 2 "kv/lock?release=$SESSION" -d 'released by its holder'
expect_body true
RAFTKV_ADDR=$(url 1) RAFTKV_TOKEN=$ROOT "$RK_BUILD/raftkv" status >"$WORK/status" 2>&1
grep -qE '^state: .* of 256.0 KiB \(10.%\), the max-state-size of n3; writes' "$WORK/status" ||
    fail "raftkv status: $(cat "$WORK/status")"
fetch 1 /metrics >"$WORK/metrics"
grep -qx 'raftkv_state_quota_bytes 262144' "$WORK/metrics" || fail "no metric of the limit"
grep -qxE 'raftkv_state_quota_used_bytes 2[6-9][0-9]{4}' "$WORK/metrics" || fail "no metric of the size"

# The backup of a full cluster can be restored into it.
fetch 1 /v1/snapshot -f -H "X-Consul-Token: $ROOT" -o "$WORK/backup" || fail "no backup"
call 200 PUT 2 snapshot --data-binary "@$WORK/backup"

# A state far above the limit still opens, but its backup does not fit.
nodes_kill 1 2 3
EXTRA[3]="--max-state-size 64KiB"
cluster_start
wait_for 10 "every node knows the new limit" limit_is "65536 n3"
call 200 GET 3 kv/big/1
call 413 PUT 1 snapshot --data-binary "@$WORK/backup"
expect_body 'exceeds max-state-size (64.0 KiB)'

# The limit of a voter that is down holds under another leader, until the voter is removed.
leader_wait
if [ "$LEADER" != 3 ]; then
    call 200 POST 1 'operator/raft/transfer-leader?id=n3'
    wait_for 15 "n3 leads" node_leads 3
fi
node_kill 3
leader_wait
refused "$LEADER" kv/new -d 1
call 200 DELETE "$LEADER" 'kv/big/?recurse' -H 'Idempotency-Key: cleanup'
call 200 PUT "$LEADER" kv/big/1 --data-binary "@$WORK/value"
refused "$LEADER" kv/new -d 1
call 200 DELETE "$LEADER" cluster/members/n3
wait_for 10 "two voters are left" voters_are "$LEADER" 2
call 200 PUT "$LEADER" kv/new -d 1
finish
