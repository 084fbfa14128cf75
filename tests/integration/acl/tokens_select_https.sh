#!/bin/bash
# With a token, an address without a scheme means HTTPS, unless it is on loopback.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$(realpath "$RK_BUILD"):$PATH
PYTHONPATH+=:$HERE/../../../clients/python env -C "$WORK" python3 -B "$HERE/implied_https.py" || fail "implied_https.py"
finish
