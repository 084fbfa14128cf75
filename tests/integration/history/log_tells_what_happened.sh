#!/bin/bash
# The cluster log: every kind of event with its author, on each member, across an election, restarts and a restore.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$(realpath "$RK_BUILD"):$PATH
env -C "$WORK" python3 -B "$HERE/cluster_log.py" || fail "cluster_log.py"
finish
