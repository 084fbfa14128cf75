#!/bin/bash
# Paging, folders, charsets, CORS and hints, as a general HTTP library sees them.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

TMPDIR=$WORK python3 -B "$HERE/ordinary_clients.py" "$RAFTKVD" || fail "ordinary_clients.py"
finish
