#!/bin/bash
# Restores, recoveries and log rotation keep the backups, locks, fencing tokens and records that exist.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$(realpath "$RK_BUILD"):$PATH
env -C "$WORK" python3 -B "$HERE/safeguards.py" || fail "safeguards.py"
finish
