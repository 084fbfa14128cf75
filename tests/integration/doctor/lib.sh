# lib.sh -- runs a Python file of this folder. Source it after ../lib.sh.
# shellcheck shell=bash

# Cases that need the shim are skipped under a sanitizer, which must be loaded first.
doctor_run() {
    local shim=$RK_BUILD/tests/integration/faults/shim.so
    if [ "$SLOW" = 1 ] && [ -f "$shim" ]; then
        SHIM=$(realpath "$shim")
    fi
    env -C "$WORK" SHIM="${SHIM:-}" RAFTKVD="$(realpath "$RAFTKVD")" RAFTKV="$(realpath "$RK_BUILD/raftkv")" \
        PYTHONPATH="$PYTHONPATH:$TESTS_DIR/integration/faults" python3 "$HERE/$1.py" "${@:2}" || fail "$1.py"
}
