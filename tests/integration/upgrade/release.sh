# release.sh -- sourced after lib.sh. Builds the release OLD_VERSION, by default the previous one, from the git history
# into OLD_RELEASE, or skips the test.
# shellcheck shell=bash disable=SC2034 # the variables are for the tests

# Newest first: .ci/stages.sh takes the first commit in this file as the previous release.
case ${OLD_VERSION:=0.6.0} in
0.6.0) OLD_COMMIT=39aa53c1a21e1e8e0b8135ee5d38ecb766ff2efd OLD_LEVEL=12 ;;
0.5.0) OLD_COMMIT=4ea34e436353e13ebf85c3076357babf092e1dda OLD_LEVEL=11 ;;
0.4.0) OLD_COMMIT=f24303a6ddf19b7dec70ae7f9ca4d0444003e666 OLD_LEVEL=10 ;;
0.3.0) OLD_COMMIT=9cf4c7c2767dea0e38782cf67cae654a78749dff OLD_LEVEL=9 ;;
0.2.0) OLD_COMMIT=6522534b7a620433b408d99a0719d9511e3342f4 OLD_LEVEL=8 ;;
0.1.0-level-4) OLD_COMMIT=cffbc2045a85002dd5eb4ca103855fe9553340ed OLD_LEVEL=4 ;;
0.1.0) OLD_COMMIT=ba994c3cf3406276c368b829cb3d79d292cc5cad OLD_LEVEL=2 ;;
*) fail "unknown release: $OLD_VERSION" ;;
esac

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
