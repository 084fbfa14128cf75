#!/bin/bash
# Every kind of request works under TLS, and per-client limits still apply.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

tls_run serving
finish
