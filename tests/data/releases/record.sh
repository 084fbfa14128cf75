#!/bin/bash
# RK_BUILD=DIR record.sh VERSION [encrypted] -- builds a release that tests/releases.txt lists, and records
# VERSION.tar.gz or VERSION-encrypted.tar.gz with it. The archive holds:
#
#   data/           the data directory of a single node, with a snapshot and later log entries
#   backup.rkb      a backup of the same state
#   export.json     an export of its keys
#   responses.json  the release's responses to reads of that state, by path
#   keys            the encryption keys, if the directory and the backup are encrypted
#
# From 0.10.0 on, it also holds:
#
#   undo.rkb        the file that undoes a restore which replaced that state, with its tokens and instances
#   proxy/          a proxy's files `members` and `members.lookups`, and in `answer.json` the lookup that it has saved
# shellcheck disable=SC2317 # wait_for calls the conditions
# shellcheck source-path=SCRIPTDIR source=../../integration/lib.sh
. "$(dirname "$0")/../../integration/lib.sh"

OLD_VERSION=${1:?usage: record.sh VERSION [encrypted]}
ARCHIVE=$HERE/$1${2:+-encrypted}.tar.gz OUT=$WORK/out
[ ! -e "$ARCHIVE" ] || fail "$ARCHIVE exists, and golden files are never replaced"
# shellcheck source-path=SCRIPTDIR source=../../integration/upgrade/release.sh
. "$TESTS_DIR/integration/upgrade/release.sh"

TOKEN=11ba8095-5c03-5bf5-b00a-d0512eeaaeb7
RAFTKVD=$OLD_RAFTKVD TEST_FLAGS=() KEYS=() LIVE_HOSTS=() PATHS=('kv/?recurse' session/list)
SERVICE_PORT=8000 # services with one port count as one process, which tries one candidate at a time
export RAFTKV_TOKEN=$TOKEN

send() { # PATH [BODY [CURL OPTION...]]
    as "$TOKEN" 200 PUT 1 "$1" --data-binary "${2:-}" "${@:3}"
}

cli() {
    "$OLD_RELEASE/raftkv" --addr "$(url 1)" "$@" || fail "raftkv $*"
}

canary_reaches_pause() { # NAME
    as "$TOKEN" 200 GET 1 "app/$1?instance=$1"
    send "apps/report/$1" "{\"Instance\": \"$1\", \"Applied\": \"$(header X-Raftkv-App-Version-Id)\"}"
    send "agent/check/pass/service:$1"
    as "$TOKEN" 200 GET 1 "apps/status/$1"
    jq -e '.Rollout.Reason == "pause"' <<<"$BODY" >/dev/null
}

# The caller retries, because a member may replace the standby's output before the second registration.
roles_share_a_port() { # NAME PORT
    local node="\"Node\": \"$1\", \"Address\": \"192.0.2.1\"" service="\"Service\": \"$1\", \"Port\": $2"
    send catalog/deregister "{$node}"
    send catalog/register "{$node, \"Service\": {$service, \"ID\": \"standby\"}, \"Check\": {\"Name\": \"role\",
        \"ServiceID\": \"standby\", \"Output\": \"HTTP GET /: 503\", \"Definition\": {\"HTTP\": \"http://192.0.2.1/\"}}}"
    send catalog/register "{$node, \"Service\": {$service, \"ID\": \"other\", \"Tags\": [\"replica\"]}}"
    as "$TOKEN" 200 GET 1 "catalog/service/$1"
    jq -e 'length == 2' <<<"$BODY" >/dev/null
}

is_waiting() { # SESSION
    as "$TOKEN" 200 GET 1 locks
    [[ $BODY == *$1* ]]
}

# Each request waits until the node stops, which leaves its place in the queue.
waiters_add() { # NAME
    local waiter session
    for waiter in first second; do
        send session/create "{\"Name\": \"$1-$waiter\", \"Checks\": []}"
        session=$(jq -r .ID <<<"$BODY")
        fetch 1 "/v1/locks/$1/lock?acquire=$session&queue=1h" -X PUT -H "X-Consul-Token: $TOKEN" -m 3600 >/dev/null &
        wait_for 10 "the $waiter waiter" is_waiting "$session"
    done
}

# Sends the requests of a proxy with --local-checks. Its host and its one instance have the same name.
# Proxies with the same notes would count as one machine that was renamed.
machine_add() { # NAME
    local proxy=(-H "X-Raftkv-Node: $1" -H 'X-Raftkv-Local-Checks: on')
    send agent/check/register "{\"Name\": \"_raftkv_proxy\", \"TTL\": \"87600h\", \"Status\": \"passing\", \"Notes\": \"$1\"}" "${proxy[@]}"
    send agent/service/register "{\"Name\": \"$1\", \"Check\": {\"TCP\": \"localhost:1\", \"Interval\": \"1h\"}}" "${proxy[@]}"
}

proxies_renew() {
    local host
    for host in "${LIVE_HOSTS[@]}"; do
        send agent/check/pass/_raftkv_proxy '' -H "X-Raftkv-Node: $host" -H 'X-Raftkv-Local-Checks: on'
    done
}

