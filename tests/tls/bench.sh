#!/bin/bash
# What TLS costs: make bench ONLY=tls.
# shellcheck source-path=SCRIPTDIR source=../integration/lib.sh
. "$(dirname "$0")/../integration/lib.sh"

command -v wrk >/dev/null || skip "needs wrk"
tls_run bench "$@"
