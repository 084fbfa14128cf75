#!/bin/bash
# The options of `raftkv lock` on one node: --limit, --value, --at-least and a short TTL, and the signals for a command.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source-path=SCRIPTDIR source=lock_jobs.sh
. "$(dirname "$0")/lock_jobs.sh"

cluster_new 1
cluster_start
RAFTKV_ADDR=$(urls)
export RAFTKV_ADDR

# key_has KEY FILTER: the jq FILTER is true for the key's entry, which is null if the key does not exist.
key_has() {
    fetch 1 "/v1/kv/$1" | jq -es ".[0][0] | $2" >/dev/null
}

note "--limit"
job_start a pool --limit 2
job_await a
job_start b pool --limit 2
job_await b
job_queue c pool --limit 2
expect_exit 75 "2 of the 2 slots of pool" lock pool --limit 2 --try -- true
expect_exit 75 "2 of the 2 slots of pool" lock pool --limit 2 --wait 100ms -- true
expect_exit 1 "pool is in use with --limit 2" lock pool --limit 3 -- true
expect_exit 1 "pool is in use with --limit 2" lock pool -- true
job_has_started c && fail "a third job runs"
listed=$(raftkv locks pool | cut -f 1,2 | tr '\t\n' ' ,')
[ "$listed" = "KEY STATE,pool held,pool held,pool waiter 1," ] || fail "the semaphore is listed as $listed"
job_end b
job_await c
# A slot whose session was destroyed is free again after the lock delay.
job_queue d pool --limit 2
must session destroy "$(raftkv locks pool/.slots/1-of-2 | awk -F '\t' 'NR == 2 { print substr($4, 1, 8) }')"
wait "${JOBS[a]}" && fail "a job has outlived its session"
job_end d
job_end c
expect_order a b c d
must lock pool --limit 3 -- true
expect_exit 1 "pool is in use without --limit" lock pool -- raftkv lock pool --limit 2 -- true
expect_exit 0 "warning: no such session" session destroy 00000000-0000-0000-0000-000000000001

note "simultaneous attempts fill every slot"
for job in e f g; do
    job_start "$job" pool --limit 3 --try
done
for job in e f g; do
    job_await "$job"
done
for job in e f g; do
    job_end "$job"
done

note "a gate that is not passed on"
http PUT "$(url 1)/v1/session/create" -d '{"LockDelay": "60s"}'
stuck=$(jq -r .ID <<<"$BODY")
http PUT "$(url 1)/v1/kv/gated/.slots/next?acquire=$stuck"
expect_exit 75 "" lock gated --limit 2 --ttl 1h --try -- true
http PUT "$(url 1)/v1/kv/delayed?acquire=$stuck"
must session destroy "$stuck"
expect_exit 1 "delayed is in use without --limit" lock delayed --limit 2 -- true
# A late copy of its request has given the gate to the holder of a slot.
job_start late again --limit 2 --ttl 5s
job_await late
http PUT "$(url 1)/v1/kv/again/.slots/next?acquire=$(fetch 1 /v1/kv/again/.slots/1-of-2 | jq -r '.[0].Session')"
[ "$BODY" = true ] || fail "the gate is not free: $BODY"
must lock again --limit 2 --wait 60s -- true
job_end late

note "a waiter that was stopped does not start with a lock that it has lost"
job_start first paused
job_await first
job_queue stopped paused --ttl 1h
job_queue successor paused
kill -STOP "${JOBS[stopped]}"
job_end first
wait_for 20 "the hand-over" key_has paused .Session
must session destroy "$(fetch 1 /v1/kv/paused | jq -r '.[0].Session')"
job_await successor
kill -CONT "${JOBS[stopped]}"
wait "${JOBS[stopped]}" && fail "a waiter has outlived its session"
job_has_started stopped && fail "a command has started without its lock"
job_end successor

note "values and flags"
must kv put kept text --flags 7
must lock kept -- true
key_has kept '.Flags == 7 and (.Value | @base64d) == "text"' || fail "the lock has changed its key"
http PUT "$(url 1)/v1/kv/empty"
job_start h empty
wait_for 20 "Consul's flags on an empty key" key_has empty '.Session and .Flags > 3e18'
job_end h
expect_exit 0 "here" lock leader --value here -- raftkv kv get leader
key_has leader '.Value == null' || fail "the value has outlived the lock"
expect_exit 0 "slot" lock pool --limit 2 --value slot -- raftkv kv get pool/.slots/1-of-2
# Without its guard, raftkv leaves the session as a dead machine would.
job_start i leader --value dead
job_await i
job_start j leader
kill -KILL "$(pgrep -P "${JOBS[i]}")"
wait "${JOBS[i]}"
must session destroy "$(fetch 1 /v1/kv/leader | jq -r '.[0].Session')"
job_await j
key_has leader '.Session and .Value == null' || fail "the next holder has inherited the value"
job_end j

