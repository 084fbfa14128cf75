#!/bin/bash
# HEAD has the status and the headers of GET on the wire, for every kind of response, and holds nothing afterwards.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

cluster_new 3 --http-threads 1
cluster_start
leader_wait
follower_find
catalog_wait
python3 -B "$HERE/methods.py" "${CLIENT[$FOLLOWER]}" "$TESTS_DIR/../openapi.yaml" || fail "methods.py"
watchers_are "$FOLLOWER" 0 || fail "a HEAD request still waits"

for i in 1 2 3; do
    [ "$i" = "$FOLLOWER" ] || node_kill "$i"
done
not_ready_for() {
    http "$1" "$(url "$FOLLOWER")/readyz" --http1.0 -H Host:
    [ "$STATUS" = 503 ]
}
wait_for 30 "GET /readyz fails" not_ready_for GET
not_ready_for OPTIONS || fail "OPTIONS /readyz: $STATUS"
finish
