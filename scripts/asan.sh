#!/bin/sh
# asan.sh -- runs the named tests of the working tree with AddressSanitizer and UndefinedBehaviorSanitizer.
set -eu
cd "$(dirname "$0")/.."
. scripts/lib.sh

usage='usage: scripts/asan.sh NAME...

Installs missing packages, builds in build-asan/, and runs the named tests with AddressSanitizer and
UndefinedBehaviorSanitizer. The last line of output is "N passed, N failed, N skipped". A NAME can be:

  an integration test or topic    leader_killed_under_load, snapshots
  a test of make check            base_tests, raftkv-sim-node, routes_by_tokens
  a file of unit tests            test_frame
  a unit test                     appends_follow_each_other (runs its whole file)
  a target of make help           check, check-libraries

docs/internals/testing.md lists the tests that cover each source folder. The logs are in build-asan/.
CONFIGURE_FLAGS in the environment are passed to configure.'

usage_fail() {
    printf 'asan.sh: %s\n%s\n' "$1" "$usage" >&2
    exit 2
}

[ $# -gt 0 ] || usage_fail "expected the name of a test"
for name; do
    case $name in
    -h | --help)
        echo "$usage"
        exit 0
        ;;
    '' | -* | *[!A-Za-z0-9_-]*) usage_fail "expected the name of a test, without its folder and extension: '$name'" ;;
    esac
done

# Prints the expansion of a text in the Makefile.
expand() {
    make -s --eval "expand: ; @echo $1" expand
}

# Prints the arguments of make that run the suites of a source file. A file that defines none is part of a larger
# suite, so its whole program runs.
source_runs() {
    # Automake lists the sources of the program a/b-c in a_b_c_SOURCES.
    sources="\$(\$(subst -,_,\$(subst /,_,\$p))_SOURCES)"
    for program in $(expand "\$(foreach p,\$(check_PROGRAMS),\$(if \$(filter $1,$sources),\$p))"); do
        sed -n "s|^TEST_SUITE(\(.*\))\$|check-programs ONLY=$program CK_RUN_SUITE=\1|p" "../$1" | grep . ||
            echo "check-programs ONLY=$program"
    done
}

# Prints the arguments of make that run the named test, one run on each line, or nothing if there is no such test.
name_runs() {
    program=$(expand "\$(filter %/$1,\$(check_PROGRAMS))")
    script=$(expand "\$(filter %/$1 %/$1.sh %/$1.py,\$(dist_check_SCRIPTS))")
    if [ "$1" = check ]; then
        echo check
    elif [ -n "$program" ]; then
        echo "check-programs ONLY=$program"
    elif [ -n "$script" ]; then
        echo "check TESTS=$script" # builds all test programs, because a script may run one
    elif find ../tests/integration -mindepth 2 -type f -perm -u+x | grep -qE "integration/($1/|[^/]*/$1\.(sh|py))"; then
        echo "check-integration ONLY=$1"
    elif ../scripts/make-help .. | grep -o '^  check[^ ]*' | grep -qx "  $1"; then
        echo "$1"
    else
        for file in $(cd .. && find tests -name "$1.c" && grep -rlF --include='*.c' "START_TEST($1)" tests); do
            source_runs "$file"
        done
    fi
}

scripts/bootstrap.sh asan
tools_enable
asan_configure
cd build-asan
# Otherwise the messages of a regeneration would appear in the output of expand().
quietly build.log make -s Makefile

# A misspelled name is reported before the build, which can take minutes.
for name; do
    name_runs "$name" | grep . || usage_fail "no such test: '$name'"
done >runs

say "build"
quietly build.log make -s -j"$(cores)" all

: >counts
while read -r run; do
    say "make $run"
    status=0
    tests_forget .
    # shellcheck disable=SC2086 # a target and its variables
    quietly run.log make -s -k -j"$(cores)" $run </dev/null || status=1
    grep '^SKIP' run.log || true
    # Most targets print a summary line, make check leaves its results in files, and a simulator counts as one test.
    { counts_in run.log | tail -n 1 | grep . || tests_count . | grep -vx '0 0 0' || echo "$((!status)) $status 0"; } |
        counts_report $status | counts_in >>counts
done <runs
counts_report 0 <counts
