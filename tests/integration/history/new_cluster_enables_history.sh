#!/bin/bash
# A new cluster cannot enable key history while a member is absent. It does so when the member arrives, even if the
# nodes that bootstrapped the cluster have restarted since.
ELECTION_MS=400
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

# shellcheck disable=SC2317 # wait_for calls it
history_status_is() {
    http GET "$(url 1)/v1/kv/setting?history"
    [ "$STATUS" = "$1" ]
}

cluster_new 3
node_start 1
node_start 2
wait_for 20 "two of three nodes bootstrap the cluster, without history" history_status_is 409

node_stop 1
node_stop 2
node_start 1
node_start 2
wait_for 20 "a leader after the restart" history_status_is 409
node_start 3
wait_for 20 "history is enabled, and has no version of the key" history_status_is 404
finish
