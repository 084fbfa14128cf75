#!/bin/bash
# The contract's cases (tests/contract) at one node, and at each of three: leader and followers answer
# alike. A line a case goes into contract_cases_hold.log.tap, which is where scripts/lib.sh counts them.
# CASES, a list such as 14,64, runs only these.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

tap=contract_cases_hold.log.tap
"$TESTS_DIR/contract/run.py" --only "${CASES:-}" "$RAFTKVD" "$WORK" --http-threads 2 "${TEST_FLAGS[@]}" >"$tap" &
CHILDREN+=($!)
wait $! || fail "$(grep -A 1 '^not ok' "$tap" || tail -n 20 "$tap")"
unset 'CHILDREN[-1]'
note "$(grep '^ok' "$tap" | grep -vc '# SKIP') hold, $(grep -c '# SKIP' "$tap") are left out"
finish
