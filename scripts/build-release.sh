#!/bin/sh
# build-release.sh COMMIT DIR -- builds raftkvd and raftkv of an earlier commit, without optimization, and puts them
# into the new directory DIR, which appears only when it is complete. The commit's Python client, if any, becomes
# DIR/python (the library) or DIR/app_client.py (version 0.3.0). DIR/source has its libraries with their test programs.
# Exits with 77 if the history lacks the commit, as in a tarball or a shallow clone. RK_GIT_DIR names the repository
# if this tree was exported from one.
set -eu
top=$(cd "$(dirname "$0")/.." && pwd)
# shellcheck source-path=SCRIPTDIR source=lib.sh
. "$top/scripts/lib.sh"

[ $# -eq 2 ] || die "usage: build-release.sh COMMIT DIR"
commit=$1 output=$(realpath -m -- "$2") repository=${RK_GIT_DIR:-$top/.git}
[ ! -e "$output" ] || die "$output already exists"

# git exits with 1 for a missing commit. Any other failure must not turn into a skipped test.
status=1
if [ -e "$repository" ]; then
    git --git-dir="$repository" rev-parse -q --verify "$commit^{commit}" >/dev/null && status=0 || status=$?
fi
[ "$status" -le 1 ] || die "cannot read $repository"
[ "$status" -eq 0 ] || { echo "the git history lacks commit $commit" >&2; exit 77; }

mkdir -p "${output%/*}"
work=$(mktemp -d "$output-XXXXXX")
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM HUP
git --git-dir="$repository" archive -o "$work/source.tar" "$commit"
cd "$work"
tar -xf source.tar
mkdir build programs
cd build
unset MAKEFLAGS srcdir # they belong to the build that runs the test
quietly autoreconf.log autoreconf -fi ..
# Releases up to 0.10.0 rely on an initializer to zero a whole union, which GCC does only on request since version 15.
quietly configure.log ../configure --without-tests --disable-dependency-tracking CC=gcc \
    CFLAGS='-O0 -pipe -fzero-init-padding-bits=unions'
quietly build.log make -s -j"$(cores)" raftkvd raftkv
mv raftkvd raftkv ../programs
[ ! -f ../docs/guides/app_client.py ] || mv ../docs/guides/app_client.py ../programs
if [ -d ../clients/python ]; then
    mkdir ../programs/source
    tar -C ../programs/source -xf ../source.tar clients tests/libraries
    ln -s source/clients/python ../programs
fi
mv -T ../programs "$output"
