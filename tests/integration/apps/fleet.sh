# fleet.sh -- sourced by the tests that use fleet.py.
# shellcheck shell=bash source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

# scenarios_run FILE: the Python file starts its own nodes and programs, which end with it.
scenarios_run() {
    env -C "$WORK" RK_BUILD="$(realpath "$RK_BUILD")" python3 "$HERE/$1" \
        "$(realpath "$RAFTKVD")" --http-threads 2 "${TEST_FLAGS[@]}" &
    CHILDREN+=($!)
    wait $! || fail "$1"
    unset 'CHILDREN[-1]'
}
