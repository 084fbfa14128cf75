#!/bin/bash
# raftkv doctor names a disk that fills up. Needs root.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

small_disk_mount 32m
python_run "$HERE/disk_space.py"
finish
