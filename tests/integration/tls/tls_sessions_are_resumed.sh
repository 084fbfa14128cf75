#!/bin/bash
# Long-running commands keep TLS connections and resume sessions, but not with changed credentials.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

tls_run resuming
finish
