#!/bin/bash
# The cases of tests/contract hold when every request passes through a proxy. CASES, such as 14,64, selects cases.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

"$TESTS_DIR/contract/run.py" --only "${CASES:-}" --proxy "$RK_BUILD/raftkv" "$RAFTKVD" "$WORK" --http-threads 2 \
    "${TEST_FLAGS[@]}" >"$WORK/tap" || fail "$(grep -E '^(not ok|#)' "$WORK/tap" || tail -n 20 "$WORK/tap")"
note "$(grep '^ok' "$WORK/tap" | grep -vc '# SKIP') hold"
finish
