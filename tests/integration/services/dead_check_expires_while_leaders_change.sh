#!/bin/bash
# A check without TTL updates expires although no leader lasts for its TTL, and one with updates does not.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

registers() { # ID TTL
    http PUT "$(url 1)/v1/agent/service/register" \
        -d "{\"Name\": \"web\", \"ID\": \"$1\", \"Check\": {\"TTL\": \"$2\", \"Status\": \"passing\"}}"
    expect_status 200
}

# shellcheck disable=SC2317 # called through wait_for
expired_after_a_transfer() {
    http POST "$(url 1)/v1/operator/raft/transfer-leader"
    http PUT "$(url 2)/v1/agent/check/pass/service:alive"
    http GET "$(url 3)/v1/health/service/web?passing"
    [ "$STATUS" = 200 ] && [ "$(jq -c '[.[].Service.ID]' <<<"$BODY")" = '["alive"]' ]
}

cluster_new 3
cluster_start
catalog_wait
registers alive 1m
registers dead 2s
wait_for 60 "the dead instance to expire" expired_after_a_transfer
finish
