#!/bin/bash
# Threads poll under load and the metrics say so; they do not when it is switched off, on one core, or once the
# load is over.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source-path=SCRIPTDIR source=../../metrics/lib.sh
. "$TESTS_DIR/metrics/lib.sh"

# Use the in-memory log, so that disk speed does not limit the load.
cluster_new 3 --busy-poll auto
EXTRA[1]="--log-store memory"
EXTRA[2]="--log-store memory --busy-poll off"
EXTRA[3]="--log-store memory"
WRAP[3]="taskset -c $(awk -F '[\t,-]' '/^Cpus_allowed_list/ { print $2 }' /proc/self/status)"
cluster_start
if log_says 1 busy_poll_unused; then
    skip "this machine has one core, or a CPU quota"
fi

# A node tries polling only above a request rate that the writers may not reach on a busy machine. Pipelined requests
# do, because they do not wait for a client.
# shellcheck disable=SC2317 # wait_for calls it
polls_after_a_burst() {
    local i requests
    printf -v requests 'GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n%.0s' {1..500}
    for i in 1 2 3; do
        {
            printf '%sGET /healthz HTTP/1.0\r\n\r\n' "$requests" >&0
            [ "$(grep -c 'HTTP/1.. 200')" -eq 501 ] || fail "node $i did not answer every request"
        } <>"/dev/tcp/${CLIENT[$i]/://}"
    done
    shows 1 'raftkv_busy_poll_seconds_total .*[1-9].*' 'raftkv_busy_poll_trial_work_total{mode="sleeping"} [1-9].*'
}

writers_start busy 32 0
writers_advance busy 2000
wait_for 30 "a trial of polling" polls_after_a_burst
writers_stop busy
shows 2 'raftkv_busy_poll_seconds_total 0' || fail "it polls although that is off"
shows 3 'raftkv_busy_poll_seconds_total 0' || fail "it polls on one core"
log_comes_to_say 3 'event=busy_poll_unused cause="one core"'

# Each scrape wakes a thread, which would poll after it.
# shellcheck disable=SC2317 # wait_for calls it
has_not_polled() {
    local before=${polled:-}
    scrape 1
    polled=$(grep '^raftkv_busy_poll_seconds_total' <<<"$BODY")
    [ "$polled" = "$before" ]
}
wait_for 10 "the end of polling" has_not_polled
finish
