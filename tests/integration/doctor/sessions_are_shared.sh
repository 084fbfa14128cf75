#!/bin/bash
# The client that holds most sessions is refused, the others go on, and raftkv doctor names it.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source-path=SCRIPTDIR source=lib.sh
. "$HERE/lib.sh"

doctor_run sessions
finish
