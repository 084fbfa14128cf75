#!/bin/bash
# Secret prefixes: access, masking, auditing and restores, together with encryption at rest.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$(realpath "$RK_BUILD"):$PATH
env -C "$WORK" python3 -B "$HERE/secret_prefixes.py" || fail "secret_prefixes.py"
finish
