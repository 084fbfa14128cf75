#!/bin/sh
# install.sh DIRECTORY -- installs the tools in package-lock.json into DIRECTORY/node_modules, unless they are
# already there. Exits with status 77 and prints the reason if this machine cannot run them.
set -eu
here=$(cd "$(dirname "$0")" && pwd)

if ! command -v npm >/dev/null || ! printf 'v26\n%s\n' "$(node --version)" | sort -C -V; then
    echo "needs npm and Node.js 26 or later"
    exit 77
fi
exec "$here/../../scripts/npm-install.sh" "$here" "$1"
