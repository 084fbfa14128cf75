#!/bin/bash
# Data directories whose logs have every command of feature levels 5 to 14 still open, and replay to the same state.
# So does one in database format 3.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

# The management token that was bootstrapped in those directories.
TOKEN=11ba8095-5c03-5bf5-b00a-d0512eeaaeb7

# expect_field PATH FILTER VALUE
expect_field() {
    http GET "$(url 1)/v1/$1" -H "X-Consul-Token: $TOKEN"
    expect_status 200
    [ "$(jq -c "$2" <<<"$BODY")" = "$3" ] || fail "$1: $2 is not $3 in $BODY"
}

# shellcheck disable=SC2317 # wait_for calls it
has_version() { # PATH VERSION
    as "$TOKEN" 200 GET 1 "$1"
    [ "$(header X-Raftkv-App-Version)" = "$2" ]
}

# shellcheck disable=SC2317 # wait_for calls it
has_field() { # PATH FILTER VALUE
    as "$TOKEN" 200 GET 1 "$1"
    [ "$(jq -c "$2" <<<"$BODY")" = "$3" ]
}

directory_open() { # NAME
    rm -rf "$WORK/d1"
    cluster_new 1
    mkdir -m 700 "$WORK/d1"
    tar -xzf "$TESTS_DIR/data/directories/$1.tar.gz" --no-same-owner -C "$WORK/d1" || fail "cannot unpack $1"
    node_start 1
    wait_for 20 "the node to be ready" node_is_ready 1
}

directory_open level-5
# A restore with --keep-tokens dropped the key "lost" and kept the later policy.
expect_field 'kv/?keys' . '["lock","restored"]'
expect_field acl/policy/name/kept .Name '"kept"'
# "billing" displaced "orders". A conditional deregistration removed "mine" and left "theirs".
expect_field catalog/node/192.0.2.1 '.Services | keys' '["billing","theirs"]'
expect_field session/list 'map([.Name, .NodeChecks, .ServiceChecks[0].ID])' '[["remote",[],"service:billing"]]'
expect_field kv/lock '.[0].Session' '"8234a4a7-c57a-ebad-97c8-b6d9ac8cd4c6"'
node_stop 1

directory_open level-6
# Two restores dropped the key "lost". The second one kept the later role.
expect_field 'kv/?keys' . '["app/restored","lock"]'
expect_field acl/roles 'map([.Name, .ServiceIdentities[0].ServiceName, .NodeIdentities[0].NodeName]) | sort' \
    '[["dev","web",null],["kept",null,"h"]]'
# The auth method "deleted" took its binding rule and its token along.
expect_field acl/binding-rules 'map(.AuthMethod)' '["jobs"]'
expect_field acl/tokens 'map(select(.AuthMethod) | [.AuthMethod, .ServiceIdentities[0].ServiceName])' '[["jobs","billing"]]'
# A node ID renamed "old" to "renamed". Deregistering "gone" released its lock.
expect_field catalog/nodes 'map(.Node)' '["by-txn","n1","renamed"]'
expect_field kv/lock '.[0] | [.LockIndex, .Session]' '[1,null]'
# The query template and the token with a chosen secret still work.
expect_field query/find-web/explain '.Query | [.Service.Service, .Service.Failover.NearestN, .Token]' '["web",2,"<hidden>"]'
TOKEN=not-a-uuid expect_field kv/app/restored '.[0].Value' '"MQ=="'
node_stop 1

for name in level-7 level-7-snapshot; do
    directory_open $name
    # A revert undid a put and a delete. The two oldest versions came through two restores.
    expect_field 'kv/app/a?history' 'map([.Cause, .Value, .Message] | join(" "))' \
        '["revert Mg== undo","delete  oops","put Mw== ","put Mg== second","put MQ== first"]'
    expect_field 'kv/app/a?history' '.[0].Author.Address' '"127.0.0.1"'
    expect_field kv/app/b '.[0].Value' '"Nw=="'
    # One old version was forgotten, and another one was too old.
    expect_field 'kv/secret?history' 'map(.Value)' '["bmV3"]'
    expect_field 'kv/aged?history' 'map(.Value)' '["Mg=="]'
    expect_field history/config '[.MaxSize, .MaxVersions, .Exclude]' '[1048576,50,["cache/"]]'
    expect_field schemas 'map([.Prefix, .Format])' '[["app/","yaml"]]'
    as "$TOKEN" 422 PUT 1 kv/app/a -d text
    node_stop 1
