#!/bin/bash
# Repeated bad changes, a promotion that stalls, --now, and a rollback to a version that no longer works.
# shellcheck source-path=SCRIPTDIR source=fleet.sh
. "$(dirname "$0")/fleet.sh"

scenarios_run incidents.py
finish