note "--at-least"
began_ms=$(now_ms)
expect_exit 3 "" lock short --at-least 500ms -- sh -c 'exit 3'
[ $(($(now_ms) - began_ms)) -ge 500 ] || fail "the lock was released early"
job_start k short --at-least 1h
job_await k
echo >"$WORK/k.fifo"
# shellcheck disable=SC2317 # wait_for calls it
has_no_child() {
    ! pgrep -P "$1" >/dev/null
}
wait_for 20 "the command's end" has_no_child "${JOBS[k]}"
kill -USR1 "${JOBS[k]}"
expect_exit 75 "pid ${JOBS[k]}" lock short --try -- true
kill -TERM "${JOBS[k]}"
wait "${JOBS[k]}" || fail "a signal has replaced the status of the finished command"
must lock short --try -- true

# shellcheck disable=SC2016 # the command's shell expands it
raftkv lock short --at-least 1h -- bash -c 'trap "echo >$0/term" TERM; trap exit HUP; echo >$0/ready; while :; do read -rt 0.1 _; done <>"$0/k.fifo"' "$WORK" &
unit=$!
CHILDREN+=($!)
wait_for 20 "the command" test -s "$WORK/ready"
kill -TERM "$unit"
wait_for 20 "its SIGTERM" test -s "$WORK/term"
kill -HUP "$unit"
must lock short --wait 20s -- true
wait "$unit"

# A reload during the job does not cut the wait short.
# shellcheck disable=SC2016 # the command's shell expands it
raftkv lock reloaded --at-least 1h -- bash -c 'trap exit HUP; echo >$0/reloadable; while :; do read -rt 0.1 _; done <>"$0/k.fifo"' "$WORK" &
unit=$!
CHILDREN+=($!)
wait_for 20 "the command" test -s "$WORK/reloadable"
kill -HUP "$unit"
wait_for 20 "the command's end" has_no_child "$unit"
expect_exit 75 "pid $unit" lock reloaded --wait 300ms -- true
kill -TERM "$unit"
wait "$unit"

# The loss is noticed while the command runs, or else at the end of the wait.
[[ $(raftkv lock short --at-least 500ms -- raftkv kv delete short --recurse 2>&1) == *"short was lost"* ]] || fail "a lost lock is not reported"

note "--at-least with a lock that is lost while the command runs, or after it has exited"
job_start cut cut --at-least 1h
job_await cut
must kv delete cut --recurse
wait "${JOBS[cut]}"
[[ $? = 1 && $(<"$WORK/cut.err") == *"the command was stopped"* ]] || fail "the loss is no failure: $(<"$WORK/cut.err")"
job_start ended ended --at-least 1h --ttl "$(scaled 5)s"
job_await ended
echo >"$WORK/ended.fifo"
wait_for 20 "the command's end" has_no_child "${JOBS[ended]}"
must session destroy "$(fetch 1 /v1/kv/ended | jq -r '.[0].Session')"
wait "${JOBS[ended]}" || fail "the loss has replaced the status of the finished command with $?"
grep -q "lost before the time" "$WORK/ended.err" || fail "no warning: $(<"$WORK/ended.err")"

note "a short TTL"
expect_exit 0 '"TTL":"10000ms"' lock brief --ttl 5s -- raftkv session list --json
expect_exit 0 '"Exact":true' lock brief --ttl 5s -- raftkv session list --json
expect_exit 1 "must be from 5s" lock brief --ttl 4s -- true

note "SIGUSR1 and SIGUSR2"
# shellcheck disable=SC2016 # the command's shell expands it
raftkv lock service -- sh -c 'trap "echo >$0/usr1" USR1; trap "kill \$! && exit 0" USR2; tail -f /dev/null &
    echo $! >"$0/worker"; while :; do wait; done' "$WORK" &
service=$!
CHILDREN+=($!)
wait_for 20 "the service" test -s "$WORK/worker"
job_start standby service
# shellcheck disable=SC2317 # wait_for calls it
has_session() {
    raftkv session list | input_has "pid ${JOBS[$1]}\b"
}
wait_for 20 "the standby" has_session standby
kill -USR1 "$service" "${JOBS[standby]}"
wait_for 20 "the service's handler" test -s "$WORK/usr1"
kill -0 "$(cat "$WORK/worker")" || fail "SIGUSR1 has reached a descendant"
kill -USR2 "$service"
wait "$service" || fail "the service did not get SIGUSR2"
job_end standby
finish
