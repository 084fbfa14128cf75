#!/bin/bash
# rolling.sh -- the steps of previous_release_is_upgraded.sh. Source it after versions.sh.
# shellcheck disable=SC2317 # wait_for calls the conditions

ROOT=5ec2e75e-0000-4000-8000-000000000000
ROUND=0 TOKENS=()
LIMITED_NODE= # stays at OLD_LEVEL through feature-level-max
COMPARED=. # a jq filter for the parts of the history that must not change

member_start() { # VERSION NODE
    if [ "$2" = "$LIMITED_NODE" ]; then
        version_start "$1" "$2" "$OLD_LEVEL"
    else
        version_start "$1" "$2"
    fi
}

cli() { # VERSION NODE ARGUMENT...
    "${CLI[$1]}" --addr "$(url "$2")" --token "$ROOT" "${@:3}" >"$WORK/out" 2>&1 ||
        fail "$*: $(<"$WORK/out")"
}

populate() {
    as '' 200 PUT 1 'acl/bootstrap?insecure-peers' -d "{\"BootstrapSecret\": \"$ROOT\"}"
    # The load generator sends no token.
    as "$ROOT" 200 PUT 1 acl/policy -d '{"Name": "load", "Rules": "key_prefix \"load\" { policy = \"write\" }"}'
    as "$ROOT" 200 PUT 1 acl/token/00000000-0000-0000-0000-000000000002 -d '{"Policies": [{"Name": "load"}]}'
    as "$ROOT" 200 PUT 1 acl/policy -d '{"Name": "app", "Rules": "key_prefix \"app/\" { policy = \"write\" }"}'
    as "$ROOT" 200 PUT 1 acl/role -d '{"Name": "app", "Policies": [{"Name": "app"}]}'
    as "$ROOT" 200 PUT 1 acl/token -d '{"Policies": [{"Name": "app"}]}'
    APP=$(jq -r .SecretID <<<"$BODY")
    env -C "$WORK" python3 - <<'END' || fail "no JWT"
import json, pathlib
from harness.jwt import Key
key = Key("ES256")
config = {"JWTValidationPubKeys": [key.pem], "JWTSupportedAlgs": ["ES256"], "BoundAudiences": ["raftkv"]}
pathlib.Path("method").write_text(json.dumps({"Name": "ci", "Type": "jwt", "Config": config}))
pathlib.Path("login").write_text(json.dumps({"AuthMethod": "ci", "BearerToken": key.jwt()}))
END
    as "$ROOT" 200 PUT 1 acl/auth-method -d "@$WORK/method"
    as "$ROOT" 200 PUT 1 acl/binding-rule -d '{"AuthMethod": "ci", "BindType": "role", "BindName": "app"}'
    as "$ROOT" 200 PUT 1 history/config -d '{"Enabled": true, "MaxVersions": 30}'
    as "$ROOT" 200 PUT 1 session/create -d '{"TTL": "1h", "Checks": []}'
    SESSION=$(jq -r .ID <<<"$BODY")
    as "$APP" 200 PUT 1 "kv/app/lock?acquire=$SESSION"
    FENCE=$(header X-Raftkv-Fence)
}

history_read() { # NODE
    as "$APP" 200 GET "$1" 'kv/app/conf/port?history'
    BODY=$(jq -Sce 'select(length >= 3 and all(.Time))' <<<"$BODY") ||
        fail "node $1 has no history"
}

app_status_is() { # NODE APP JQ_CONDITION
    as "$ROOT" 200 GET "$1" "apps/status/$2"
    jq -e "$3" <<<"$BODY" >/dev/null
}

# Acts as the canary of "shop": applies the version that it is offered, and passes its check.
canary_reaches_pause() { # NODE
    local offered
    as "$ROOT" 200 GET "$1" 'app/shop?instance=canary'
    offered=$(jq .round <<<"$BODY")
    as "$ROOT" 200 PUT "$1" apps/report/shop \
        -d "{\"Instance\": \"canary\", \"Applied\": \"$(header X-Raftkv-App-Version-Id)\"}"
    as "$ROOT" 200 PUT "$1" agent/check/pass/service:canary
    [ "$offered" = $ROUND ] && app_status_is "$1" shop '.Rollout.Reason == "pause"'
}

