#!/bin/bash
# Encryption at rest: enabling, rotating and disabling it, backups, and missing keys.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$(realpath "$RK_BUILD"):$PATH
env -C "$WORK" python3 -B "$HERE/encryption.py" "$TESTS_DIR/data" || fail "encryption.py"
finish
