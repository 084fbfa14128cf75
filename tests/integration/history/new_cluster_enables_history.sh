#!/bin/bash
# A new cluster enables the key history even while a member is absent, and that member gets it when it arrives.
ELECTION_MS=400
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

# history_status_is NODE STATUS
# shellcheck disable=SC2317 # wait_for calls it
history_status_is() {
    http GET "$(url "$1")/v1/kv/setting?history"
    [ "$STATUS" = "$2" ]
}

cluster_new 3 --bootstrap-wait majority
node_start 1
node_start 2
wait_for 20 "two of three nodes to bootstrap the cluster with a history" history_status_is 1 404
put 1 setting first

node_start 3
wait_for 20 "the version at the late member" history_status_is 3 200
finish
