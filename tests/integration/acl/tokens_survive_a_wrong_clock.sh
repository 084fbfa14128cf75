#!/bin/bash
# A leader whose clock is ahead of the majority's removes no token. A sole voter needs no confirmation of its clock.
# A member with a wrong clock issues no token that expires.
# shellcheck disable=SC2317 # wait_for calls the conditions
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

ROOT=5ec2e75e-0000-4000-8000-000000000000
DAY_S=86400

# as_root METHOD PATH [BODY]
as_root() {
    http "$1" "$(url "$LEADER")/v1/$2" -H "X-Consul-Token: $ROOT" -d "${3:-}"
    expect_status 200
}

# expect_token STATUS
expect_token() {
    http GET "$(url "$LEADER")/v1/acl/token/self" -H "X-Consul-Token: $secret"
    expect_status "$1"
}

tokens_changed() {
    as_root GET acl/tokens
    [ "$(header X-Consul-Index)" -gt "$index" ]
}

# issuing_gives NODE STATUS
issuing_gives() {
    http PUT "$(url "$1")/v1/acl/token" -H "X-Consul-Token: $ROOT" -d '{"ExpirationTTL": "1h"}'
    [ "$STATUS" = "$2" ]
}

is_alone() {
    as_root GET status/peers
    [ "$(jq length <<<"$BODY")" = 1 ]
}

is_removed() {
    http DELETE "$(url "$LEADER")/v1/cluster/members/n$1" -H "X-Consul-Token: $ROOT"
    [ "$STATUS" = 200 ]
}

cluster_new 3 --acl on
shims_use 1 2 3
cluster_start
leader_wait
http PUT "$(url "$LEADER")/v1/acl/bootstrap?insecure-peers" -d "{\"BootstrapSecret\": \"$ROOT\"}"
expect_status 200

follower=$((LEADER % 3 + 1))
shim_set "$follower" "-$DAY_S" 0 0
log_comes_to_say "$LEADER" event=clock_differs
issuing_gives "$follower" 500 || fail "a wrong clock is accepted: $BODY"
[[ $BODY = *"the clock of this node is wrong"* ]] || fail "the reason is $BODY"
shim_set "$follower" 0 0 0

as_root PUT acl/token '{"ExpirationTTL": "1h"}'
secret=$(jq -r .SecretID <<<"$BODY")

shim_set "$LEADER" "$DAY_S" 0 0
wait_for 10 "the leader's token is rejected" issuing_gives "$LEADER" 500
issuing_gives "$follower" 200 || fail "a right clock is rejected: $BODY"
pause 2 # the leader looks for expired tokens once a second
shim_set "$LEADER" 0 0 0
expect_token 200

for node in 1 2 3; do
    [ $node = "$LEADER" ] || wait_for 15 "node $node is removed" is_removed $node
done
wait_for 10 "the leader is the sole voter" is_alone
as_root GET acl/tokens
index=$(header X-Consul-Index)
shim_set "$LEADER" "$DAY_S" 0 0
wait_for 10 "the token is removed" tokens_changed
shim_set "$LEADER" 0 0 0
expect_token 403
finish
