#!/bin/bash
# Registrations and sessions of remote callers work at every member. A run of `service run` hands its instance to its
# replacement without a gap, and a new instance displaces a failed one within the caller's rights.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

# put_as TOKEN NODE PATH [BODY]: from a host behind a proxy.
put_as() {
    http PUT "$(url "$2")/v1/$3" -H "X-Consul-Token: $1" -H 'X-Forwarded-For: 192.0.2.1' -d "${4:-}"
    expect_status 200
}

# field PATH FILTER
field() {
    curl -s --noproxy '*' -H "X-Consul-Token: $ROOT" "$(url 1)/v1/$1" | jq -r "$2"
}

field_is() {
    [ "$(field "$1" "$2")" = "$3" ]
}

# token_for RULES: sets TOKEN.
token_for() {
    local name=p$((++POLICIES))
    put_as "$ROOT" 1 acl/policy "$(jq -n --arg n "$name" --arg r "$1" '{Name: $n, Rules: $r}')"
    put_as "$ROOT" 1 acl/token "{\"Policies\": [{\"Name\": \"$name\"}]}"
    TOKEN=$(jq -r .SecretID <<<"$BODY")
}

# run_start TAG: sets RUN. The command creates a file once it runs.
run_start() {
    rm -f "$WORK/up"
    RAFTKV_TOKEN=$WEB "$RK_BUILD/raftkv" service run web --port 80 --tag "$1" --node h --addr "$(url 2)" \
        -- sh -c "touch '$WORK/up'; exec tail -f /dev/null" 2>>"$WORK/run.log" &
    RUN=$!
    CHILDREN+=("$RUN")
    wait_for 20 "the command to start" test -e "$WORK/up"
}

run_stop() {
    kill "$1"
    wait "$1" || true
}

handover_check() {
    local old created
    run_start old
    old=$RUN
    wait_for 20 "the old run to pass" field_is 'health/service/web?passing' length 1
    created=$(field catalog/service/web '.[0].CreateIndex')
    RAFTKV_PORT_WAIT=3600 run_start new # the takeover does not wait for the port
    run_stop "$old"
    wait_for 20 "the new run to take over" field_is catalog/service/web '.[0].ServiceTags[0]' new
    field_is catalog/service/web '.[0].CreateIndex' "$created" || fail "the instance vanished in between"
    run_stop "$RUN"
    field_is catalog/service/web length 0 || fail "the instance is still there: $(cat "$WORK/run.log")"
}

POLICIES=0
cluster_new 3 --acl on --trusted-proxies 127.0.0.0/8
cluster_start
http PUT "$(url 1)/v1/acl/bootstrap?insecure-peers"
expect_status 200
ROOT=$(jq -r .SecretID <<<"$BODY")
token_for 'service "web" { policy = "write" }'
WEB=$TOKEN

for i in 1 2 3; do
    put_as "$ROOT" "$i" agent/service/register \
        '{"Name": "orders", "Port": 80, "Check": {"TTL": "1h", "Status": "passing"}}'
    token_for "session \"n$i\" { policy = \"write\" }"
    put_as "$TOKEN" "$i" session/create '{"ServiceChecks": [{"ID": "service:orders"}]}'
    put_as "$TOKEN" "$((i % 3 + 1))" "session/renew/$(jq -r .ID <<<"$BODY")"
done
field_is session/list '[.[].NodeChecks[]] | length' 0 || fail "a session depends on a member"
handover_check

put_as "$ROOT" 1 agent/check/fail/service:orders
put_as "$ROOT" 2 agent/service/register '{"Name": "sibling", "Port": 80}'
field_is catalog/service/orders length 1 || fail "displaced before its TTL expired"
put_as "$ROOT" 1 agent/service/register '{"Name": "orders", "Port": 80, "Check": {"TTL": "100ms"}}'
put_as "$ROOT" 1 agent/check/pass/service:orders
wait_for 20 "the expiry of the TTL" field_is health/checks/orders '.[0].Output[:11]' 'TTL expired'
token_for 'service "billing" { policy = "write" }'
put_as "$TOKEN" 2 agent/service/register '{"Name": "billing", "Port": 80}'
field_is catalog/service/orders length 1 || fail "displaced without the right to deregister it"
token_for 'service "billing" { policy = "write" } service "orders" { policy = "write" }'
put_as "$TOKEN" 2 agent/service/register '{"Name": "billing", "ID": "second", "Port": 80}'
[ "$(header X-Raftkv-Warning)" = 'displaced the failed instance "orders"' ] || fail "$(header X-Raftkv-Warning)"
field_is catalog/service/orders length 0 || fail "the failed instance was not displaced"
log_comes_to_say 2 'event=instance_displaced node=192.0.2.1 service=orders'
finish