# Each round completes the rollout of "shop" that the last one left paused, and starts another. The app "mail" holds
# a change back throughout.
use_apps() { # CLI_VERSION NODE
    if [ $ROUND = 1 ]; then
        cli "$@" secret add secrets/ --yes
        cli "$@" kv put secrets/password hunter2
        cli "$@" kv put mail.yaml 'pool: 1'
        cli "$@" app set mail --layer mail.yaml --layer secrets/
        as "$ROOT" 200 GET "$2" app/mail
        cli "$@" kv put mail.yaml 'pool: 0'
        as "$ROOT" 200 GET "$2" app/mail
        cli "$@" app rollback mail --yes
        cli "$@" kv put shop.yaml 'round: 0'
        cli "$@" app set shop --layer shop.yaml --steps 1,pause,100% --bake 100ms --ready-timeout 1h \
            --max-failures 2 --max-unavailable 50%
        as "$ROOT" 200 GET "$2" apps/definition/shop
        POLICY=$(jq -ce .Policy <<<"$BODY") || fail "shop has no policy: $BODY"
        as "$ROOT" 200 PUT "$2" agent/service/register \
            -d '{"Name": "shop", "ID": "canary", "Check": {"TTL": "1h", "Status": "passing"}}'
        as "$ROOT" 200 GET "$2" app/shop
    else
        cli "$@" app promote shop --all
    fi
    cli "$@" kv put shop.yaml "round: $ROUND"
    wait_for 20 "the pause of rollout $ROUND" canary_reaches_pause "$2"
}

expect_apps() { # NODE
    as "$ROOT" 200 GET "$1" app/shop
    expect_body "{\"round\":$((ROUND - 1))}"
    as "$ROOT" 200 GET "$1" 'app/shop?instance=canary'
    expect_body "{\"round\":$ROUND}"
    as "$ROOT" 200 GET "$1" apps/definition/shop
    jq -e ".Policy + $POLICY == .Policy" <<<"$BODY" >/dev/null || fail "node $1 has $BODY instead of $POLICY"
    as "$ROOT" 200 GET "$1" app/mail
    expect_body '{"password":"hunter2","pool":1}'
    app_status_is "$1" mail .Rollout.Held || fail "node $1 holds nothing back: $BODY"
    cli old "$1" kv grep hunter2
    grep -q 'secret value matches' "$WORK/out" || fail "node $1 lost the secret prefix"
}

# Uses the features of the previous release through one node.
use_old_features() { # CLI_VERSION NODE
    local index
    ROUND=$((ROUND + 1))
    as "$ROOT" 200 PUT "$2" acl/auth-method/ci -d "@$WORK/method"
    as '' 200 POST "$2" acl/login -d "@$WORK/login"
    TOKENS+=("$(jq -r .SecretID <<<"$BODY")")
    as "$ROOT" 200 PUT "$2" schema/app/conf/ -d "{\"type\": \"integer\", \"maximum\": $ROUND}"
    as "${TOKENS[-1]}" 200 PUT "$2" kv/app/conf/port -d $ROUND
    as "$APP" 200 GET "$2" kv/app/conf/port
    index=$(header X-Consul-Index)
    as "$APP" 200 DELETE "$2" 'kv/app/conf/?recurse'
    cli "$1" "$2" kv revert app/conf --recurse --to "$index" --yes -m "round $ROUND"
    as "$APP" 200 PUT "$2" "kv/app/expiring?ttl=1s"
    fetch "$2" '/v1/kv/load-busy?flags=[1-12]' -f -X PUT >/dev/null || fail "cannot overflow the history of a key"
    local check='{"TTL": "1h", "Status": "passing", "DeregisterCriticalServiceAfter": "1h"}'
    as "$ROOT" 200 PUT "$2" agent/service/register \
        -d "{\"Name\": \"web\", \"ID\": \"web$ROUND\", \"Port\": $ROUND, \"Check\": $check}"
    as "$ROOT" 200 PUT "$2" agent/service/register -d '{"Name": "dead", "Check": {"TTL": "1h"}}'
    history_read "$2"
    HISTORY=$BODY
    use_apps "$@"
}

