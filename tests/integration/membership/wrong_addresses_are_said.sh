#!/bin/bash
# With a mistyped peer address (unused, or a client port), a node waits and names that peer in its log and
# /readyz. A node also reports when it listens on an address other than the advertised one.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

cluster_new 3
node_start 1
wait_for 15 "the line about nobody" log_says 1 \
    "event=unreachable peer=n2 address=${PEER[2]} reason=\"nobody listens there\""

JOIN[2]=${CLIENT[1]}
node_start 2
wait_for 15 "the line about the client address" log_says 2 \
    "event=unreachable .*address=${CLIENT[1]} reason=.*is it an address for clients?"
http GET "$(url 2)/readyz"
expect_status 503
expect_body "asking the address of join for its cluster"

"$UNPRIVILEGED" "$RAFTKVD" --node-id n1 --data-dir "$WORK/x" --client-listen "${CLIENT[3]}" --peer-listen "${PEER[3]}" \
    --initial-cluster "$INITIAL" >"$WORK/n3.log" 2>&1 &
CHILDREN+=($!)
wait_for 15 "the line about two ports" log_says 3 \
    "event=peer_port_differs listens=${PEER[3]} advertised=${PEER[1]} "
finish
