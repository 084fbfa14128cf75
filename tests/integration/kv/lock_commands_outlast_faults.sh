#!/bin/bash
# Commands under `raftkv lock` run in order, and never too many at once, while machines and members fail.
# Replays a few events, unless `make check-locks` sets LOCK_RUNS. Needs root.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

unshare --net --uts --pid --fork --mount-proc ip link add type veth 2>/dev/null || skip "cannot make namespaces"

arguments=(--replay "$HERE/lock_trial/quick.events")
if [ -n "${LOCK_RUNS:-}" ]; then
    arguments=(--runs "$LOCK_RUNS" ${SEED:+--seed "$SEED"} ${EVENTS:+--events "$EVENTS"} ${JOBS:+--jobs "$JOBS"})
fi
# The machines are those of the registry trial.
PYTHONPATH=$PYTHONPATH:$HERE/../services/trial TMPDIR=$WORK \
    python3 -B "$HERE/lock_trial/play.py" "$RAFTKVD" "$RK_BUILD/raftkv" "${arguments[@]}" || fail "play.py"
finish
