#!/bin/bash
# Chains, CA bundles, and the certificates of the client port, of health checks and of the command.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

tls_run certificates
finish
