#!/bin/sh
# npm-install.sh SOURCE DIRECTORY -- installs the packages in SOURCE/package-lock.json into DIRECTORY/node_modules,
# unless they are already there.
# After editing package.json, run: npm install --package-lock-only --omit-lockfile-registry-resolved
set -eu
source=$(cd "$1" && pwd)

mkdir -p "$2"
cd "$2"
# Tests that run at the same time share the directory.
exec 9<.
flock 9
cmp -s "$source/package-lock.json" node_modules/.installed && exit 0
cp -f "$source/package.json" "$source/package-lock.json" .
npm ci --ignore-scripts --no-audit --no-fund --no-update-notifier </dev/null
cp package-lock.json node_modules/.installed
