#!/bin/bash
# RaftKV responds to the requests in tests/consul/cases as a real Consul did, except for the listed differences.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

report=$(RAFTKVD=$RAFTKVD TMPDIR=$WORK "$TESTS_DIR/consul/compare.py" 2>&1) ||
    fail "$report"
note "$report"
finish
