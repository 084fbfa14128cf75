#!/bin/sh
# install.sh DIRECTORY -- installs the tools in package-lock.json into DIRECTORY/node_modules, unless they are
# already there. Exits with status 77 and prints the reason if this machine cannot run them.
# After editing package.json, run: npm install --package-lock-only --omit-lockfile-registry-resolved
set -eu
here=$(cd "$(dirname "$0")" && pwd)

if ! command -v npm >/dev/null || ! printf 'v20.19\n%s\n' "$(node --version)" | sort -C -V; then
    echo "needs npm and Node.js 20.19 or later"
    exit 77
fi
mkdir -p "$1"
cd "$1"
cmp -s "$here/package-lock.json" node_modules/.installed && exit 0
cp -f "$here/package.json" "$here/package-lock.json" .
npm ci --ignore-scripts --no-audit --no-fund --no-update-notifier </dev/null
cp package-lock.json node_modules/.installed
