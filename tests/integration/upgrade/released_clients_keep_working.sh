#!/bin/bash
# The CLI and the libraries of the two previous releases work with today's server, and today's CLI works with their
# servers.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

command -v go >/dev/null || note "the Go library is not tested, because Go is not installed"
mapfile -t versions < <(grep -om 2 '^[0-9][^ ]*' "$TESTS_DIR/releases.txt")
for OLD_VERSION in "${versions[@]}"; do
    # shellcheck source-path=SCRIPTDIR source=release.sh
    . "$HERE/release.sh"
    python3 "$HERE/released_clients.py" "$RAFTKVD" "$OLD_RELEASE/raftkv" "$OLD_RELEASE/source" ||
        fail "the clients of $OLD_VERSION with today's server"
    python3 "$HERE/released_clients.py" "$OLD_RAFTKVD" "$RK_BUILD/raftkv" ||
        fail "today's CLI with the server of $OLD_VERSION"
done
finish
