#!/bin/bash
# One of three nodes, leader or follower, runs out of disk space under load. The cluster continues without losing
# a write, and the node catches up once it has space. Needs root.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

small_disk_mount 24m

cluster_new 3
follower=3
EXTRA[3]="--data-dir $WORK/disk/data"
node_start 1
node_start 2
node_start 3
cluster_wait
if [ "$LEADER" = 3 ]; then
    node_stop 3
    leader_wait
    node_start 3
    cluster_wait
fi
[ "$LEADER" != 3 ] || fail "node 3 leads again"

writers_start filling 8 0
head -c 64M /dev/zero >>"$WORK/disk/filler" 2>/dev/null
writers_advance filling 2000
writers_stop filling
if ! node_runs $follower; then
    node_wait $follower
    [ "$ENDED" -eq 3 ] || fail "the full disk ended node $follower with $ENDED"
    log_comes_to_say $follower 'storage_failed'
    ended=" (it ended by itself, with status 3, and was started again)"
fi
rm "$WORK/disk/filler"
node_runs $follower || node_start $follower
load_verify_all filling
note "$LOAD${ended:-}"
finish
