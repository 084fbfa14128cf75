#!/bin/bash
# A /v1/watch client sees thousands of changes exactly once and in order, although it keeps reconnecting to other
# nodes and the leader is killed twice. A stopping node notifies its streams.
ELECTION_MS=1000
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

# shellcheck disable=SC2317 # wait_for calls it
are_written() {
    [ "$(wc -c <"$WORK/progress")" -ge "$1" ]
}

changes_advance() {
    wait_for 60 "1,000 more changes" are_written $(($(wc -c <"$WORK/progress") + 1000))
}

cluster_new 3
cluster_start
mapfile -t all < <(for i in 1 2 3; do url $i; done)
: >"$WORK/progress"
python3 "$HERE/../watching.py" "$WORK/progress" "${all[@]}" >"$WORK/watched" 2>&1 &
watching=$!
CHILDREN+=("$watching")

for _ in 1 2; do
    changes_advance
    leader_wait
    killed=$LEADER
    node_kill "$killed"
    leader_wait
    node_start "$killed"
    cluster_wait
done
changes_advance
kill -TERM "$watching"
wait "$watching" || fail "$(cat "$WORK/watched")"
note "$(cat "$WORK/watched")"

# A stream gets a final event when its node stops.
follower_find
curl -sN --noproxy '*' "$(url "$FOLLOWER")/v1/watch/" >"$WORK/stopped" &
CHILDREN+=($!)
wait_for 10 "the stream to begin" grep -q 'event: start' "$WORK/stopped"
node_stop "$FOLLOWER"
wait_for 10 "the stream to end" grep -q 'the node is shutting down' "$WORK/stopped"
finish
