#!/bin/bash
# RK_BUILD=DIR record-level-12.sh -- records level-12.tar.gz with the programs in DIR.
# Do not replace that file once a release has feature level 12.
# shellcheck source-path=SCRIPTDIR source=recording.sh
. "$(dirname "$0")/recording.sh"

cluster_new 1 --feature-level-max 12 --acl on --acl-default-policy allow --idempotency-window 24h
cluster_start
send 'acl/bootstrap?insecure-peers' "{\"BootstrapSecret\": \"$TOKEN\"}"

# shellcheck disable=SC2317 # wait_for calls it
is_inconclusive() { # APP
    beat "$1" a passing "\"Traffic\": {\"Requests\": ${SEQUENCE[$1-a]}00, \"Errors\": 0, \"Seconds\": 0}"
    beat "$1" b passing '"Traffic": {"Requests": 0, "Errors": 0, "Seconds": 0}'
    status_has "$1" '.Rollout | .Reason == "inconclusive" and .Chosen == 0'
}

# Instance a was unwell, so b becomes the canary. It gets no requests, and the rollout steps back.
inconclusive_record() { # APP
    send "kv/$1.json" '{"pool": 1}'
    send "apps/definition/$1" '{"Layers": [{"Name": "'"$1"'.json"}], "Policy": {"Steps": ["1", "pause"],
        "Bake": "168h", "ReadyTimeout": "5s", "WarmUp": "0s", "TrafficInterval": "100ms"}}'
    as "$TOKEN" 200 GET 1 "app/$1"
    for status in passing passing critical passing; do
        beat "$1" a $status
        beat "$1" b
    done
    change "$1" '{"pool": 2}'
    wait_for 60 "the pause" is_inconclusive "$1"
    beat "$1" b
    beat "$1" b
    beat "$1" b
}

use_level_12() { # NAME
    send "kv/token-$1?cas=0" 1 -H "Idempotency-Key: $1"
    http PUT "$(url 1)/v1/kv/address-$1?cas=0" -d 1 -H "Idempotency-Key: $1"
    expect_status 200
    send agent/service/register "{\"Name\": \"$1\"}"
    send "agent/service/maintenance/$1?enable=true&keep"
    send "agent/service/deregister/$1"
    send "schema/$1/?format=properties" '{"required": ["pool"]}'
    send "kv/$1/data" pool=1
    send "apps/definition/$1" "{\"Layers\": [{\"Name\": \"$1/data\", \"Format\": \"properties\"}]}"
    send "apps/freeze/frozen-$1" '' -H 'X-Raftkv-Message: first'
    as "$TOKEN" 200 GET 1 apps/freezes
    send "apps/freeze/frozen-$1?cas=$(jq 'map(.Index) | max' <<<"$BODY")" '' -H 'X-Raftkv-Message: second'
    inconclusive_record "doubt-$1"
}

# An erasure takes a snapshot.
send kv/forgot 1
use_level_12 in-snapshot
as "$TOKEN" 200 DELETE 1 history/kv/forgot
log_comes_to_say 1 event=erased
use_level_12 in-log
pack level-12
finish
