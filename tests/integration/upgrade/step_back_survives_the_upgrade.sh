#!/bin/bash
# A rollout that has stepped back under the rules of 0.5.0 ends under today's rules after the upgrade.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"
OLD_VERSION=0.5.0
# shellcheck source-path=SCRIPTDIR source=release.sh
. "$HERE/release.sh"

PYTHONPATH+=:$HERE/../apps
NEW_RAFTKVD=$(realpath "$RAFTKVD") TMPDIR=$WORK python3 -B "$HERE/upgraded_step_back.py" "$OLD_RAFTKVD" "$@" ||
    fail "upgraded_step_back.py"
finish
