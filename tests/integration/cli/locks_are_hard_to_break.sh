#!/bin/bash
# `raftkv lock` against deletes of its key, signals to its process group, a child of another user and a frozen node.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source-path=SCRIPTDIR source=lock_jobs.sh
. "$(dirname "$0")/lock_jobs.sh"

cluster_new 1
cluster_start
RAFTKV_ADDR=$(urls)
export RAFTKV_ADDR

# expect_protected JOB KEY ARGUMENT...: only a delete with cas takes the key from `raftkv lock ARGUMENT...`.
expect_protected() {
    local job=$1 key=$2 entry advice
    shift 2
    job_start "$job" "$@"
    job_await "$job"
    entry=$(fetch 1 "/v1/kv/$key")
    advice="raftkv session destroy $(jq -r '.[0].Session' <<<"$entry")"
    http DELETE "$(url 1)/v1/kv/$key"
    [[ $STATUS = 409 && $BODY == *"$advice"* ]] || fail "DELETE of $key: $STATUS $BODY"
    http PUT "$(url 1)/v1/txn" -d "[{\"KV\": {\"Verb\": \"delete\", \"Key\": \"$key\"}}]"
    [[ $STATUS = 409 && $BODY == *"$advice"* ]] || fail "a transaction on $key: $STATUS $BODY"
    expect_exit 1 "$advice" kv delete "$key"
    expect_exit 1 "$advice" kv delete "$key" --dry-run
    must kv delete "$key" --cas "$(jq '.[0].ModifyIndex' <<<"$entry")" --dry-run
    local began_ms
    began_ms=$(now_ms)
    must kv delete "$key" --cas "$(jq '.[0].ModifyIndex' <<<"$entry")"
    wait_for 20 "the next holder of $key" raftkv lock "$@" -- true
    [ $(($(now_ms) - began_ms)) -ge 990 ] || fail "the next holder of $key has skipped the lock delay"
    wait "${JOBS[$job]}" && fail "$job has outlived its lock"
}

note "deletes"
expect_protected queued queued queued
expect_protected tried tried tried --try
job_start other pool --limit 2
job_await other
expect_protected slot pool/.slots/2-of-2 pool --limit 2
job_end other
http PUT "$(url 1)/v1/session/create"
http PUT "$(url 1)/v1/kv/plain?acquire=$(jq -r .ID <<<"$BODY")"
must kv delete plain --dry-run
must kv delete plain

note "signals"
python3 "$(dirname "$0")/signalling.py" "$WORK" || fail "a signal was lost or repeated"
if [ "$SLOW" = 1 ]; then # a sanitizer must be loaded first
    LD_PRELOAD=$(realpath -e "$RK_BUILD/tests/integration/cli/slow_exec.so") python3 "$HERE/signalling.py" "$WORK" ||
        fail "a signal was lost or repeated on a slow machine"
fi

note "a child of another user"
if setpriv --bounding-set=-kill setpriv --reuid=65534 true 2>/dev/null; then
    mkfifo "$WORK/foreign.fifo"
    setpriv --bounding-set=-kill raftkv lock foreign -- setpriv --reuid=65534 sh -c 'echo running; read -r _' \
        0<>"$WORK/foreign.fifo" >"$WORK/foreign.out" 2>&1 &
    foreign=$!
    CHILDREN+=($!)
    wait_for 20 "the command" grep -q running "$WORK/foreign.out"
    must kv delete foreign --recurse
    wait_for 20 "the notice" grep -q "not permitted to signal process" "$WORK/foreign.out"
    echo >"$WORK/foreign.fifo"
    wait "$foreign"
    [[ $? = 1 && $(<"$WORK/foreign.out") == *"may have run on"* ]] || fail "the loss: $(<"$WORK/foreign.out")"
else
    note "skipped: it needs root"
fi

note "--wait with a frozen node"
job_start holder frozen --ttl 1h
job_await holder
job_queue waiter frozen --ttl 1h --wait 3s
node_pause 1
# With this TTL, a request waits for twenty minutes.
timeout 30 raftkv lock frozen --ttl 1h --wait 1s -- true 2>"$WORK/late.err"
[[ $? = 1 && $(<"$WORK/late.err") == *"within the time of --wait"* ]] || fail "a new waiter: $(<"$WORK/late.err")"
timeout 30 tail -s 0.1 --pid "${JOBS[waiter]}" -f /dev/null || fail "a waiter has outlasted --wait"
node_resume 1
job_end holder
finish
