#!/bin/bash
# deposed_leader_gives_no_old_value.sh with default-read = lease. After the pause, the leader must notice that its
# lease has expired (diss. 6.4.1).
# shellcheck source-path=SCRIPTDIR source=deposed_leader_gives_no_old_value.sh
DEPOSED_FLAGS=(--default-read lease)
. "$(dirname "$0")/deposed_leader_gives_no_old_value.sh"
