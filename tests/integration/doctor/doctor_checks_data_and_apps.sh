#!/bin/bash
# raftkv doctor on single nodes: open ports, backups, the size of the data, clients and apps.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source-path=SCRIPTDIR source=lib.sh
. "$HERE/lib.sh"

doctor_run single
finish
