#!/bin/bash
# raftkv doctor finds a secured cluster healthy, names its weaknesses, and respects ACLs.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source-path=SCRIPTDIR source=lib.sh
. "$HERE/lib.sh"

doctor_run secured
finish
