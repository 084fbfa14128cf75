#!/bin/bash
# raftkv doctor does not call a cluster healthy while a member cannot report its problems.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source-path=SCRIPTDIR source=lib.sh
. "$HERE/lib.sh"

releases=()
for OLD_VERSION in 0.4.0 0.3.0; do
    # shellcheck source-path=SCRIPTDIR source=../upgrade/release.sh
    . "$HERE/../upgrade/release.sh"
    releases+=("$OLD_RAFTKVD")
done
doctor_run old_members "${releases[@]}"
finish