done

# Replaying this log must evict the same versions of twenty busy keys, and none of the quiet key. The rise of the feature level
# then starts the timeline of the full history, which evicts two more.
directory_open level-8
expect_field history/config '[.Size, .Versions, .Evictions]' '[16197,77,225]'
expect_field 'kv/config/quiet?history' 'map(.Value)' '["Mg==","MQ=="]'
node_stop 1

for name in level-9 level-9-snapshot; do
    directory_open $name
    # Two restores dropped the key "lost". The second one kept the later role.
    expect_field 'kv/?keys&separator=/' . '["app/","clock","restored"]'
    expect_field acl/roles 'map([.Name, .TemplatedPolicies[].TemplateName])' \
        '[["kept","builtin/dns","builtin/nomad-client","builtin/nomad-server"]]'
    # A batch of a revert skipped the key that was written after its plan.
    expect_field 'kv/app/?recurse' 'map(.Key + "=" + (.Value | @base64d))' \
        '["app/changed=good","app/deleted=good","app/raced=newer","app/secret=good"]'
    # The clock was a day ahead for one write.
    expect_field 'kv/clock?history' 'map(.Time[:13])' '["2024-01-01T13","2024-01-01T13","2024-01-02T12","2024-01-01T12"]'
    expect_field 'kv/clock?at=2024-01-01T12:30:00Z' '.[0].Value | @base64d' '"before"'
    expect_field 'kv/clock?at=2024-01-03T00:00:00Z' '.[0].Value | @base64d' '"last"'
    # The schema is larger than level 8 allows.
    as "$TOKEN" 422 PUT 1 kv/typed/a -d '"text"'
    expect_field health/state/critical 'map(.ServiceID)' '["failed"]'
    # Forgetting a key compacts the log, so only the snapshot has an erased key.
    if [ $name = level-9-snapshot ]; then
        expect_field 'history/revert/app/?recurse&to=30' '.Changes | map(select(.Erased).Key)' '["app/secret"]'
    fi
    node_stop 1
done

for name in level-9-apps level-9-apps-snapshot; do
    directory_open $name
    expect_field apps 'map([.Name, .Version, .Rollout.State, .Rollout.Held])' \
        '[["mail",1,"rolled-back",true],["shop",1,"paused",false]]'
    # The canary rejected version 2, and passed the first step of the retry.
    expect_field apps/status/shop '.Instances | map([.ID, .Target, .Progress, .Rejected, .Detail])' \
        '[["a",3,"ready",2,"too large"],["b",1,"",0,""]]'
    expect_field 'app/shop?instance=a' .pool 2
    expect_field app/shop .pool 1
    as "$TOKEN" 200 PUT 1 'apps/promote/shop?all'
    expect_field app/shop .pool 2
    node_stop 1
done

