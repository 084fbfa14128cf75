#!/bin/bash
# Waiting for, promoting, aborting, retrying and rolling back a rollout, repeating a sync, and restoring a backup.
# shellcheck source-path=SCRIPTDIR source=fleet.sh
. "$(dirname "$0")/fleet.sh"

scenarios_run controls.py
finish
