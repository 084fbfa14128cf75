#!/bin/bash
# One request registers an instance, keeps it alive and brings it its versions, on a secured cluster of three nodes.
# shellcheck source-path=SCRIPTDIR source=fleet.sh
. "$(dirname "$0")/fleet.sh"

scenarios_run heartbeats.py
finish
