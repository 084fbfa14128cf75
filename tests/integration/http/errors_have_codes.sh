#!/bin/bash
# Real nodes send every error code that the source, the manual and openapi.yaml list, also as application/problem+json.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

TMPDIR=$WORK python3 -B "$HERE/error_codes.py" "$RAFTKVD" "$RK_BUILD/raftkv" "$TESTS_DIR/.." || fail "error_codes.py"
finish
