#!/bin/bash
# The leader's disk becomes nearly full. Another member takes over, and writes, session renewals and expiry continue.
# Needs root.
# shellcheck disable=SC2317 # wait_for calls the conditions
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

third_leads() {
    node_leads 3 && return 0
    RAFTKV_ADDR=$(url 1) "$RK_BUILD/raftkv" leader transfer n3 >/dev/null 2>&1
    return 1
}

another_leads() {
    node_leads 1 || node_leads 2
}

has_expired() {
    http GET "$(url 3)/v1/kv/brief"
    [ "$STATUS" = 404 ]
}

small_disk_mount 64m
cluster_new 3
EXTRA[3]="--data-dir $WORK/disk/data"
cluster_start
wait_for 15 "node 3 leads" third_leads
http PUT "$(url 3)/v1/session/create" -d '{"TTL": "600s"}'
expect_status 200
session=$(jq -r .ID <<<"$BODY")
put 3 'brief?ttl=2s' value

fallocate -l $(($(df --output=avail -B1 "$WORK/disk" | tail -n 1) - 3000000)) "$WORK/disk/filler"
wait_for 5 "another member leads" another_leads
log_comes_to_say 3 event=leader_hands_over
for node in 1 2 3; do
    put $node "after$node" value
    http PUT "$(url $node)/v1/session/renew/$session"
    expect_status 200
done
wait_for 10 "the key expires" has_expired
another_leads || fail "the member with the full disk leads again"
finish
