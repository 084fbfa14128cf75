#!/bin/bash
# Members move from plain HTTP to TLS, and to another CA, under load.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

tls_run moving
finish
