#!/bin/bash
# RK_BUILD=DIR record-level-10.sh -- records level-10-apps.tar.gz and level-10-apps-snapshot.tar.gz with the programs in DIR.
# Do not replace those files once a release has feature level 10.
# shellcheck disable=SC2317 # wait_for calls the conditions
# shellcheck source-path=SCRIPTDIR source=recording.sh
. "$(dirname "$0")/recording.sh"

canary_is_ready() {
    beat with-beats a
    status_has with-beats '.Rollout.Ready == 1'
}

# Half of the canary's requests fail.
traffic_is_judged() {
    served=$((${served:-0} + 100))
    beat with-traffic a passing "\"Traffic\": {\"Requests\": $served, \"Errors\": $((served / 2))}"
    beat with-traffic b passing "\"Traffic\": {\"Requests\": $served}"
    status_has with-traffic '.Rollout.State == "failed"'
}

cluster_new 1 --feature-level-max 10 --acl on
cluster_start
send 'acl/bootstrap?insecure-peers' "{\"BootstrapSecret\": \"$TOKEN\"}"

# The canary stops with the candidate, and leaves a vacancy.
define vacancy
join vacancy a 1
join vacancy b 1
change vacancy '{"pool": 2}'
report vacancy a 2
send agent/service/deregister/vacancy-a

# A promotion with ?now switches both instances. Its rollback is on trial, and has reached the first one.
define trial
join trial a 1
join trial b 1
change trial '{"pool": 2}'
send 'apps/promote/trial?all&now'
wait_for 10 "both instances to switch" is_offered trial b 2
for instance in a b; do
    report trial $instance 2
    send agent/check/pass/service:trial-$instance
done
send apps/rollback/trial
wait_for 10 "the rollback to begin" is_offered trial a 1

# An aborted setting stays held back while another one becomes stable.
define aborted
change aborted '{"pool": 2}'
send apps/abort/aborted
change aborted '{"pool": 2, "user": "x"}'
send 'apps/promote/aborted?all'

# Two settings fail together.
define failed
join failed a 1
change failed '{"pool": 2, "queue": 2}'
report failed a 2 '"Reason": "invalid", "Rejected"'
wait_for 10 "the rollout to fail" is_offered failed a 1

# A rollback keeps a rotated secret, so its command carries a version.
send secret-prefix/kept/db/
send kv/kept/pool 1
send kv/kept/db/password 1
send apps/definition/kept '{"Layers": [{"Name": "kept/"}], "Service": "granted"}'
as "$TOKEN" 200 GET 1 app/kept
for key in pool db/password; do
    send kv/kept/$key 2
    as "$TOKEN" 200 GET 1 app/kept
done
send 'apps/rollback/kept?version=1'

# The identity of that app may register its service, which is not the default one.
send acl/token '{"SecretID": "a99a99a9-0000-4000-8000-000000000010",
    "TemplatedPolicies": [{"TemplateName": "builtin/app", "TemplateVariables": {"name": "kept"}}]}'

# A run of a job has the candidate.
define with-job
change with-job '{"pool": 2}'
send agent/service/register '{"Name": "with-job", "Check": {"TTL": "1h"}}'
send apps/report/with-job '{"Instance": "with-job", "Job": "starting"}'

# The other merge rules. Spring's have their own format of sources.
send kv/rules.yaml '{z: 1, db: {pool: 1}}'
send kv/rules/db/pool 2
send apps/definition/with-order '{"Layers": [{"Name": "rules.yaml"}], "KeepOrder": true}'
send apps/definition/with-spring '{"Layers": [{"Name": "rules.yaml"}, {"Name": "rules/"}], "Merge": "spring"}'
as "$TOKEN" 200 GET 1 app/with-spring

# One instance has stopped, and the other is the canary of a step with its own bake time. A second app waits for it.
define with-beats '"Steps": ["1:168h", "100%"], "Bake": "0s"'
send apps/definition/with-predecessor '{"Layers": [{"Name": "with-beats.json"}], "After": "with-beats"}'
as "$TOKEN" 200 GET 1 app/with-predecessor
for instance in a a b b; do
    beat with-beats $instance
done
beat with-beats b stopped
change with-beats '{"pool": 2}'
wait_for 10 "the canary to be ready" canary_is_ready

# A candidate has failed because of its traffic.
define with-traffic "$STEPS"', "MinRequests": "200", "ErrorMargin": "10%", "LatencyMargin": "80%",
    "WarmUp": "100ms", "TrafficInterval": "200ms"'
for instance in a a b b; do
    beat with-traffic $instance
done
change with-traffic '{"pool": 2}'
wait_for 60 "the verdict" traffic_is_judged

send agent/service/register '{"Name": "ported",
    "Ports": [{"Name": "http", "Port": 80, "Default": true}, {"Name": "admin", "Port": 81}]}'

# Versions 1 and 3 never held the forgotten key. An erasure takes a snapshot, so only the second directory has it.
send kv/forgot/pool 1
send apps/definition/forgot '{"Layers": [{"Name": "forgot/"}]}'
for method in PUT DELETE; do
    as "$TOKEN" 200 GET 1 app/forgot
    as "$TOKEN" 200 $method 1 kv/forgot/password
done
as "$TOKEN" 200 GET 1 app/forgot
pack level-10-apps

cluster_start
as "$TOKEN" 200 DELETE 1 history/kv/forgot/password
log_comes_to_say 1 event=erased
pack level-10-apps-snapshot
finish
