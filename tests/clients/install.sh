#!/bin/sh
# install.sh DIRECTORY -- installs the npm package "consul", at the version in package.json, and its dependencies
# into DIRECTORY/node_modules if missing. Uses npm's configured registry. Exits with 0 on success, or prints the
# reason and exits with 77 if the package is unavailable.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
into=$1

# Tests that run at the same time share the directory.
mkdir -p "$into"
exec 9<"$into"
flock 9

[ -d "$into/node_modules/consul" ] && cmp -s "$here/package.json" "$into/package.json" && exit 0
command -v node >/dev/null || { echo "node is not installed"; exit 77; }
command -v npm >/dev/null || { echo "npm is not installed"; exit 77; }
rm -rf "$into/node_modules"
cp -f "$here/package.json" "$into/package.json"
if ! (cd "$into" && timeout 90 npm install --silent --ignore-scripts --no-audit --no-fund --no-package-lock \
    --fetch-retries 1 --fetch-timeout 20000 </dev/null >npm.log 2>&1); then
    rm -f "$into/package.json"
    echo "npm does not reach its registry"
    exit 77
fi
