#!/bin/bash
# `raftkv app run` works with a server of the previous release, and keeps its program running when that is upgraded.
# With SIMULATED_LEVEL, this version runs at that feature level instead.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

if [ -z "${SIMULATED_LEVEL:-}" ]; then
    # shellcheck source-path=SCRIPTDIR source=release.sh
    . "$HERE/release.sh"
else
    OLD_LEVEL=$SIMULATED_LEVEL OLD_RELEASE=$(realpath "$RK_BUILD") OLD_RAFTKVD=$WORK/raftkvd
    printf '#!/bin/bash\nexec %q "$@" --feature-level-max %d\n' "$(realpath "$RAFTKVD")" "$OLD_LEVEL" >"$OLD_RAFTKVD"
    chmod +x "$OLD_RAFTKVD"
fi

export OLD_RELEASE OLD_LEVEL NEW_RAFTKVD
NEW_RAFTKVD=$(realpath "$RAFTKVD")
PATH=$(realpath "$RK_BUILD"):$PATH
PYTHONPATH+=:$HERE/../apps
TMPDIR=$WORK python3 -B "$HERE/upgraded_wrapper.py" "$OLD_RAFTKVD" "$@" || fail "upgraded_wrapper.py"
finish
