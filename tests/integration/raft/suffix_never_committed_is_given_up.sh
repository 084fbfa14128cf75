#!/bin/bash
# A leader appends entries alone and is killed. On restart it discards them and adopts the others' log (diss.
# 3.5), even if it is killed again in between.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

# The old leader leads for one election timeout after the others are gone: long enough to write alone.
cluster_new 3 --election-timeout 2s
cluster_start
put 1 kept before
leader_wait
old=$LEADER
others=()
for i in 1 2 3; do
    [ "$i" = "$old" ] || others+=("$i")
done

# Connect before killing the others.
exec 8<>"/dev/tcp/${CLIENT[$old]/://}"
nodes_kill "${others[@]}"
printf 'PUT /v1/kv/alone HTTP/1.1\r\nHost: n\r\nContent-Length: 5\r\n\r\nalone' >&8
# shellcheck disable=SC2317 # wait_for calls it
has_more_than_committed() {
    [ "$(node_field "$old" '.durable_index > .commit_index')" = true ]
}
wait_for 5 "entries that only the old leader has" has_more_than_committed
node_kill "$old"
exec 8>&-

for i in "${others[@]}"; do
    node_start "$i"
done
cluster_wait
put "${others[0]}" kept after
node_start "$old"
cluster_wait
wait_for 10 "all nodes at the same index" nodes_are_level
for i in 1 2 3; do
    expect_get "$i" kept after
    http GET "$(url "$i")/v1/kv/alone?stale"
    expect_status 404
done
checksums_are_equal || fail "the nodes hold different bytes"

node_kill "$old"
node_start "$old"
cluster_wait
put "$old" kept again
expect_get "$old" kept again
finish
