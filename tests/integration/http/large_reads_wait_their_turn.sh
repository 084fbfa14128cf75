#!/bin/bash
# Many clients of large listings are all served, even if others stop reading. Large responses can be compressed.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

cluster_new 1 --http-threads 1
cluster_start
python3 -B "$HERE/listings.py" crowds "${CLIENT[1]}" || fail "listings.py"
grep -q event=stalled_response_aborted "$WORK/n1.log" || fail "the abort of a stalled response was not logged"
node_stop 1
finish