# The member writes the output of the machine's local check separately from the mark. A test would see that write as a difference.
is_marked_dead() { # NAME
    proxies_renew
    as "$TOKEN" 200 GET 1 "health/checks/$1"
    jq -e 'any(.CheckID | startswith("_raftkv_dead:")) and all(.Output != "")' <<<"$BODY" >/dev/null
}

# Stores the kinds of data that the release has. No timer ends while a test has the directory open, except that a proxy's
# check expires and a waiter's place lapses. No recorded response shows either of these.
populate() { # NAME
    printf '\0\377\n' >"$WORK/binary"
    send "kv/$1/binary?flags=42" "@$WORK/binary"
    send "kv/$1/empty"
    send "kv/$1/gr%C3%BC%C3%9Fe%20dich" 'Grüße'
    send "kv/$1/expiring?ttl=24h" soon
    send "kv/$1/deleted" gone
    as "$TOKEN" 200 DELETE 1 "kv/$1/deleted"
    send "kv/$1/conf/port" 1
    send "kv/$1/conf/port" 2
    send session/create "{\"Name\": \"$1\", \"TTL\": \"24h\", \"Checks\": []}"
    send "kv/$1/lock?acquire=$(jq -r .ID <<<"$BODY")" holder

    [ "$OLD_LEVEL" -ge 4 ] || return 0
    send agent/service/register "{\"Name\": \"$1\", \"Port\": $((SERVICE_PORT++)), \"Tags\": [\"v1\"], \"Meta\": {\"zone\": \"a\"},
        \"Check\": {\"TTL\": \"24h\", \"Status\": \"passing\"}}"
    send acl/policy "{\"Name\": \"$1\", \"Rules\": \"key_prefix \\\"$1/\\\" { policy = \\\"read\\\" }\"}"
    send acl/token "{\"Description\": \"$1\", \"Policies\": [{\"Name\": \"$1\"}]}"
    PATHS+=("catalog/service/$1" "health/checks/$1" "acl/policy/name/$1" "acl/token/$(jq -r .AccessorID <<<"$BODY")")
    as "$TOKEN" 200 POST 1 query -d "{\"Name\": \"$1\", \"Service\": {\"Service\": \"$1\"}}"
    PATHS+=("query/$(jq -r .ID <<<"$BODY")")

    [ "$OLD_LEVEL" -ge 8 ] || return 0
    send acl/role "{\"Name\": \"$1\", \"Policies\": [{\"Name\": \"$1\"}]}"
    send "schema/$1/conf/" '{"type": "integer"}'
    PATHS+=("acl/role/name/$1" "schema/$1/conf/" "kv/$1/conf/port?history")

    [ "$OLD_LEVEL" -ge 9 ] || return 0
    send "secret-prefix/$1/secret/"
    send "kv/$1/secret/password" hunter2
    send "kv/$1.yaml" 'pool: 1'
    cli app set "$1" --layer "$1.yaml" --layer "$1/secret/" --steps 1,pause,100% --bake 100ms --ready-timeout 168h
    as "$TOKEN" 200 GET 1 "app/$1"
    send "kv/$1.yaml" 'pool: 2'
    wait_for 20 "the pause of the rollout" canary_reaches_pause "$1"
    PATHS+=(secret-prefixes "app/$1" "apps/definition/$1" "apps/versions/$1")

    [ "$OLD_LEVEL" -ge 10 ] || return 0
    send agent/service/register "{\"Name\": \"$1-ports\", \"Ports\": [{\"Name\": \"http\", \"Port\": 81, \"Default\": true}]}"
    send "apps/definition/$1-spring" "{\"Layers\": [{\"Name\": \"$1.yaml\"}], \"Merge\": \"spring\", \"After\": \"$1\"}"
    as "$TOKEN" 200 GET 1 "app/$1-spring"
    PATHS+=("catalog/service/$1-ports" "apps/definition/$1-spring")

    [ "$OLD_LEVEL" -ge 11 ] || return 0
    send "kv/$1-frozen.yaml" '{pool: 1, discounts: true}'
    cli app set "$1-frozen" --layer "$1-frozen.yaml" --steps 1,100% --decline-margin 15%
    as "$TOKEN" 200 GET 1 "app/$1-frozen"
    cli app freeze "$1-frozen" -m 'Stocktaking'
    cli kv patch "$1-frozen.yaml" pool=2
    cli kv patch "$1-frozen.yaml" discounts=false --now
    PATHS+=(apps/freezes "app/$1-frozen" "apps/definition/$1-frozen" "apps/versions/$1-frozen")

    [ "$OLD_LEVEL" -ge 12 ] || return 0
    send "agent/service/maintenance/$1-ports?enable=true&keep"
    send "schema/$1-flat/?format=properties" '{"required": ["pool"]}'
    send "kv/$1-flat/data" pool=1
    cli app set "$1-flat" --layer "$1-flat/data:properties"
    as "$TOKEN" 200 GET 1 "app/$1-flat"
    PATHS+=("health/checks/$1-ports" "schema/$1-flat/" "app/$1-flat" "apps/definition/$1-flat")

    [ "$OLD_LEVEL" -ge 13 ] || return 0
    wait_for 20 "a standby beside another role" roles_share_a_port "$1-roles" $((SERVICE_PORT++))
    PATHS+=("catalog/service/$1-roles")

    [ "$OLD_LEVEL" -ge 14 ] || return 0
    waiters_add "$1"
    machine_add "$1-local"
    LIVE_HOSTS+=("$1-local")
    machine_add "$1-dead"
    wait_for 30 "the mark of a dead machine" is_marked_dead "$1-dead"
    PATHS+=("catalog/service/$1-local" "health/checks/$1-dead")

    [ "$OLD_LEVEL" -ge 15 ] || return 0
    send "quota/$1-full/" '{"MaxSize": 4096, "MaxKeys": 1}' -H 'X-Raftkv-Message: One key is enough'
    send "kv/$1-full/only" 1 -H 'X-Raftkv-Hotfix: true'
    send "quota/$1-lifted/" '{"MaxKeys": 1}'
    as "$TOKEN" 200 DELETE 1 "quota/$1-lifted/"
}

