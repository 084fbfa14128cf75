#!/bin/bash
# The CLI, the proxy and the libraries of the previous release work with today's server at its highest feature level, and
# today's CLI and proxy work with that release's server.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source-path=SCRIPTDIR source=release.sh
. "$HERE/release.sh"

command -v go >/dev/null || note "the Go library is not tested, because Go is not installed"
python3 "$HERE/released_clients.py" "$RAFTKVD" "$OLD_RELEASE/raftkv" "$OLD_RELEASE/source" ||
    fail "the clients of $OLD_VERSION with today's server"
python3 "$HERE/released_clients.py" "$OLD_RAFTKVD" "$RK_BUILD/raftkv" ||
    fail "today's CLI with the server of $OLD_VERSION"
finish
