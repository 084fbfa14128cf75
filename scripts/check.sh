#!/bin/sh
# check.sh -- builds and tests RaftKV, starting from a bare Debian system.
set -eu
cd "$(dirname "$0")/.."
. scripts/lib.sh

usage='usage: scripts/check.sh [--quick]

Installs missing packages, builds in build/, and runs make check and the integration tests.
The last line of output is "N passed, N failed, N skipped".

  --quick   build in build-quick/ without link-time optimization, and leave out
            the integration tests and the slowest tests of make check

CONFIGURE_FLAGS in the environment are passed to configure.
SKIP_INTEGRATION=1 leaves out only the integration tests.'

case $#:${1:-} in
0:) target=check directory=build ;;
1:--quick)
    # Its own directory keeps the slower raftkvd from being installed or measured.
    target=check-quick directory=build-quick CONFIGURE_FLAGS="--disable-lto ${CONFIGURE_FLAGS:-}"
    ;;
1:-h | 1:--help)
    echo "$usage"
    exit 0
    ;;
*)
    printf 'check.sh: invalid arguments: %s\n%s\n' "$*" "$usage" >&2
    exit 2
    ;;
esac

started=$(date +%s)
scripts/bootstrap.sh
tree_build $directory
cd $directory

status=0
tests_forget .
say "make $target"
# Many tests wait for timers, so two run on each core.
quietly check.log make -s -k -j$((2 * $(cores))) $target || status=1
grep '^SKIP' check.log || true
if [ $target = check ] && [ -z "${SKIP_INTEGRATION:-}" ]; then
    say "make check-integration"
    quietly integration.log make -s check-integration || status=1
    grep '^SKIP' integration.log || true
fi
say "$(($(date +%s) - started)) s"
tests_count . | counts_report $status
