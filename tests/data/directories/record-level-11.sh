#!/bin/bash
# RK_BUILD=DIR record-level-11.sh -- records level-11-apps.tar.gz and level-11-apps-snapshot.tar.gz with the programs in DIR.
# Do not replace those files once a release has feature level 11.
# shellcheck disable=SC2317 # wait_for calls the conditions
# shellcheck source-path=SCRIPTDIR source=recording.sh
. "$(dirname "$0")/recording.sh"

freeze() { # PREFIX [QUERY]
    send "apps/freeze/$1${2:-}" '' -H 'X-Raftkv-Message: Sale'
}

# The canary declines half of its requests.
traffic_is_judged() {
    served=$((${served:-0} + 100))
    beat declined a passing "\"Traffic\": {\"Requests\": $served, \"Declined\": $((served / 2))}"
    beat declined b passing "\"Traffic\": {\"Requests\": $served, \"Declined\": 0}"
    status_has declined '.Rollout.State == "failed"'
}

canary_is_ready() {
    beat harmed a
    status_has harmed '.Rollout.Ready == 1'
}

harm_is_suspected() {
    beat harmed a
    for instance in b c d; do
        beat harmed "$instance" critical
    done
    as "$TOKEN" 200 GET 1 apps/timeline/harmed
    jq -e '.Wait.Cause == "cure"' <<<"$BODY" >/dev/null
}

cluster_new 1 --feature-level-max 11 --acl on
cluster_start
send 'acl/bootstrap?insecure-peers' "{\"BootstrapSecret\": \"$TOKEN\"}"

# One change waits for a freeze, and a promotion has let another one through. A third freeze has been lifted.
define frozen-passed
define frozen-waiting
freeze frozen-
freeze lifted '?ttl=1h'
as "$TOKEN" 200 DELETE 1 apps/freeze/lifted
change frozen-passed '{"pool": 2}'
change frozen-waiting '{"pool": 2}'
send apps/promote/frozen-passed

# A hotfix has become stable beside a setting that is held back.
define hotfix
change hotfix '{"pool": 2}'
send apps/abort/hotfix
change hotfix '{"pool": 2, "discounts": "off"}'
send 'apps/hotfix/hotfix?key=hotfix.json' '{"discounts": "off"}'

# An instance has started with the stable version, and its program has exited twice.
define exits
beat exits a
for exits in 0 1 2; do
    beat exits a passing '' -H "X-Raftkv-Process: started=${APPLIED[exits-a]}, exited=${APPLIED[exits-a]}, exits=$exits"
done

# A candidate has failed because of declined requests.
define declined "$STEPS"', "DeclineMargin": "20%", "WarmUp": "100ms", "TrafficInterval": "200ms"'
for instance in a a b b; do
    beat declined $instance
done
change declined '{"pool": 2}'
wait_for 60 "the verdict" traffic_is_judged

# The stable instances have gone down while the canary is well.
define harmed
for instance in a a b b c c d d; do
    beat harmed $instance
done
change harmed '{"pool": 2}'
wait_for 10 "the canary to be ready" canary_is_ready
wait_for 60 "the harm to be noticed" harm_is_suspected

# An erasure takes a snapshot.
send kv/forgot 1
pack level-11-apps
cluster_start
as "$TOKEN" 200 DELETE 1 history/kv/forgot
log_comes_to_say 1 event=erased
pack level-11-apps-snapshot
finish
