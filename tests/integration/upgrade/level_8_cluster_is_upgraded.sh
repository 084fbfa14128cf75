#!/bin/bash
# A cluster of version 0.2.0 keeps its history, schemas, tokens, services and locks through upgrades and downgrades.
# After an app has been defined, that version rejects the data directory without damaging it.
#
# OLD_RAFTKVD names the raftkvd of commit 6522534. Without it, this version runs at that release's feature level.
# shellcheck disable=SC2317 # wait_for calls the conditions
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

OLD_LEVEL=8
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
