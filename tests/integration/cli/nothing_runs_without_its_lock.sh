#!/bin/bash
# `raftkv lock` on three nodes. Waiters survive leader kills and a dead address, and no two commands ever overlap.
# A lock is freed at once when its holder is asked to stop or raftkv is killed, and shortly after its session is destroyed.
ELECTION_MS=1000
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

raftkv=$RK_BUILD/raftkv
ROUNDS=3 WORKERS=4

cluster_new 3 --session-ttl-min 1s
cluster_start
RAFTKV_ADDR=$(urls)
export RAFTKV_ADDR

# Each worker creates a directory while it holds the lock. Finding one means that two overlap.
worker() {
    local i
    for ((i = 0; i < 15; i++)); do
        # shellcheck disable=SC2016 # the command's shell expands it
        "$raftkv" lock shared -- sh -c 'mkdir "$0" && echo "$RAFTKV_FENCE" >>"$0.fences" && rmdir "$0"' \
            "$WORK/busy" || { echo "status $? in turn $i" >>"$WORK/worker.errors" && return 1; }
    done
}

workers=()
for ((i = 0; i < WORKERS; i++)); do
    worker 2>>"$WORK/worker.errors" &
    workers+=($!)
    CHILDREN+=($!)
done
for ((i = 0; i < ROUNDS; i++)); do
    leader_wait
    killed=$LEADER
    node_kill "$killed"
    leader_wait
    node_start "$killed"
    cluster_wait
done
for pid in "${workers[@]}"; do
    wait "$pid" || fail "a worker gave up: $(cat "$WORK/worker.errors")"
done
[ "$(wc -l <"$WORK/busy.fences")" = $((15 * WORKERS)) ] || fail "not all had their turn"
sort -nc "$WORK/busy.fences" || fail "a fencing token that does not rise"
note "$((15 * WORKERS)) turns of $WORKERS workers, $ROUNDS leaders killed meanwhile"

# lock_start NAME [TTL]: starts a holder in the background and waits for the lock. Sets PID_OF_WORKER.
lock_start() {
    rm -f "$WORK/worker.pid"
    # shellcheck disable=SC2016
    "$raftkv" lock "$1" --ttl "${2:-15s}" -- sh -c 'tail -f /dev/null & echo $! >"$0"; wait' "$WORK/worker.pid" &
    LOCK_PID=$!
    CHILDREN+=($!)
    wait_for 10 "the worker" test -s "$WORK/worker.pid"
    PID_OF_WORKER=$(cat "$WORK/worker.pid")
}
# shellcheck disable=SC2317 # wait_for calls it
worker_ended() {
    ! kill -0 "$PID_OF_WORKER" 2>/dev/null
}

lock_start told
kill -TERM "$LOCK_PID"
wait "$LOCK_PID"
[ $? = 143 ] || fail "after SIGTERM another status than 143"
worker_ended || fail "the worker goes on after SIGTERM"
"$raftkv" lock told --try -- true || fail "the lock is not free after SIGTERM"

# The holder's node hangs for longer than a session survives without renewal.
follower_find
other=$((FOLLOWER % 3 + 1))
RAFTKV_ADDR=$(url "$FOLLOWER"),$(url $other) lock_start kept 6s
node_pause "$FOLLOWER"
"$raftkv" lock kept --addr "$(url $other)" --wait 14s -- true
[ $? = 75 ] || fail "a node that hangs cost the lock"
node_resume "$FOLLOWER"
kill -TERM "$LOCK_PID"
wait "$LOCK_PID"
cluster_wait

lock_start taken
said=$("$raftkv" lock taken --try -- true 2>&1)
[ $? = 75 ] || fail "--try of a lock that is held: another status than 75"
for text in "$said" "$("$raftkv" session list)" "$(fetch 1 /v1/locks)"; do
    [[ $text == *"on $(uname -n), pid $LOCK_PID"* ]] || fail "the holder is not named in: $text"
done
"$raftkv" session destroy "$(curl -s "$(url 1)/v1/kv/taken" | jq -r '.[0].Session')"
wait "$LOCK_PID"
[ $? = 1 ] || fail "a lost lock: another status than 1"
worker_ended || fail "the worker goes on without the lock"

lock_start unguarded
kill -KILL "$(pgrep -P "$LOCK_PID")"
wait "$LOCK_PID"
worker_ended || fail "the worker outlives its killed guard"

lock_start killed 1h
kill -KILL "$LOCK_PID"
wait "$LOCK_PID"
# shellcheck disable=SC2016
"$raftkv" lock killed --wait 60s -- sh -c '! kill -0 "$0" 2>/dev/null' "$PID_OF_WORKER" ||
    fail "after SIGKILL of raftkv, the lock was not released, or before the worker's end"
finish
