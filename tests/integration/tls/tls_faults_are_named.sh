#!/bin/bash
# Wrong files, certificates and protocols are refused, with their cause.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

tls_run faults
finish
