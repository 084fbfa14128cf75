#!/bin/bash
# /v1/status/clients names the clients that cause the load, by address and token, also without a quorum.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

ID=5ec2e75e-0000-4000-8000-00000000000
NAME='"report \"job\" <b>\u001b[2J"' # as JSON

# load ADDRESS TOKEN COUNT PATH [CURL ARGUMENT...]
load() {
    fetch 1 "/v1/$4#[1-$3]" --interface "$1" -H "X-Consul-Token: $2" "${@:5}" >/dev/null
}

# client_has ADDRESS CONDITION: some entry of that address meets the jq CONDITION.
# shellcheck disable=SC2317 # wait_for calls it
client_has() {
    as "${ID}0" 200 GET 1 status/clients
    jq -e "any(.clients[]; .address == \"$1\" and $2)" <<<"$BODY" >/dev/null
}

# A report covers at least 10 s. The load is repeated in case a busy machine has let it expire.
# shellcheck disable=SC2317 # wait_for calls it
is_counted() {
    local i
    load "${@:2}"
    for ((i = 0; i < 30; i++)); do
        ! client_has "$2" "$1" || return 0
        pause 0.1
    done
    return 1
}

expect_counted() {
    wait_for 20 "a client with $1" is_counted "$@"
}

cluster_new 2 --acl on --trusted-proxies 127.0.0.9
cluster_start
as "" 200 PUT 1 'acl/bootstrap?insecure-peers' -d "{\"BootstrapSecret\": \"${ID}0\"}"
as "${ID}0" 200 PUT 1 acl/policy -d '{"Name": "keys", "Rules": "key_prefix \"\" {policy=write}"}'
as "${ID}0" 200 PUT 1 acl/token -d "{\"SecretID\": \"${ID}1\", \"Description\": $NAME, \"Policies\": [{\"Name\": \"keys\"}]}"
accessor=$(jq -r .AccessorID <<<"$BODY")
head -c 100000 /dev/zero >"$WORK/value"
as "${ID}1" 403 GET 1 status/clients
as "" 403 GET 1 status/clients

expect_counted '.method == "PUT" and .requests >= 3 and .received_bytes >= 300000 and .sent_bytes < 1000' \
    127.0.0.66 "${ID}1" 3 'kv/private-name?flags=0' -X PUT --data-binary "@$WORK/value"
expect_counted '.token == "invalid" and .accessor_id == "" and .requests >= 5' 127.0.0.67 "${ID}9" 5 'kv/a?stale'
expect_counted '.token == "anonymous" and .route == "/v1/status/leader"' 127.0.0.68 "" 2 'status/leader?stale'
expect_counted '.route == "/v1/snapshot" and .sent_bytes > 200' 127.0.0.69 "${ID}0" 1 'snapshot?stale'
load 127.0.0.9 "${ID}1" 1 'kv/a?stale' -H 'X-Forwarded-For: 2001:db8::7'
wait_for 20 "the client behind the proxy" client_has 2001:db8::7 '.requests == 1'

node_kill 2
expect_counted ".token == \"valid\" and .accessor_id == \"$accessor\" and .token_name == $NAME" \
    127.0.0.77 "${ID}1" 1 'kv/?recurse&stale'
expect_counted '.route == "/v1/kv/" and .sent_bytes > 200 * 133333 and .share_per_mille > 500' \
    127.0.0.77 "${ID}1" 200 'kv/?recurse&stale'
[ "$(jq -r '.clients[0].address' <<<"$BODY")" = 127.0.0.77 ] || fail "the heaviest client is not the first: $BODY"
[[ $BODY != *$ID* && $BODY != *private-name* ]] || fail "a secret or a key is shown: $BODY"
node_stop 1
finish
