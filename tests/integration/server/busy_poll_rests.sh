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

writers_start busy 32 0
writers_advance busy 2000
writers_stop busy
# A node tries polling only above a request rate that a busy machine may not reach.
if is_benchmark; then
    shows 1 'raftkv_busy_poll_seconds_total .*[1-9].*' \
        'raftkv_busy_poll_trial_work_total{mode="sleeping"} [1-9].*' || fail "polling was never tried"
fi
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
