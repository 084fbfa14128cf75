#!/bin/bash
# A cluster of the previous release, which is built from the git history, is upgraded and downgraded. It keeps its
# history, schemas, tokens, services, locks, secret prefixes and apps, with a paused and a held-back rollout.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

OLD_COMMIT=9cf4c7c2767dea0e38782cf67cae654a78749dff # version 0.3.0
OLD_LEVEL=9
OLD_RAFTKVD=$RK_BUILD/tests/integration/releases/$OLD_COMMIT/raftkvd
[ -x "$OLD_RAFTKVD" ] || "$TESTS_DIR/../scripts/build-release.sh" $OLD_COMMIT "${OLD_RAFTKVD%/*}"
case $? in
0) ;;
77) skip "the git history lacks the previous release" ;;
*) fail "cannot build the previous release" ;;
esac
# shellcheck source-path=SCRIPTDIR source=rolling.sh
. "$HERE/rolling.sh"

upgrade_and_downgrade
grep -q "RK_FEATURE_LEVEL_MAX = $OLD_LEVEL," "$TESTS_DIR/../src/base/limits.h" ||
    fail "there is a new feature level: replace this check with expect_no_downgrade_after"
expect_no_damage
finish
