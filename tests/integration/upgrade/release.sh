# release.sh -- sourced after lib.sh. Builds the release OLD_VERSION, by default the previous one, from the git history
# into OLD_RELEASE, or skips the test.
# shellcheck shell=bash disable=SC2034 # the variables are for the tests

release_row=$(grep -m 1 "^${OLD_VERSION:-[0-9.]*} " "$TESTS_DIR/releases.txt") || fail "unknown release: $OLD_VERSION"
read -r OLD_VERSION OLD_COMMIT OLD_LEVEL <<<"$release_row"

# The programs are cached for as long as the recipe and the system, whose libraries they load, stay the same.
release_directory() (
    # shellcheck source=/dev/null # otherwise ShellCheck takes its variables for those of the tests
    . "$TESTS_DIR/../scripts/lib.sh"
    cache=$(cache_directory)/releases
    { mkdir -p "$cache" && [ -w "$cache" ]; } 2>/dev/null || cache=$(realpath "$RK_BUILD")/tests/integration/releases
    echo "$cache/$OLD_COMMIT-$HOSTTYPE-$(cat "$TESTS_DIR/../scripts/build-release.sh" /etc/os-release | sha256sum | cut -c -8)"
)
OLD_RELEASE=$(release_directory)
OLD_RAFTKVD=$OLD_RELEASE/raftkvd

mkdir -p "${OLD_RELEASE%/*}"
(
    flock 9 || exit # another test may be building it
    [ -d "$OLD_RELEASE" ] || "$TESTS_DIR/../scripts/build-release.sh" "$OLD_COMMIT" "$OLD_RELEASE"
) 9>"$OLD_RELEASE.lock"
case $? in
0) ;;
77) skip "the git history lacks release $OLD_VERSION" ;;
*) fail "cannot build release $OLD_VERSION" ;;
esac
