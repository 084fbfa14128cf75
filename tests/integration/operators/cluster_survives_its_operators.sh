#!/bin/bash
# Machines are wiped, cloned, rolled back, moved and restarted in random sequences. Runs fixed seeds, unless
# `make check-operators` sets OPERATOR_RUNS. Needs root.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

small_disk_mount 1m # skips the test without the permission that each machine's disk needs
# shellcheck source-path=SCRIPTDIR source=../upgrade/release.sh
. "$HERE/../upgrade/release.sh"

arguments=()
if [ -n "${OPERATOR_RUNS:-}" ]; then
    read -ra versions <<<"${VERSIONS:-current upgrade}"
    arguments=(--runs "$OPERATOR_RUNS" --versions "${versions[@]}" ${SEED:+--seed "$SEED"} ${JOBS:+--jobs "$JOBS"})
fi
TMPDIR=$WORK python3 -B "$HERE/play.py" "$RAFTKVD" "$OLD_RAFTKVD" "${arguments[@]}" || fail "play.py"
finish
