#!/bin/bash
# Rollouts to 20 copies keep their guarantees when the leader is killed in each phase.
# shellcheck source-path=SCRIPTDIR source=fleet.sh
. "$(dirname "$0")/fleet.sh"

scenarios_run killed_leaders.py
finish
