#!/bin/bash
# The data directory, the backup and the export that each release wrote are opened, restored and imported. Reads return
# everything that the release itself returned. Its undo file undoes a restore, and its proxy's saved lookups are served.
# tests/data/releases/record.sh describes the archives, whose names may be given as arguments.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

mapfile -t RELEASES < <(awk '!/^#/ { print $1; if ($3 >= 9) print $1 "-encrypted" }' "$TESTS_DIR/releases.txt" | sort -V)
[ $# -eq 0 ] || RELEASES=("$@")
OLD=$WORK/old
export RAFTKV_TOKEN=11ba8095-5c03-5bf5-b00a-d0512eeaaeb7

cli() {
    "$RK_BUILD/raftkv" --addr "$(url 1)" "$@" >"$WORK/out" 2>&1 || fail "$release: raftkv $*: $(<"$WORK/out")"
}

# Reads the recorded paths that pass the jq CONDITION. A response may have new fields, but no other difference, except
# where "PATH FIELD" matches the pattern IGNORED. The Index of a page of the cluster log is that of the present state.
expect_responses() { # WHAT CONDITION [IGNORED]
    local path paths differences
    mapfile -t paths < <(jq -r "keys[] | select($2)" "$OLD/responses.json")
    [ ${#paths[@]} -gt 0 ] || fail "$release has no responses"
    : >"$WORK/responses"
    for path in "${paths[@]}"; do
        as "$RAFTKV_TOKEN" 200 GET 1 "$path"
        printf '["%s", %s]\n' "$path" "$BODY" >>"$WORK/responses"
    done
    differences=$(jq -c --slurpfile recorded "$OLD/responses.json" --arg ignored "${3:-^$}" '
        def outline: if type == "array" then {length: length} elif type == "object" then {} else . end;
        . as [$path, $new] | $recorded[0][$path] as $old | ([], ($old | paths)) as $at
        | {$path, $at, old: ($old | getpath($at) | outline), new: ($new | getpath($at) | outline)}
        | select(.old != .new) | select(($path | startswith("log?")) and $at == ["Index"] | not)
        | select("\($path) \($at[-1])" | test($ignored) | not)' "$WORK/responses" 2>&1) ||
        fail "$1 of $release: $differences"
    [ -z "$differences" ] || fail "$1 of $release: $differences"
}

# The names under which record.sh has stored the data of feature level 14, if the release has that level.
level_14_names() {
    jq -r 'keys[] | capture("^catalog/service/(?<name>.*)-local$").name' "$OLD/responses.json"
}

# Call this first, because the check of a proxy that is not running soon expires.
expect_local_checks() { # WHAT
    local name
    for name in $(level_14_names); do
        has_local_check "$RAFTKV_TOKEN" "$name-local" || fail "$1 of $release: $name-local has no local check"
    done
}

# shellcheck disable=SC2317 # wait_for calls it
has_waiters() { # KEY FILTER
    as "$RAFTKV_TOKEN" 200 GET 1 "locks?prefix=$1"
    jq -e "[.[0].Waiters[]?.SessionName] | $2" <<<"$BODY" >/dev/null
}

# A listing hides a lapsed place until its session asks again. They ask in reverse, so only the stored queue gives the order.
expect_queues() {
    local name waiter session
    for name in $(level_14_names); do
        for waiter in "$name-second" "$name-first"; do
            session=$(jq -r --arg name "$waiter" '."session/list"[] | select(.Name == $name).ID' "$OLD/responses.json")
            fetch 1 "/v1/locks/$name/lock?acquire=$session&queue=1h" -X PUT -H "X-Consul-Token: $RAFTKV_TOKEN" -m 3600 >/dev/null &
            wait_for 10 "the place of $waiter" has_waiters "$name/lock" "index(\"$waiter\")"
        done
        wait_for 10 "the recorded order in $release" has_waiters "$name/lock" ". == [\"$name-first\", \"$name-second\"]"
    done
}

has_level() { # LEVEL
    [ "$(awk -v version="${release%-encrypted}" '$1 == version { print $3 }' "$TESTS_DIR/releases.txt")" -ge "$1" ]
}

# The comparison of the responses covers the listing of the quotas and the cluster log, provided that they were recorded.
expect_quotas_and_log() { # WHAT
    local name
    has_level 15 || return 0
    for name in in-snapshot in-log; do
        jq -e --arg folder "$name-full/" '(.quota | any(.Prefix == $folder)) and
            ([to_entries[] | select(.key | startswith("log?")).value.Events[]] | any(.Name == $folder and .Message != ""))' \
            "$OLD/responses.json" >/dev/null || fail "$release has no recorded quota or event for $name"
        http PUT "$(url 1)/v1/kv/$name-full/second" -H "X-Consul-Token: $RAFTKV_TOKEN" -d 2
        [ "$(header X-Raftkv-Error)" = quota-exceeded ] || fail "$1 of $release: a full folder gives $STATUS $BODY"
    done
}

# The key history would begin to keep overwritten secrets, so it stays off in a cluster that began without it.
expect_history_off() {
    ! has_level 7 || return 0
    as "$RAFTKV_TOKEN" 409 GET 1 'kv/in-log/conf/port?history'
    cli history enable
    cli kv put in-log/conf/port 3
    as "$RAFTKV_TOKEN" 200 GET 1 'kv/in-log/conf/port?history'
    [ "$(jq -r 'map(.Value | @base64d) | join(" ")' <<<"$BODY")" = "3 2" ] || fail "the history of $release is $BODY"
}

# A restore empties the queues of locks, assigns new indexes, starts each rollout again with a new version, and keeps the
# cluster's own log. The node may have another ID.
expect_restored() { # WHAT
    expect_local_checks "$1"
    expect_responses "$1" 'startswith("apps/versions/") or startswith("log?") | not' ' (Create|Modify|)Index$|^catalog/.* ID$'
    expect_quotas_and_log "$1"
}

# Call this on the release's own cluster, where an ordinary backup would keep the later token and instance.
expect_undo() {
    local token
    has_level 15 || return 0
    cli kv delete in-log/empty
    as "$RAFTKV_TOKEN" 200 PUT 1 agent/service/register -d '{"Name": "later", "Check": {"TTL": "1h"}}'
    as "$RAFTKV_TOKEN" 200 PUT 1 acl/token -d '{}'
    token=$(jq -r .SecretID <<<"$BODY")
    cli snapshot restore "$OLD/undo.rkb" "${FLAGS[@]}"
    expect_restored "undo file"
    as "$token" 403 GET 1 acl/token/self
    as "$RAFTKV_TOKEN" 200 GET 1 catalog/service/later
    [ "$BODY" = '[]' ] || fail "the undo file of $release has kept a later instance"
}

# Call this while the node is stopped. The recorded member gets that node's address, because its own may be in use.
expect_saved_lookups() {
    local proxy
    has_level 15 || return 0
    sed -Ei "s/127\.0\.0\.1:[0-9]+/${CLIENT[1]}/g" "$OLD/proxy/members"
    ports_choose 1
    RAFTKV_CLIENT_ENV=/dev/null "$UNPRIVILEGED" "$RK_BUILD/raftkv" proxy --addr "$(url 1)" \
        --listen "127.0.0.1:$PORT" --members-file "$OLD/proxy/members" 2>"$WORK/n-proxy.log" &
    proxy=$!
    CHILDREN+=("$proxy")
    wait_for 20 "the proxy" eval "! port_is_free $PORT"
    http GET "http://127.0.0.1:$PORT/v1/health/service/in-log?passing" -H "X-Consul-Token: $RAFTKV_TOKEN"
    [[ $STATUS = 200 && $(header X-Cache) = HIT && $(jq . <<<"$BODY") = "$(<"$OLD/proxy/answer.json")" ]] ||
        fail "the saved lookup of $release gives $STATUS $BODY: $(<"$WORK/n-proxy.log")"
    kill -TERM "$proxy"
    wait "$proxy" || fail "the proxy exited with status $?"
}

start_empty() {
    node_stop 1
    rm -rf "$WORK/d1"
    cluster_start
}

cluster_new 1
for release in "${RELEASES[@]}"; do
    rm -rf "$OLD" "$WORK/d1"
    mkdir "$OLD"
    tar -xzf "$TESTS_DIR/data/releases/$release.tar.gz" --no-same-owner -C "$OLD" || fail "cannot unpack $release"
    FLAGS=()
    [ ! -f "$OLD/keys" ] || FLAGS=(--encryption-key-file "$OLD/keys")

    mv "$OLD/data" "$WORK/d1"
    cluster_start
    expect_local_checks directory
    expect_responses directory true
    expect_queues
    expect_quotas_and_log directory
    expect_history_off
    expect_undo

    start_empty
    cli snapshot restore "$OLD/backup.rkb" "${FLAGS[@]}"
    expect_restored backup

    start_empty
    cli kv import "$OLD/export.json"
    # An export holds only keys, flags and values.
    expect_responses export '. == "kv/?recurse"' ' (CreateIndex|ModifyIndex|LockIndex|Session|TTL)$'
    node_stop 1
    expect_saved_lookups
done
finish
