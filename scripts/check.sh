#!/bin/sh
# check.sh -- builds and tests RaftKV, starting from a Debian system that has only the toolchains.
set -eu
cd "$(dirname "$0")/.."
. scripts/lib.sh

usage='usage: scripts/check.sh [--quick | --all]

Installs missing packages and builds in build/. Then runs all unit tests, a short run of each
simulator, and a test of each main feature on a real cluster.
The last line of output is "N passed, N failed, N skipped".

  --quick   leave out the tests on real clusters
  --all     also run the long simulations, the repository checks and all integration tests,
            some of which build earlier releases

CONFIGURE_FLAGS in the environment are passed to configure.
SKIP_INTEGRATION=1 leaves out the integration tests, also with --all.'

packages='test' all=''
case $#:${1:-} in
0:) ;;
1:--quick) SKIP_INTEGRATION=1 ;;
1:--all) packages='' all=yes ;;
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
scripts/bootstrap.sh "$packages"
tools_enable
tree_build build
cd build

tests_forget .
say "build the tests"
with_progress build-tests.log make -s -j"$(cores)" check TESTS= || counts_report 1 </dev/null

# Many tests wait for timers, so two run on each core, and the targets run at the same time.
targets_run() {
    say "make $*"
    with_progress "$1.log" make -s -k -j$((2 * $(cores) + $# - 1)) "$@" || status=1
}

status=0
if [ -n "$all" ]; then
    targets_run check
    [ -n "${SKIP_INTEGRATION:-}" ] || targets_run check-integration
elif [ -n "${SKIP_INTEGRATION:-}" ]; then
    targets_run check-quick
else
    targets_run check-quick check-features
fi
say "$(($(date +%s) - started)) s"
tests_count . | counts_report $status
