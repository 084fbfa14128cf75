#!/bin/bash
# Runs tests/contract against a single node and against each of three nodes. Writes one line per case to
# contract_cases_hold.log.tap for scripts/lib.sh to count. CASES, such as 14,64, selects cases.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

tap=contract_cases_hold.log.tap
"$TESTS_DIR/contract/run.py" --only "${CASES:-}" "$RAFTKVD" "$WORK" --http-threads 2 "${TEST_FLAGS[@]}" >"$tap" &
CHILDREN+=($!)
wait $! || fail "$(grep -E '^(not ok|#)' "$tap" || tail -n 20 "$tap")"
unset 'CHILDREN[-1]'
note "$(grep '^ok' "$tap" | grep -vc '# SKIP') hold, $(grep -c '# SKIP' "$tap") are left out"
finish
