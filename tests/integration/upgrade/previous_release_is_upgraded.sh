#!/bin/bash
# A cluster of the previous release, which is built from the git history, is upgraded and downgraded. It keeps its
# history, schemas, tokens, services, locks, secret prefixes and apps, with a paused and a held-back rollout. Once an app
# has changed without a limit on the feature level, that release rejects the data directory without damaging it.
# shellcheck disable=SC2317 # wait_for calls the conditions
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source-path=SCRIPTDIR source=release.sh
. "$HERE/release.sh"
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
