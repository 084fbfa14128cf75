#!/bin/bash
# A cluster of version 0.3.0 keeps its history, schemas, tokens, services, locks, secret prefixes and apps through
# upgrades and downgrades. Once an app has changed without a limit on the feature level, that version rejects the data
# directory without damaging it.
#
# REAL_RELEASES=1 builds that release, or OLD_RAFTKVD names its raftkvd. Otherwise this version runs at its feature level.
# shellcheck disable=SC2317 # wait_for calls the conditions
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

OLD_VERSION=0.3.0 OLD_LEVEL=9
# shellcheck source-path=SCRIPTDIR source=release.sh
[ -z "${REAL_RELEASES:-}" ] || . "$HERE/release.sh"
# shellcheck source-path=SCRIPTDIR source=rolling.sh
. "$HERE/rolling.sh"

merge_raises_the_level() {
    as "$ROOT" 200 PUT 1 kv/mail.yaml -d "pool: 0 # $RANDOM"
    as "$ROOT" 200 GET 1 app/mail
    as "$ROOT" 200 GET 1 status/node
    [ "$(jq .feature_level <<<"$BODY")" -gt "$OLD_LEVEL" ]
}

LIMITED_NODE=2
upgrade_and_downgrade
expect_no_downgrade_after merge_raises_the_level
expect_no_damage
finish
