#!/bin/bash
# Every recorded log replays to the states that tests/data/replay-digests.txt lists. A difference means that a change has
# altered the rules of a released feature level, so that an upgraded member would diverge from the others.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

REPLAY=$(realpath "$RK_BUILD")/tests/integration/upgrade/replay
cd "$TESTS_DIR/data" || fail "no test data"

for archive in directories/*.tar.gz releases/*.tar.gz; do
    name=${archive%.tar.gz} keys=()
    rm -rf "$WORK/old"
    mkdir "$WORK/old"
    tar -xzf "$archive" --no-same-owner -C "$WORK/old" || fail "cannot unpack $archive"
    [ ! -f "$WORK/old/keys" ] || keys=("$WORK/old/keys")
    [ ! -f "$name.keys" ] || keys=("$name.keys")
    digests=$("$REPLAY" "$(find "$WORK/old" -name raft.db -printf %h)" "${keys[@]}") || fail "cannot replay $archive"
    echo "$name $digests" >>"$WORK/digests"
done
diff <(grep -v '^#' replay-digests.txt | LC_ALL=C sort) <(LC_ALL=C sort "$WORK/digests") ||
    fail "the expected digests (<) differ from those of this version (>)"
finish
