#!/bin/bash
# A token that may only read a service does not see the passwords in its checks.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$(realpath "$RK_BUILD"):$PATH
env -C "$WORK" python3 -B "$HERE/check_passwords.py" || fail "check_passwords.py"
finish
