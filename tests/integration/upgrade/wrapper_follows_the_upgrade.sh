#!/bin/bash
# `raftkv app run` works with a server of the previous release, and keeps its program running when that is upgraded.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source-path=SCRIPTDIR source=release.sh
. "$HERE/release.sh"

export OLD_RELEASE OLD_LEVEL NEW_RAFTKVD
NEW_RAFTKVD=$(realpath "$RAFTKVD")
PYTHONPATH+=:$HERE/../apps
RAFTKVD=$OLD_RAFTKVD python_run "$HERE/upgraded_wrapper.py"
finish
