#!/bin/bash
# `raftkv reload` and `raftkv status` cover a member that runs 0.4.0, and say what it cannot report.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"
OLD_VERSION=0.4.0
# shellcheck source-path=SCRIPTDIR source=release.sh
. "$HERE/release.sh"

tls_run reloading "$OLD_RAFTKVD"
finish
