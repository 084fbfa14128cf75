#!/bin/bash
# RK_BUILD=DIR record-level-14.sh -- records level-14.tar.gz with the programs in DIR.
# Do not replace that file once a release has feature level 14.
# shellcheck source-path=SCRIPTDIR source=recording.sh
. "$(dirname "$0")/recording.sh"

cluster_new 1 --feature-level-max 14 --acl on --acl-default-policy allow
cluster_start
send 'acl/bootstrap?insecure-peers' "{\"BootstrapSecret\": \"$TOKEN\"}"

# shellcheck disable=SC2317 # wait_for calls it
is_listed() { # SESSION
    as "$TOKEN" 200 GET 1 locks
    [[ $BODY == *$1* ]]
}

ask() { # KEY NAME DURATION
    send session/create "{\"Name\": \"$2\", \"Checks\": [], \"LockDelay\": \"0s\"}"
    SESSION=$(jq -r .ID <<<"$BODY")
    curl -s -o /dev/null -X PUT -H "X-Consul-Token: $TOKEN" "$(url 1)/v1/kv/$1?acquire=$SESSION&queue=$3" &
    ASKED=$!
}

# "second" has got the lock from "first", one session has given up, and two still wait.
use_level_14() { # KEY
    local name first=''
    for name in first second third fourth; do
        ask "$1" $name 1h
        wait_for 10 "the place of $name" is_listed "$SESSION"
        first=${first:-$SESSION}
    done
    ask "$1" impatient 100ms
    wait $ASKED
    send "kv/$1?release=$first" kept
}

# The requests of a proxy with --local-checks.
local_check_register() { # HOST
    local proxy=(-H "X-Raftkv-Node: $1" -H 'X-Raftkv-Local-Checks: on')
    send agent/check/register '{"Name": "_raftkv_proxy", "TTL": "87600h", "Status": "passing"}' "${proxy[@]}"
    send agent/check/pass/_raftkv_proxy '' "${proxy[@]}"
    send agent/service/register "{\"Name\": \"$1\", \"Check\": {\"TCP\": \"localhost:1\", \"Interval\": \"1h\"}}" "${proxy[@]}"
}

# An erasure takes a snapshot.
send kv/forgot 1
use_level_14 in-snapshot
local_check_register in-snapshot
as "$TOKEN" 200 DELETE 1 history/kv/forgot
log_comes_to_say 1 event=erased
use_level_14 in-log
local_check_register in-log
pack level-14
finish
