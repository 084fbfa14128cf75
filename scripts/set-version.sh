#!/bin/sh
# set-version.sh X.Y.Z -- sets the version in configure.ac, which programs, tarball and package take it from,
# and in the files that are used without a build. `make check` fails where one of them differs.
set -eu
cd "$(dirname "$0")/.."
. scripts/lib.sh

{ [ $# -eq 1 ] && expr "x$1" : 'x[0-9]\+\.[0-9]\+\.[0-9]\+$' >/dev/null; } || die "usage: set-version.sh X.Y.Z"
old=$(sed -n 's/^AC_INIT(\[raftkv\], \[\([^]]*\)\].*/\1/p' configure.ac | sed 's/\./\\./g')
sed -i "/^AC_INIT/s/$old/$1/" configure.ac
sed -i "s/raftkv:$old/raftkv:$1/g" deploy/Dockerfile deploy/*.yaml deploy/helm/values.yaml \
    docs/guides/kubernetes.md docs/guides/programs.md docs/operations/installing.md
sed -i "/ersion: /s/$old/$1/" deploy/helm/Chart.yaml
sed -i "/^version = /s/$old/$1/" clients/python/pyproject.toml
# Descriptions that mention a release must keep its number.
sed -i -E "/^ *version: |^ *RaftKV $old\$|\"[^\"]*${old}[^\"]*\"/s/([ \"])$old([^.0-9]|\$)/\\1$1\\2/g" openapi.yaml
python3 scripts/api_docs.py openapi.yaml docs/reference
