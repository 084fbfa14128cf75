#!/bin/bash
# After a cluster was rebuilt, clients send indexes that it has not reached. Every kind of blocking query must still
# wait, and return with the next change, on the leader and on a follower, with and without ?stale.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

QUERIES=('kv/w/a?raw' 'kv/w/?keys' 'catalog/services?' 'catalog/service/web?' 'health/service/web?'
    'health/state/any?' 'session/list?' 'app/shop?')

write() {
    http PUT "$(url "$LEADER")/v1/$1" -d "$2"
    expect_status 200
}

# change MARK: puts MARK into the result of every query.
change() {
    write txn "$(jq -n --arg mark "$1" '[("w/a", "w/" + $mark) | {KV: {Verb: "set", Key: ., Value: ($mark | @base64)}}]')"
    write agent/service/register "{\"Name\": \"web\", \"ID\": \"$1\", \"Tags\": [\"$1\"], \"Check\": {\"TTL\": \"1h\"}}"
    write session/create "{\"Name\": \"$1\", \"NodeChecks\": []}"
}

# queries_wake NODE MODE MARK
queries_wake() {
    local i
    for i in "${!QUERIES[@]}"; do
        http_start "$i" GET "$(url "$1")/v1/${QUERIES[$i]}&index=1000000&wait=10m$2"
    done
    wait_for 10 "the queries to wait" watchers_are "$1" ${#QUERIES[@]}
    change "$3"
    for i in "${!QUERIES[@]}"; do
        http_wait "$i"
        [[ $STATUS == 200 && $BODY == *"$3"* ]] || fail "${QUERIES[$i]}$2 at node $1: $STATUS $BODY"
        # A query that nothing wakes returns after 10 s.
        bench_limit "$TOOK_MS" 9999 "the wait of ${QUERIES[$i]}$2 at node $1, in ms"
    done
}

cluster_new 3
cluster_start
catalog_wait
follower_find
change first
write apps/definition/shop '{"Layers": [{"Name": "w/"}]}'
http GET "$(url "$FOLLOWER")/v1/app/shop"
expect_status 200
queries_wake "$LEADER" '&stale' second
queries_wake "$FOLLOWER" '' third
queries_wake "$FOLLOWER" '&stale' fourth
finish
