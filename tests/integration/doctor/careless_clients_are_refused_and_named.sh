#!/bin/bash
# A client that takes too many connections is refused, the others are served, and raftkv doctor names it.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source-path=SCRIPTDIR source=lib.sh
. "$HERE/lib.sh"

doctor_run careless
finish
