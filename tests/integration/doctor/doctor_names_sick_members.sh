#!/bin/bash
# raftkv doctor, top and status name the faults of members, disks, links and clocks.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source-path=SCRIPTDIR source=lib.sh
. "$HERE/lib.sh"

doctor_run members
finish
