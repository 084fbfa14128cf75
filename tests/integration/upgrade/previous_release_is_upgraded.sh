#!/bin/bash
# A cluster of the previous release, which is built from the git history, is upgraded and downgraded. It keeps its
# history, schemas, tokens, services, locks, secret prefixes and apps, with a paused and a held-back rollout. Then the
# cluster goes to this version's highest feature level. If that level is new, the previous release rejects the data
# directory without damaging it. Otherwise a downgrade remains possible.
# shellcheck disable=SC2317 # wait_for calls the conditions
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source-path=SCRIPTDIR source=release.sh
. "$HERE/release.sh"
# shellcheck source-path=SCRIPTDIR source=rolling.sh
. "$HERE/rolling.sh"

# Configuring the key history raises the level up to 12, a registration beside a standby to 13, and waiting for a lock
# to 14. The caller retries, because a member may replace the standby's output before the second registration.
level_is_highest() {
    local node='"Node": "roles", "Address": "192.0.2.1"'
    as "$ROOT" 200 PUT 1 history/config -d '{"Enabled": true}'
    as "$ROOT" 200 PUT 1 catalog/register -d "{$node"', "Service": {"Service": "primary", "Port": 1}, "Check": {"Name": "c",
        "ServiceID": "primary", "Output": "HTTP GET /: 503", "Definition": {"HTTP": "http://192.0.2.1/"}}}'
    as "$ROOT" 200 PUT 1 catalog/register -d "{$node"', "Service": {"Service": "replica", "Port": 1}}'
    as "$ROOT" 200 PUT 1 catalog/deregister -d "{$node}"
    for _ in holder waiter; do
        as "$ROOT" 200 PUT 1 session/create -d '{"Checks": []}'
        as "$ROOT" 200 PUT 1 "kv/queued?acquire=$(jq -r .ID <<<"$BODY")&queue=100ms"
    done
    as "$ROOT" 200 GET 1 status/node
    jq -e '.feature_level == .feature_level_max' <<<"$BODY" >/dev/null
}

LIMITED_NODE=2
upgrade_and_downgrade
as "$ROOT" 200 GET 1 status/node
if [ "$(jq .feature_level_max <<<"$BODY")" -gt "$OLD_LEVEL" ]; then
    expect_no_downgrade_after level_is_highest
else
    wait_for 20 "the highest feature level" level_is_highest
    use_old_features new 1
    restart_as old
    expect_data 3
    note "this version has no feature level above $OLD_LEVEL, so $OLD_VERSION still opens its data"
fi
expect_no_damage
finish
