#!/bin/bash
# One follower's connections to a live leader are closed and refused. It campaigns, but the other follower has
# not observed any loss and refuses, so the leader keeps its term.
# shellcheck disable=SC2317 # wait_for calls the conditions
ELECTION_MS=30000
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

both_monitor() {
    [ "$(grep -c monitored "$WORK/proxy.out")" -ge 2 ]
}

node_2_follows() {
    [ "$(node_field 2 .role)" = follower ]
}

cluster_new 3
ports_choose 1
EXTRA[1]="--peer-listen ${PEER[1]} --peer-advertise 127.0.0.1:$PORT"
mkfifo "$WORK/reject"
python3 "$HERE/rejecting_proxy.py" "$PORT" "${PEER[1]#*:}" <>"$WORK/reject" >"$WORK/proxy.out" &
CHILDREN+=("$!")
PEER[1]=127.0.0.1:$PORT
cluster_start_by_joining
wait_for 10 "both followers monitor the leader" both_monitor
term=$(node_field 1 .term)

# The pause keeps heartbeats from withdrawing the hint before the follower acts on it.
node_pause 1
node_field 2 .id >"$WORK/reject"
log_comes_to_say 2 event=leader_connection_refused
log_comes_to_say 2 "role=pre_candidate term=$term"
node_resume 1

wait_for 10 "node 2 follows again" node_2_follows
put 1 key value
for i in 1 2 3; do
    [ "$(node_field $i .term)" = "$term" ] || fail "node $i has seen an election"
done
! log_says 3 event=leader_connection_refused || fail "node 3 raised an alarm too"
finish
