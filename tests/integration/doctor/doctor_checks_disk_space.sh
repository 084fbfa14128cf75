#!/bin/bash
# raftkv doctor names a disk that fills up. Needs root.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source-path=SCRIPTDIR source=lib.sh
. "$HERE/lib.sh"

small_disk_mount 32m
doctor_run disk_space
finish
