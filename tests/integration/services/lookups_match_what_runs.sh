#!/bin/bash
# HTTP and DNS lookups offer what runs on a fleet, and nothing else. Replays one burst of events, unless
# `make check-registry` sets REGISTRY_RUNS. Needs root.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

unshare --net --uts --pid --fork --mount-proc ip link add type veth 2>/dev/null || skip "cannot make namespaces"

play() {
    TMPDIR=$WORK python3 -B "$HERE/trial/play.py" "$RAFTKVD" "$RK_BUILD/raftkv" "$@" || fail "play.py"
}

arguments=(--replay "$HERE/trial/quick.events")
if [ -n "${REGISTRY_RUNS:-}" ]; then
    play --replay "$HERE"/trial/stories/*.events
    arguments=(--runs "$REGISTRY_RUNS" ${SEED:+--seed "$SEED"} ${EVENTS:+--events "$EVENTS"} ${JOBS:+--jobs "$JOBS"})
fi
play "${arguments[@]}"
finish
