#!/bin/sh
# package.sh [--build DIR] [--output DIR] [--suffix TEXT] -- makes raftkv_VERSION_ARCH.deb on Debian 12 or 13,
# from a clone or the tarball. Any user may run it; it installs nothing, and says what is missing.
#
#   --build DIR     packs what is built in DIR; without it, all is built anew with Debian's flags and --enable-lto
#   --output DIR    where the package goes; the default is the current directory
#   --suffix TEXT   appended to the version of configure.ac: +site1, ~rc1
#
# The compiler is GCC 16, which Debian lacks: the `gcc` on PATH, or CC.
# Also from the environment: DEB_BUILD_OPTIONS, SOURCE_DATE_EPOCH, and DEBFULLNAME and DEBEMAIL as maintainer.
set -eu
top=$(cd "$(dirname "$0")/.." && pwd)
# shellcheck source-path=SCRIPTDIR source=lib.sh
. "$top/scripts/lib.sh"

build='' output=$(pwd) suffix=''
usage="usage: package.sh [--build DIR] [--output DIR] [--suffix TEXT]"
while [ $# -gt 0 ]; do
    [ $# -ge 2 ] || die "$usage"
    case $1 in
    --build) build=$(realpath -m -- "$2") ;;
    --output) output=$(realpath -m -- "$2") ;;
    --suffix) suffix=$2 ;;
    *) die "$usage" ;;
    esac
    shift 2
done
version=$(sed -n 's/^AC_INIT(\[raftkv\], \[\([^]]*\)\].*/\1/p' "$top/configure.ac")$suffix
maintainer="${DEBFULLNAME:-The RaftKV project} <${DEBEMAIL:-packages@raftkv.invalid}>"

arguments_check() {
    case $suffix in
    *[!A-Za-z0-9.+~]*) die "--suffix: only letters, digits and . + ~ are allowed" ;;
    esac
    { [ -d "$output" ] && [ -w "$output" ]; } || die "--output: cannot write into $output"
    [ -n "$build" ] || return 0
    [ -f "$build/config.h" ] || die "--build: configure has not run in $build"
    if grep -qE '^(SAN_CFLAGS = *-|#define RK_TEST_HOOKS)' "$build/Makefile" "$build/config.h"; then
        die "--build: $build has sanitizers, coverage or test hooks, which are not for use"
    fi
}

tools_check() {
    command -v dpkg-query >/dev/null || die "this needs Debian"
    # shellcheck disable=SC2046 # a list of words
    missing=$(packages_missing debhelper libc6-dev pkgconf \
        $(grep -oE '[a-z0-9-]+-dev\b' "$top/deploy/debian/control"))
    [ -z "$missing" ] || die "first run: apt-get install $missing"
}

# Use the time of the sources instead of the build time, to keep the package reproducible.
source_time() {
    { [ -e "$top/.git" ] && git -C "$top" log -1 --format=%ct 2>/dev/null; } || stat -c %Y "$top/CHANGELOG.md"
}

changelog() {
    codename=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
    printf 'raftkv (%s) %s; urgency=medium\n\n  * See /usr/share/doc/raftkv/CHANGELOG.md.\n\n -- %s  %s\n' \
        "$version" "${codename:-unstable}" "$maintainer" "$(date -u -R -d "@${SOURCE_DATE_EPOCH:-$(source_time)}")"
}

lay_out() {
    cp -R "$top/deploy/debian" debian
    chmod -R u+w debian
    awk -v name="$maintainer" '/^Maintainer:/ { $0 = "Maintainer: " name } 1' \
        "$top/deploy/debian/control" >debian/control
    changelog >debian/changelog
    ln -s "$top" source
    if [ -n "$build" ]; then ln -s "$build" build; else mkdir build; fi
}

arguments_check
tools_check
umask 022
work=$(mktemp -d "${TMPDIR:-/tmp}/raftkv-package-XXXXXX")
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM HUP
[ -x "$top/configure" ] || (cd "$top" && autoreconf -fi)
mkdir "$work/raftkv"
cd "$work/raftkv"
lay_out
say "building raftkv $version"
export DEB_RULES_REQUIRES_ROOT=no # debhelper heeds the field in debian/control only with this
DEB_BUILD_OPTIONS="parallel=$(cores) terse noautodbgsym ${DEB_BUILD_OPTIONS:-}" make -f debian/rules binary \
    >"$work/log" 2>&1 || { tail -n 40 "$work/log" >&2; die "the build failed"; }
package=raftkv_${version}_$(dpkg --print-architecture).deb
mv "$work/$package" "$output/"
say "$output/$package"