# The events of keys are left out, because they come from the key history, which drops old versions.
log_path() {
    local kinds=app,rollout,service,machine,drain,lock,acl,schema,secret,quota,history,restore,member,leader
    as "$TOKEN" 200 GET 1 log
    echo "log?kind=$kinds&limit=1000&until=$(jq .Index <<<"$BODY")"
}

# A saved lookup expires after three days. The proxy's clock is therefore a century ahead, which makes the file count as new.
lookups_save() {
    local proxy
    mkdir "$OUT/proxy"
    shims_use 2
    shim_set 2 $((100 * 365 * 86400)) 0 0
    ports_choose 1
    RAFTKV_CLIENT_ENV=/dev/null ${WRAP[2]} "$OLD_RELEASE/raftkv" proxy --addr "$(url 1)" --listen "127.0.0.1:$PORT" \
        --members-file "$OUT/proxy/members" 2>"$WORK/proxy.log" &
    proxy=$!
    CHILDREN+=("$proxy")
    wait_for 20 "the proxy's members" test -s "$OUT/proxy/members"
    http GET "http://127.0.0.1:$PORT/v1/health/service/in-log?passing" -H "X-Consul-Token: $TOKEN"
    jq -e 'select(length == 1)' <<<"$BODY" >"$OUT/proxy/answer.json" || fail "the proxy's answer is $BODY"
    kill -TERM "$proxy"
    wait "$proxy"
    [ -s "$OUT/proxy/members.lookups" ] || fail "the proxy has saved no lookups: $(<"$WORK/proxy.log")"
}

undo_save() {
    send 'snapshot/restore?keep-tokens=false&keep-services=false' "@$WORK/empty.rkb"
    cp "$(jq -r .UndoFile <<<"$BODY")" "$OUT/undo.rkb" || fail "no undo file: $BODY"
}

has_snapshot() {
    send kv/filler "$RANDOM"
    [ -n "$(find "$WORK/d1" -name 'snap-*.rks')" ]
}

mkdir "$OUT"
if [ -n "${2:-}" ]; then
    "$OLD_RELEASE/raftkv" encryption init "$OUT/keys" || fail "no encryption key"
    KEYS=(--encryption-key-file "$OUT/keys")
fi
cluster_new 1 "${KEYS[@]}"
[ "$OLD_LEVEL" -lt 4 ] || FLAGS+=(--acl on)
cluster_start
[ "$OLD_LEVEL" -lt 4 ] || send 'acl/bootstrap?insecure-peers' "{\"BootstrapSecret\": \"$TOKEN\"}"
[ "$OLD_LEVEL" -lt 15 ] || cli snapshot save "$WORK/empty.rkb" "${KEYS[@]}"
populate in-snapshot
node_stop 1
EXTRA[1]='--snapshot-entries 10'
cluster_start
wait_for 20 "a snapshot" has_snapshot
node_stop 1
EXTRA[1]=
cluster_start
populate in-log
[ "$OLD_LEVEL" -lt 15 ] || PATHS+=(quota "$(log_path)")

for path in "${PATHS[@]}"; do
    proxies_renew
    as "$TOKEN" 200 GET 1 "$path"
    jq --arg path "$path" '{($path): .}' <<<"$BODY" >>"$WORK/responses" || fail "$path: $BODY"
done
jq -s add "$WORK/responses" >"$OUT/responses.json"
proxies_renew
cli snapshot save "$OUT/backup.rkb" "${KEYS[@]}"
cli kv export >"$OUT/export.json"
node_stop 1
cp -a "$WORK/d1" "$OUT/data"
if [ "$OLD_LEVEL" -ge 15 ]; then
    cluster_start
    lookups_save
    proxies_renew
    undo_save
    node_stop 1
fi
tar --owner=0 --group=0 --numeric-owner --exclude=ballast --exclude=LOCK -czf "$ARCHIVE" -C "$OUT" . ||
    fail "cannot pack $ARCHIVE"
finish
