#!/bin/bash
# A cluster of version 0.2.0 keeps its history, schemas, tokens, services and locks through upgrades and downgrades.
# After an app has been defined, that version rejects the data directory without damaging it.
#
# REAL_RELEASES=1 builds that release, or OLD_RAFTKVD names its raftkvd. Otherwise this version runs at its feature level.
# shellcheck disable=SC2317 # wait_for calls the conditions
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

OLD_VERSION=0.2.0 OLD_LEVEL=8
# shellcheck source-path=SCRIPTDIR source=release.sh
[ -z "${REAL_RELEASES:-}" ] || . "$HERE/release.sh"
# shellcheck source-path=SCRIPTDIR source=rolling.sh
. "$HERE/rolling.sh"

app_is_defined() {
    http PUT "$(url 1)/v1/apps/definition/web" -H "X-Consul-Token: $ROOT" -d '{"Layers": [{"Name": "app/conf/"}]}'
    [ "$STATUS" = 200 ]
}

upgrade_and_downgrade
expect_no_downgrade_after app_is_defined
expect_no_damage
finish
