# release.sh -- sourced after lib.sh. Builds the previous release from the git history into OLD_RELEASE, or skips the test.
# shellcheck shell=bash disable=SC2034 # the variables are for the tests

OLD_COMMIT=9cf4c7c2767dea0e38782cf67cae654a78749dff # version 0.3.0
OLD_LEVEL=9
OLD_RELEASE=$(realpath "$RK_BUILD")/tests/integration/releases/$OLD_COMMIT
OLD_RAFTKVD=$OLD_RELEASE/raftkvd

mkdir -p "${OLD_RELEASE%/*}"
(
    flock 9 || exit # another test may be building it
    [ ! -f "$OLD_RELEASE/app_client.py" ] || exit 0
    rm -rf "$OLD_RELEASE"
    "$TESTS_DIR/../scripts/build-release.sh" $OLD_COMMIT "$OLD_RELEASE"
) 9>"$OLD_RELEASE.lock"
case $? in
0) ;;
77) skip "the git history lacks the previous release" ;;
*) fail "cannot build the previous release" ;;
esac