# tests/data/directories/record-level-10.sh describes these apps.
for name in level-10-apps level-10-apps-snapshot; do
    directory_open $name
    expect_field apps 'map(.Rollout.State)' \
        '["succeeded","failed",null,"rolled-back","rolled-back","running","running","running",null,null,null,"failed"]'

    # A logged heartbeat would drop the expired record of the stopped incarnation, so that one comes first.
    beat='"Node": "box", "Incarnation": 7, "Status": "passing"'
    as "$TOKEN" 409 PUT 1 apps/heartbeat/with-beats -d "{$beat, \"Instance\": \"with-beats-b\", \"Sequence\": 99}"
    as "$TOKEN" 409 PUT 1 apps/heartbeat/with-beats -d "{$beat, \"Instance\": \"with-beats-a\", \"Sequence\": 1}"
    expect_field apps/status/with-beats '.Instances | map([.ID, .Applied, .Progress])' '[["with-beats-a",2,"ready"]]'
    expect_field apps/definition/with-beats .Policy.Steps '["1:168h0m0s","100%"]'
    expect_field apps/status/with-predecessor '.Gate | [.State, .App, .Settings]' '["waiting","with-beats",["pool"]]'
    as "$TOKEN" 200 PUT 1 'apps/promote/with-beats?all'
    wait_for 10 "the waiting change" has_version app/with-predecessor 2
    expect_field apps/definition/with-traffic '.Policy | [.MinRequests, .ErrorMargin, .LatencyMargin, .WarmUp, .TrafficInterval]' \
        '["200","10%","80%","100ms","200ms"]'
    expect_field apps/status/with-traffic '.Rollout.Traffic | [.State, .Candidate.ErrorRate == 0.5, .Stable.ErrorRate == 0]' \
        '["errors",true,true]'
    expect_field health/service/ported '.[0].Service.Ports | map([.Name, .Port])' '[["http",80],["admin",81]]'

    expect_field apps/status/vacancy '.Instances | map([.ID, .Target])' '[["vacancy-b",1]]'
    as "$TOKEN" 200 PUT 1 agent/service/register -d '{"Name": "vacancy", "ID": "vacancy-a", "Check": {"TTL": "1h"}}'
    as "$TOKEN" 200 PUT 1 apps/report/vacancy -d '{"Instance": "vacancy-a"}'
    expect_field apps/status/vacancy '.Instances | map(.Target)' '[2,1]'

    expect_field apps/status/trial '.Instances | map([.Applied, .Target])' '[[2,1],[2,2]]'
    expect_field app/trial .pool 1
    as "$TOKEN" 200 PUT 1 apps/report/trial \
        -d "{\"Instance\": \"trial-a\", \"Reason\": \"invalid\", \"Rejected\": \"$(header X-Raftkv-App-Version-Id)\"}"
    wait_for 10 "the rollback to be undone" has_version app/trial 2

    expect_field app/kept . '{"db":{"password":"2"},"pool":"1"}'
    identity=a99a99a9-0000-4000-8000-000000000010
    as $identity 200 GET 1 app/kept
    as $identity 403 GET 1 kv/kept/pool
    as $identity 200 PUT 1 agent/service/register -d '{"Name": "granted"}'
    expect_field app/aborted . '{"pool":1,"user":"x"}'
    expect_field apps/status/aborted .HeldBack '["pool"]'
    expect_field apps/status/failed .HeldBack '["pool","queue"]'
    as "$TOKEN" 200 PUT 1 kv/failed.json -d '{"pool": 3, "queue": 2}'
    expect_field app/failed . '{"pool":1}'
    as "$TOKEN" 200 PUT 1 'apps/promote/failed?all'
    expect_field app/failed . '{"pool":3,"queue":2}'

    expect_field 'app/with-job?instance=with-job' .pool 2
    as "$TOKEN" 200 PUT 1 apps/report/with-job \
        -d "{\"Instance\": \"with-job\", \"Job\": \"ended\", \"Applied\": \"$(header X-Raftkv-App-Version-Id)\"}"
    expect_field apps/status/with-job .Rollout.Step 2
    expect_field 'app/with-spring?explain' '.Settings | map(.Key)' '["rules/db/pool","rules.yaml"]'
    as "$TOKEN" 200 PUT 1 kv/rules.yaml -d '{z: 2, db: {pool: 1}}'
    expect_field app/with-order . '{"z":2,"db":{"pool":1}}'
    expect_field app/with-spring keys_unsorted '["db.pool","z"]'

    [ $name = level-10-apps-snapshot ] || as "$TOKEN" 200 DELETE 1 history/kv/forgot/password
    expect_field apps/versions/forgot 'map(.Number)' '[3,1]'
    node_stop 1
done

