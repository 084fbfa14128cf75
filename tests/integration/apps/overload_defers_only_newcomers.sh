#!/bin/bash
# While a follower's handshake queue is stuck, it defers newcomers, serves running instances, and no TTL expires.
# shellcheck source-path=SCRIPTDIR source=fleet.sh
. "$(dirname "$0")/fleet.sh"

scenarios_run overload.py
finish
