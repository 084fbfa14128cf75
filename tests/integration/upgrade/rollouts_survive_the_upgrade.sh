#!/bin/bash
# Programs under the previous release's `raftkv app run` and Python client take part in rollouts while their encrypted
# cluster is upgraded under load, and afterwards. A running rollout and a held-back change survive the upgrade.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source-path=SCRIPTDIR source=release.sh
. "$HERE/release.sh"

export OLD_RELEASE OLD_LEVEL NEW_RAFTKVD
NEW_RAFTKVD=$(realpath "$RAFTKVD")
"$OLD_RELEASE/raftkv" encryption init "$WORK/keys" || fail "no encryption key"
TEST_FLAGS+=(--encryption-key-file "$WORK/keys")
PYTHONPATH+=:$HERE/../apps
RAFTKVD=$OLD_RAFTKVD python_run "$HERE/upgraded_fleet.py"
finish
