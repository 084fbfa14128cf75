#!/bin/bash
# At max-state-size, writes without net growth succeed, locks change hands, and the history keeps its reserve.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

# call STATUS METHOD PATH [CURL ARGUMENT...]
call() {
    http "$2" "$(url 1)/v1/$3" "${@:4}"
    expect_status "$1"
}

refused() { # PATH [CURL ARGUMENT...]
    call 500 PUT "$@"
    expect_body 'the state has reached max-state-size ('
}

cli() {
    RAFTKV_ADDR=$(url 1) "$RK_BUILD/raftkv" "$@" >"$WORK/out" 2>&1 || fail "raftkv $*: $(cat "$WORK/out")"
}

# shellcheck disable=SC2317 # wait_for calls it
field_is() { # PATH FILTER VALUE
    [ "$(fetch 1 "/v1/$1" | jq -c "$2")" = "$3" ]
}

big_put() { # KEY SIZE
    head -c "$2" /dev/zero >"$WORK/value"
    put 1 "$1" "@$WORK/value"
}

# Acquires the lock with a new session, and then ends the session.
lock_use() {
    local session
    call 200 PUT session/create -d '{"Checks": [], "LockDelay": "0s"}'
    session=$(jq -r .ID <<<"$BODY")
    put 1 "$1?acquire=$session" "$2"
    call 200 PUT "session/destroy/$session"
}

# Renames 30 keys at once through all nodes.
rename_all() { # FROM TO
    local n urls=()
    for n in {10..39}; do
        urls+=("$(url $((n % 3 + 1)))/v1/kv/$1/$n?rename=$2/$n")
    done
    curl -s --noproxy '*' -m 120 -X PUT --parallel --parallel-immediate "${urls[@]}" >"$WORK/out" 2>&1
    field_is "kv/$2/?keys" length 30 || fail "renames: $(cat "$WORK/out")"
}

cluster_new 3 --max-state-size 2MiB
cluster_start
wait_for 20 "history to be enabled" field_is history/config .Enabled true
put 1 shop/a 8
GOOD=$(fetch 1 /v1/kv/shop/a | jq '.[0].ModifyIndex')
call 200 PUT 'kv/shop/a?rename=shop/b'
for n in {10..39}; do
    put 1 "a/$n" 1
done
call 200 PUT agent/service/register -d '{"Name": "web", "Check": {"CheckID": "one", "TTL": "1h"}}'
call 200 PUT catalog/register -d '{"Node": "old", "Address": "192.0.2.1", "Service": {"Service": "db"}}'
call 200 PUT schema/typed/ -d '{"type": "string"}'
call 200 POST query -d '{"Name": "one", "Service": {"Service": "web"}}'
QUERY=$(jq -r .ID <<<"$BODY")

# Just below the limit, the history uses its reserve, but the state is not reported as full.
for n in 1 2 3 4 5; do
    big_put busy $((15000 + n))
    big_put "junk/$n" 410000
done
wait_for 20 "the history to shrink to its reserve" field_is history/config .SizeLimit 131072
field_is status/node '.state_size < .max_state_size' true || fail "the state looks full"
big_put junk/6 100000
refused kv/new -d 1

rename_all a b
refused 'kv/b/10?rename=b/100'
call 200 PUT 'kv/busy?rename=idle' -H 'Idempotency-Key: rename'
cli kv revert shop/ --recurse --to "$GOOD" --yes
field_is 'kv/shop/?keys' . '["shop/a"]' || fail "the revert did not restore the key"
call 200 PUT schema/typed/ -d '{"type": "number"}'
refused schema/typed/ -d '{"type": "boolean"}'
call 200 PUT "query/$QUERY" -d '{"Name": "two", "Service": {"Service": "web"}}'
refused query -X POST -d '{"Name": "three", "Service": {"Service": "web"}}'
lock_use leader first
lock_use leader second
put 1 'pool/.lock?cas=0&flags=16210313421097356768' '{"Limit": 2, "Holders": {}}'

# Far above the limit, the leader admits one exchange at a time.
nodes_kill 1 2 3
EXTRA[3]="--max-state-size 64KiB"
cluster_start
wait_for 20 "the lower limit" field_is status/node .max_state_size 65536
rename_all b c
lock_use leader 'the third'
SERVICE='{"Name": "web", "Check": {"CheckID": "two", "TTL": "1h"}}'
refused agent/service/register -d "$SERVICE"
call 200 PUT 'agent/service/register?replace-existing-checks' -d "$SERVICE"
call 200 PUT txn -d '[{"Node": {"Verb": "set", "Node": {"Node": "replacement", "Address": "192.0.2.2"}}},
                      {"Node": {"Verb": "delete", "Node": {"Node": "old"}}}]'
refused kv/new -d 1
mkdir "$WORK/config"
echo 1 >"$WORK/config/small"
cli kv sync "$WORK/config" junk --delete --yes
put 1 new 1
finish
