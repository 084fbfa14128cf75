#!/bin/bash
# A cached response equals a freshly rendered one, is linearizable, and reaches only callers with the same rights.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

cluster_new 3 --http-threads 1 --acl on --trailing-entries 5
cluster_start
leader_wait
follower_find
python3 -B "$HERE/listings.py" cache "${CLIENT[$LEADER]}" "${CLIENT[$FOLLOWER]}" || fail "listings.py"
leader_wait
follower_find
python3 -B "$HERE/listings.py" snapshot "${CLIENT[$LEADER]}" "${PID[$LEADER]}" "$WORK/n$LEADER.log" \
    "${CLIENT[$FOLLOWER]}" "${PID[$FOLLOWER]}" "$WORK/n$FOLLOWER.log" || fail "listings.py snapshot"
finish
