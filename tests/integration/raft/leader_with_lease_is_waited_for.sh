#!/bin/bash
# Followers wait for the election timeout when a leader that serves lease reads is killed, although they serve
# none themselves.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

cluster_new 3
EXTRA[1]="--default-read lease"
cluster_start_by_joining
[ "$LEADER" = 1 ] || skip "the machine is so busy that the leader has changed"
node_kill 1
leader_wait
log_comes_to_say "$LEADER" role=leader
for i in 2 3; do
    ! log_says $i "event=leader_connection_refused leader=n1" || fail "node $i did not wait for the lease to end"
done
put "$LEADER" key value
finish