# tests/data/directories/record-level-11.sh describes these apps.
for name in level-11-apps level-11-apps-snapshot; do
    directory_open $name
    expect_field apps/freezes 'map([.Prefix, .Message, .Until])' '[["frozen-","Sale",null]]'
    expect_field apps/status/frozen-passed '[.Freeze.Promoted, .Rollout.Version]' '[true,2]'
    expect_field apps/status/frozen-waiting '[.Freeze.Promoted, .Deferred]' '[false,true]'
    # Another caller cannot shorten the freeze.
    as "$TOKEN" 409 PUT 1 'apps/freeze/frozen-?ttl=1h' -H 'X-Raftkv-Message: Deploy' --interface 127.0.0.2
    as "$TOKEN" 200 DELETE 1 apps/freeze/frozen-
    wait_for 10 "the deferred change" has_field apps/status/frozen-waiting .Rollout.Version 2

    expect_field app/hotfix . '{"discounts":"off","pool":1}'
    expect_field apps/status/hotfix .HeldBack '["pool"]'
    expect_field apps/status/exits '.Runs | [.Start, .Exits]' '["started",2]'
    expect_field apps/definition/declined .Policy.DeclineMargin '"20%"'
    expect_field apps/status/declined '.Rollout.Traffic | [.State, .Candidate.DeclineRate == 0.5]' '["declined",true]'
    wait_for 20 "the halted step" has_field apps/timeline/harmed '.Wait.Cause | IN("harm", "step-back")' true
    node_stop 1
done

# These idempotency keys are stored with their clients. Without the keys, the writes would return false.
directory_open level-12
for name in in-snapshot in-log; do
    as "$TOKEN" 200 PUT 1 "kv/token-$name?cas=0" -d 1 -H "Idempotency-Key: $name"
    [ "$BODY" = true ] || fail "the idempotency key $name is forgotten"
    as "$TOKEN" 200 PUT 1 agent/service/register -d "{\"Name\": \"$name\"}"
    expect_field "health/checks/$name" 'map(.Status)' '["critical"]' # its maintenance was kept
    as "$TOKEN" 422 PUT 1 "kv/$name/data" -d size=2
    as "$TOKEN" 200 PUT 1 "kv/$name/data" -d pool=2
    expect_field "app/$name" '.pool | tonumber' 2
    expect_field "apps/status/doubt-$name" '.Rollout | [.Reason, .Traffic.State, .Chosen]' '["inconclusive","unvisited",0]'
    as "$TOKEN" 200 PUT 1 "apps/promote/doubt-$name"
    wait_for 20 "the instance that was never unwell to be chosen" \
        has_field "apps/timeline/doubt-$name?expanded" '.Events[-1].Instances[0].ID' "\"doubt-$name-b\""
done
expect_field apps/freezes 'map(.Message)' '["second","second"]'
node_stop 1

# One role of a server has survived the other's registration, and one was displaced by its successor.
directory_open level-13
expect_field catalog/service/db 'map(.ServiceID)' '["standby","successor"]'
node_stop 1

directory_open level-14
# Each host's proxy is given its check to run. This comes first, because the proxies' own checks soon expire.
for host in in-snapshot in-log; do
    has_local_check "$TOKEN" "$host" || fail "the host $host has no local check"
done

# Each lock has been handed over once, and its queue goes on in the recorded order.
for key in in-snapshot in-log; do
    node_stop 1
    directory_open level-14 # again, because the places in a queue lapse even sooner
    expect_field "locks?prefix=$key" '.[0] | [.SessionName, .Waiters[].SessionName]' '["second","third","fourth"]'
    as "$TOKEN" 200 PUT 1 "session/destroy/$(jq -r '.[0].Session' <<<"$BODY")"
    expect_field "locks?prefix=$key" '.[0] | [.SessionName, .Waiters[].SessionName]' '["third","fourth"]'
    expect_field "kv/$key" '.[0].Value | @base64d' '"kept"'
done
node_stop 1

# Each row of this log has several entries, and the base of the log is in the middle of a row.
directory_open database-3
expect_field 'kv/key-?recurse' 'map(.Value | @base64d | tonumber) | sort == [range(1; 501)]' true
node_stop 1

# Of each pair, one is in the snapshot and one in the log.
directory_open level-9-secrets
TOKEN=057ef66d-15e7-88ea-b908-03fcd9e819dc
expect_field secret-prefixes .Prefixes '["in-log/","in-snapshot/"]'
expect_field acl/auth-methods 'map(.Type)' '["oidc","oidc"]'
expect_field acl/tokens 'map(.SecretID[:8])' '["<hidden>","<hidden>","ff48c126","d0bf1ff0"]'
expect_field acl/config .ReadableSecrets true
node_stop 1
finish
