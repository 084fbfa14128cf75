#!/bin/bash
# Key history is the same on every node, and survives restarts, snapshots and a restore. A revert undoes a recursive
# delete of 10,000 keys. A cluster whose history is off records nothing until it is enabled.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

# call STATUS METHOD NODE PATH [CURL ARGUMENT...]
call() {
    as '' "$@"
}

expect_json() {
    [ "$(jq -c "$1" <<<"$BODY")" = "$2" ] || fail "$1 is not $2 in ${BODY:0:1000}"
}

# history_is JSON: every node has this log of app/.
history_is() {
    local i
    for i in 1 2 3; do
        call 200 GET "$i" 'kv/app/?history&recurse'
        [ "$BODY" = "$1" ] || fail "the history at node $i is $BODY, expected $1"
    done
}

tree_checksum() {
    fetch "$1" "/v1/kv/tree/?recurse${2:-}" -f | jq -c 'map([.Key, .Value, .Flags])' | sha256sum
}

# shellcheck disable=SC2317 # wait_for calls it
has_snapshot_after() {
    [[ $(fetch "$1" /metrics) =~ [[:cntrl:]]raftkv_raft_snapshot_index\ ([0-9]+) ]] && [ "${BASH_REMATCH[1]}" -gt "$2" ]
}

# --- a history that is enabled later ---

cluster_new 3 --snapshot-entries 100 --trailing-entries 1
cluster_start
call 200 PUT 1 history/config -d '{"Enabled": false}'
put 1 app/mode old
call 200 PUT 3 kv/app/other -d 3 -H 'X-Raftkv-Message: ignored'
call 409 GET 1 'kv/app/mode?history'
call 200 GET 1 history/config
expect_json .Enabled false
call 200 PUT 2 history/config -d '{"Enabled": true}'
wait_for 10 "all nodes at the same index" nodes_are_level

# --- the same history everywhere ---

call 200 PUT 1 kv/app/mode -d good -H 'X-Raftkv-Message: caf%C3%A9'
good=$(header X-Consul-Index)
call 200 PUT 2 kv/app/mode -d bad
call 200 DELETE 3 kv/app/mode
call 200 GET 1 'kv/app/mode?history'
expect_json 'map([.Cause, (.Value // "" | @base64d), .Author.Address, .Message])[:3]' \
    '[["delete","","127.0.0.1",""],["put","bad","127.0.0.1",""],["put","good","127.0.0.1","café"]]'
expect_json '.[3] | [(.Value | @base64d), .Time, .Author]' '["old",null,null]'
call 200 GET 1 'kv/app/?history&recurse'
log=$BODY
history_is "$log"
fetch 1 /v1/snapshot -f -o "$WORK/backup" || fail "no backup"

# The follower misses so many entries that it is sent a snapshot. Then every node starts from its own snapshot.
follower_find
node_stop "$FOLLOWER"
missed=$(node_field "$LEADER" .last_applied)
put_range "$LEADER" filler/ 1 220
wait_for 20 "a snapshot" has_snapshot_after "$LEADER" $((missed + 100))
node_start "$FOLLOWER"
log_comes_to_say "$FOLLOWER" event=installed
cluster_wait
history_is "$log"
nodes_kill 1 2 3
cluster_start
history_is "$log"
for i in 1 2 3; do
    expect_get "$i" app/mode good "at=$good"
done

# --- undoing a recursive delete ---

for ((first = 0; first < 10000; first += 1000)); do
    jq -nc --argjson first "$first" \
        '[range($first; $first + 1000) | {KV: {Verb: "set", Key: "tree/\(.)", Value: "v\(.)" | @base64, Flags: .}}]' \
        >"$WORK/txn"
    call 200 PUT 1 txn --data-binary "@$WORK/txn"
done
original=$(tree_checksum 1)
call 200 GET 1 'kv/tree/?keys&limit=1'
before=$(header X-Consul-Index)
# Skipping the 10,000 newer keys takes several iterations of the event loop, both before and during the response.
call 404 GET 2 "kv/tree/?keys&at=$good"
call 200 GET 2 "kv/?keys&limit=5&at=$good"
expect_json . '["app/mode","app/other"]'
call 200 DELETE 2 'kv/tree/?recurse'
put 2 tree/new 1
[ "$(tree_checksum 3 "&at=$before")" = "$original" ] || fail "the earlier listing differs from the original"
call 200 GET 3 "history/revert/tree/?recurse&to=$before"
expect_json '.Changes | group_by(.Action) | map([.[0].Action, length])' '[["create",10000],["delete",1]]'
call 200 PUT 3 "history/revert/tree/?recurse&to=$before&cas=$(jq .Index <<<"$BODY")"
expect_json .Changed 10001
for i in 1 2 3; do
    [ "$(tree_checksum "$i")" = "$original" ] || fail "the reverted keys at node $i differ from the original"
done

# --- a restore brings back the history of the backup ---

call 200 DELETE 1 'history/kv/app/?recurse'
call 404 GET 2 'kv/app/mode?history'
call 200 PUT 2 snapshot --data-binary "@$WORK/backup"
history_is "$(jq -c 'map(.Index = 0)' <<<"$log")"
call 410 GET 3 "kv/app/mode?at=$good"

node_stop 3
[ "$(sql 3 'PRAGMA user_version')" = 3 ] || fail "the database format is not 3"
finish
