#!/bin/bash
# Under TLS every kind of request is served as without it; limits by client hold.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

tls_run serving
finish
