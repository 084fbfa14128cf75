#!/bin/bash
# Nodes keep their own backups and limit their logs, and raftkv doctor names what would prevent a failover or a restore.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source-path=SCRIPTDIR source=lib.sh
. "$HERE/lib.sh"

doctor_run upkeep
finish
