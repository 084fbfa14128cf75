#!/bin/bash
# A cluster of the previous release, which is built from the git history, is upgraded and downgraded while feature-level-max
# holds it at that release's level. It keeps its history, schemas, tokens, services, locks, secret prefixes and apps, with a
# paused and a held-back rollout. Without the setting, the level rises by itself, and the previous release then rejects the data
# directory without changing it.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source-path=SCRIPTDIR source=versions.sh
. "$HERE/versions.sh"
# shellcheck source-path=SCRIPTDIR source=rolling.sh
. "$HERE/rolling.sh"

# shellcheck disable=SC2317 # wait_for calls it
has_level() { # LEVEL
    as "$ROOT" 200 GET 3 status/node
    [ "$(jq .feature_level <<<"$BODY")" = "$1" ]
}

LIMITED_NODE=2
upgrade_and_downgrade
has_level "$OLD_LEVEL" || fail "feature-level-max has not held the level: $BODY"

node_stop $LIMITED_NODE
version_start new $LIMITED_NODE
cluster_wait
wait_for 20 "feature level $NEW_LEVEL" has_level "$NEW_LEVEL"
expect_refusal
put_range 1 load-filler 1 500 # a snapshot replaces the entry that raised the level
expect_refusal
load_verify_all load
expect_no_repair
finish
