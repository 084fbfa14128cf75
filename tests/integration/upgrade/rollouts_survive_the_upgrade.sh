#!/bin/bash
# Programs under the previous release's `raftkv app run` and Python client take part in rollouts while their cluster is
# upgraded, and afterwards. A running rollout and a held-back change survive the upgrade.
# shellcheck source-path=SCRIPTDIR source=../apps/fleet.sh
. "$(dirname "$0")/../apps/fleet.sh"
# shellcheck source-path=SCRIPTDIR source=release.sh
. "$HERE/release.sh"

export OLD_RELEASE OLD_LEVEL NEW_RAFTKVD
NEW_RAFTKVD=$(realpath "$RAFTKVD")
PYTHONPATH+=:$HERE/../apps
RAFTKVD=$OLD_RAFTKVD scenarios_run upgraded_fleet.py
finish
