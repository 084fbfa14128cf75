#!/bin/bash
# Healthy instances send synthetic request counts to three members, and the leader judges candidates by them.
# shellcheck source-path=SCRIPTDIR source=fleet.sh
. "$(dirname "$0")/fleet.sh"

scenarios_run request_counts.py
finish
