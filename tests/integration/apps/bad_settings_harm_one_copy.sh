#!/bin/bash
# Of 20 copies under `raftkv app run`, a bad setting harms one, and a good one leaves at least 15 in discovery.
# shellcheck source-path=SCRIPTDIR source=fleet.sh
. "$(dirname "$0")/fleet.sh"

scenarios_run bad_settings.py
finish
