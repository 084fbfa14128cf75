#!/bin/bash
# Clients fill the disks of two of three members. No member exits, and deleting keys ends the shortage. Needs root.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

for i in 1 2; do
    mkdir "$WORK/disk$i"
    mount -t tmpfs -o size=128m raftkv-it "$WORK/disk$i" || skip "needs permission to mount a tmpfs"
    MOUNTS+=("$WORK/disk$i")
done
python3 "$HERE/full_disks.py" "$RAFTKVD" "$WORK" || fail full_disks.py
finish
