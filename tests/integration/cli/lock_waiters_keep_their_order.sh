#!/bin/bash
# Commands get a lock in the order in which they asked, although a waiter gives up or is killed, the leader dies, and a
# waiter's node hangs.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source-path=SCRIPTDIR source=lock_jobs.sh
. "$(dirname "$0")/lock_jobs.sh"

cluster_new 3
cluster_start
RAFTKV_ADDR=$(urls)
export RAFTKV_ADDR

# from I: the addresses of all nodes, beginning with node I.
from() {
    echo "$(url "$1"),$(url $(($1 % 3 + 1))),$(url $((($1 + 1) % 3 + 1)))"
}

leader_wait
follower_find
job_queue a deploy --ttl 1h
job_queue b deploy --ttl 1h --addr "$(from "$LEADER")"
job_queue killed deploy --ttl 1h
job_queue stopped deploy --ttl 1h
job_queue c deploy --ttl 5s --addr "$(from "$FOLLOWER")"
job_queue d deploy --ttl 1h --value d
kill -KILL "${JOBS[killed]}"
kill -TERM "${JOBS[stopped]}"
wait "${JOBS[killed]}" "${JOBS[stopped]}" 2>/dev/null
expect_exit 75 "pid ${JOBS[a]}" lock deploy --wait 200ms -- true
killed=$LEADER
node_kill "$killed"
leader_wait
job_end a
job_end b
job_end c
job_await d
expect_exit 0 d kv get deploy
job_end d
expect_order a b c d
node_start "$killed"
cluster_wait

note "a waiter's node hangs while the lock is handed over"
leader_wait
follower_find
RAFTKV_ADDR=$(url "$LEADER")
job_queue e deploy --ttl 1h
job_queue f deploy --ttl 1h --addr "$(from "$FOLLOWER")"
job_queue g deploy --ttl 1h
node_pause "$FOLLOWER"
job_end e
job_await f
node_resume "$FOLLOWER"
cluster_wait
job_end f
job_end g
expect_order e f g

note "--limit"
for job in h i j k l; do
    job_queue "$job" pool --limit 2
    [[ $job > i ]] || job_await "$job"
done
job_end i
job_end j
job_end k
job_end l
job_end h
expect_order h i j k l
finish