expect_data() { # NODE
    local token
    for token in "${TOKENS[@]}"; do
        as "$token" 200 GET "$1" 'kv/app/conf/port?raw'
        [ "$BODY" = $ROUND ] || fail "node $1 has the value $BODY in round $ROUND"
    done
    as "$APP" 403 GET "$1" kv/other
    as "$APP" 422 PUT "$1" kv/app/conf/port -d $((ROUND + 1))
    history_read "$1"
    [ "$(jq "$COMPARED" <<<"$BODY")" = "$(jq "$COMPARED" <<<"$HISTORY")" ] ||
        fail "node $1 has the history $BODY instead of $HISTORY"
    as "$ROOT" 200 GET "$1" health/checks/web
    [ "$(jq 'map(select(.Status == "passing")) | length' <<<"$BODY")" = $ROUND ] || fail "node $1 has the checks $BODY"
    expect_apps "$1"
}

expect_lock() { # NODE
    as "$APP" 200 GET "$1" kv/app/lock
    expect_body "\"Session\":\"$SESSION\""
    as "$APP" 200 PUT "$1" "kv/app/lock?acquire=$SESSION"
    [[ -n $FENCE && $(header X-Raftkv-Fence) = "$FENCE" ]] || fail "the fencing token is no longer $FENCE"
}

# Replaces the followers and then the leader. The first follower stays down until it needs a snapshot, which a leader
# of the other version sends.
roll_to() { # VERSION
    local i first installed
    leader_wait
    first=$((LEADER % 3 + 1))
    installed=$(grep -c event=installed "$WORK/n$first.log" || true)
    for i in $first $((first % 3 + 1)) "$LEADER"; do
        node_stop "$i"
        [ "$i" != $first ] || put_range "$LEADER" load-filler 1 1000
        writers_advance load 20
        member_start "$1" "$i"
        cluster_wait
        expect_data "$i"
        expect_lock "$i"
        use_old_features "$1" "$i"
    done
    [ "$(grep -c event=installed "$WORK/n$first.log")" -gt "$installed" ] || fail "node $first got no snapshot"
}

# restart_as VERSION: a crash of all members, so that they replay the log that the other version wrote.
restart_as() {
    local i
    nodes_kill 1 2 3
    for i in 1 2 3; do
        member_start "$1" "$i"
    done
    cluster_wait
}

move_backup() { # FROM_VERSION TO_VERSION
    cli "$1" 1 snapshot save "$WORK/backup-$1"
    as "$APP" 200 PUT 1 kv/app/conf/port -d 0
    restart_as "$2"
    cli "$2" 2 snapshot restore "$WORK/backup-$1"
    # A restore starts the rollout again.
    wait_for 20 "the pause after a restore" canary_reaches_pause 3
    expect_data 3
}

dead_instance_is_removed() {
    as "$ROOT" 200 GET 1 catalog/service/dead
    [ "$BODY" = '[]' ]
}

# The previous release exits with the reason, and leaves node 3's log and snapshots as they are.
expect_refusal() {
    local before
    wait_for 20 "all nodes at the same index" nodes_are_level
    node_stop 3
    before=$(stored_data)
    member_start old 3
    node_wait 3
    [ "$ENDED" = 1 ] || fail "the previous release exited with status $ENDED"
    [[ $(tail -n 3 "$WORK/n3.log") =~ too\ old|this\ version\ cannot\ read ]] || fail "the previous release gave no reason"
    [ "$(stored_data)" = "$before" ] || fail "the previous release changed the data directory"
    member_start new 3
    cluster_wait
    expect_data 3
}

stored_data() {
    sql 3 'SELECT hex(frame) FROM log UNION ALL SELECT idx FROM snapshot' | sha256sum
}

# Upgrades, downgrades and upgrades a cluster again, one member at a time and under load. It must keep its data, and
# each version must restore the other's backups.
upgrade_and_downgrade() {
    local i crashed version
    cluster_new 3 --acl on --snapshot-entries 100 --trailing-entries 300 --reap-critical-after 1s
    for i in 1 2 3; do
        member_start old "$i"
    done
    cluster_wait
    populate
    use_old_features old 1
    writers_start load 3 30

    roll_to new
    crashed=$LEADER
    node_kill "$crashed"
    member_start new "$crashed"
    cluster_wait
    use_old_features old "$crashed"
    wait_for 30 "the removal of a dead instance" dead_instance_is_removed
    roll_to old

    writers_stop load
    load_verify_all load
    note "upgraded from and downgraded to $OLD_VERSION: $LOAD"

    for version in new old; do
        restart_as $version
        expect_data 1
        expect_lock 2
    done

    COMPARED='map({Value, Time, Message})' # a restore assigns new indexes
    move_backup old new
    move_backup new old

    restart_as new
}
