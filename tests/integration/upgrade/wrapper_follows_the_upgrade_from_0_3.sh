#!/bin/bash
# wrapper_follows_the_upgrade.sh with a server of version 0.3.0, which accepts no heartbeats. `raftkv app run` falls back to
# the older protocol until the upgrade.
#
# REAL_RELEASES=1 builds that release. Otherwise this version runs at its feature level.
[ -n "${REAL_RELEASES:-}" ] || export SIMULATED_LEVEL=9
OLD_VERSION=0.3.0 exec "$(dirname "$0")/wrapper_follows_the_upgrade.sh" "$@"
