#!/bin/bash
# Of 20 programs that use reports instead of heartbeats, a bad setting harms one, and a good one restarts none.
# shellcheck source-path=SCRIPTDIR source=fleet.sh
. "$(dirname "$0")/fleet.sh"

scenarios_run python_clients.py
finish
