#!/bin/bash
# The members share the health checks among them, write only changes into the log, and take over the share of one
# that is killed long before health-timeout, without failing a healthy instance or ending a session.
# shellcheck disable=SC2317 # wait_for calls the conditions
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

export RK_LOOPBACK_ONLY=1
MANY=18
AT=1 # the node that is asked

# registers ID CHECK [QUERY PORT]: without a port by default, so that no instance displaces a critical one.
registers() {
    http PUT "$(url "$AT")/v1/agent/service/register${3:-}" -d "{\"Name\": \"$1\", \"Port\": ${4:-0}, \"Check\": {$2}}"
    expect_status 200
}

# checks FILTER: applies the jq FILTER to the list of all checks.
checks() {
    curl -s --noproxy '*' -m 60 "$(url "$AT")/v1/health/state/any" | jq -r "$1" 2>/dev/null
}

# shows ID PATTERN: "STATUS: OUTPUT" of the instance's check.
shows() {
    # shellcheck disable=SC2053 # a pattern
    [[ $(checks ".[] | select(.ServiceID == \"$1\") | .Status + \": \" + .Output") = $2 ]]
}

expect_shown() {
    wait_for 15 "$1 to show '$2'" shows "$1" "$2"
}

all_of_many_pass() {
    [ "$(checks 'map(select(.ServiceName == "many" and .Status == "passing")) | length')" = "$MANY" ]
}

host_has_answered() {
    [[ $(checks '.[] | select(.Node == "box" and .CheckID == "serfHealth") | .Output') = *"on port $OPEN" ]]
}

runs() {
    curl -s --noproxy '*' -m 60 "$TARGET/runs" | jq ".$1 // 0"
}

has_run() {
    [ "$(runs "$1")" -ge "$2" ]
}

share_of() {
    grep -c 'event=check_status .*check=many.* status=passing' "$WORK/n$1.log"
}

python3 "$HERE/checked.py" >"$WORK/ports" &
CHILDREN+=("$!")
cluster_new 3 --health-timeout 10m
cluster_start
catalog_wait
wait_for 10 "the target's ports" test -s "$WORK/ports"
read -r OPEN CLOSED <"$WORK/ports"
TARGET=http://127.0.0.1:$OPEN
OFTEN='"Interval": "1s"'

registers web "\"HTTP\": \"$TARGET/web\", $OFTEN"
registers twin '"AliasService": "web"'
registers open "\"TCP\": \"127.0.0.1:$OPEN\", $OFTEN" '?node=box' "$OPEN"
registers closed "\"TCP\": \"127.0.0.1:$CLOSED\", $OFTEN, \"Status\": \"passing\""
registers unlisted "\"TCP\": \"127.0.0.2:$OPEN\", $OFTEN"
registers writer "\"HTTP\": \"$(url 2)/v1/kv/key\", \"Method\": \"PUT\", $OFTEN"
registers path "\"HTTP\": \"/path?a\", $OFTEN" '' "$OPEN"
registers portless "\"HTTP\": \"/path\", $OFTEN"
http PUT "$(url "$AT")/v1/agent/service/register" -d "{\"Name\": \"far\", \"Address\": \"::2\", \"Port\": 80,
    \"Check\": {\"HTTP\": \"/path\", $OFTEN}}"
http PUT "$(url 1)/v1/catalog/register" -d "{\"Node\": \"n1\", \"SkipNodeUpdate\": true, \"Service\": {\"Service\": \"kept\", \"Port\": 1},
    \"Check\": {\"Name\": \"kept\", \"ServiceID\": \"kept\", \"Status\": \"passing\", \"Definition\": {\"HTTP\": \"/path\"}}}"
expect_shown kept 'passing: This check is not run: *'
expect_shown path "passing: HTTP GET $TARGET/path[?]<hidden>: 200 OK *"
expect_shown portless 'critical: This check is not run: HTTP GET /path: *service with a port*'
expect_shown far 'critical: This check is not run: HTTP GET http://[[]::2]:80/path: *forbidden*'
expect_shown web "passing: HTTP GET $TARGET/web: 200 OK Output: said web"
expect_shown twin 'passing: All checks passing.'
expect_shown open "passing: TCP connect 127.0.0.1:$OPEN: Success"
expect_shown closed 'critical: *connection refused'
expect_shown unlisted 'critical: This check is not run: *forbidden*check-targets*'
expect_shown writer 'critical: *forbidden*'
wait_for 15 "the host to answer" host_has_answered

http PUT "$TARGET/web/429"
expect_shown web "warning: HTTP GET $TARGET/web: 429 Too Many Requests Output: said web"
http PUT "$TARGET/web/500"
expect_shown web "critical: HTTP GET $TARGET/web: 500 Internal Server Error Output: said web"
expect_shown twin 'critical: Aliased check * failing: *500*'

# With an interval of an hour, a check runs only when it gets a new owner.
term=$(node_field $AT .term)
http PUT "$(url "$AT")/v1/catalog/register" -d "$(jq -n --arg url "$TARGET/many" --argjson count $MANY '{
    Node: "outside", Address: "127.0.0.1", Service: {Service: "many"},
    Checks: [range($count) | {Name: "many\(.)", ServiceID: "many", Definition: {HTTP: $url, Interval: "1h"}}]}')"
expect_status 200
wait_for 15 "all of catalog/register to pass" all_of_many_pass
index=$(node_field $AT .last_applied)
wait_for 15 "two more runs" has_run web $(($(runs web) + 2))
# An election, possible on a busy machine, writes an entry and repeats the probes in flight.
if [ "$(node_field $AT .term)" = "$term" ]; then
    [ "$(node_field $AT .last_applied)" = "$index" ] || fail "entries were written while nothing changed"
    [ "$(runs many)" = "$MANY" ] || fail "$(runs many) runs of $MANY checks"
else
    note "an election came in between: entries and runs were not counted"
fi
for i in 1 2 3; do
    [ "$(share_of $i)" -gt 0 ] || fail "node $i has no share"
done

follower_find
AT=$FOLLOWER
INDEXES='map(select(.ServiceID == "many" or .Node == "box") | .ModifyIndex) | max'
before=$(checks "$INDEXES")
wanted=$(($(runs many) + $(share_of "$LEADER")))
http PUT "$(url "$LEADER")/v1/session/create" -d "{\"Node\": \"n$LEADER\"}"
session=$(jq -r .ID <<<"$BODY")
killed=$LEADER
began=$(now_ms)
node_kill "$killed"
http PUT "$TARGET/web/200"
wait_for 30 "the others to run its share" has_run many $wanted
bench_limit $(($(now_ms) - began)) 2000 "milliseconds until the others have run its share"
expect_shown twin 'passing: *'
[ "$(checks "$INDEXES")" = "$before" ] || fail "the check of a healthy instance changed"
[ "$(checks ".[] | select(.Node == \"n$killed\" and .CheckID == \"serfHealth\") | .Status")" = passing ] ||
    fail "the member failed early"
http GET "$(url "$AT")/v1/session/info/$session"
expect_body "$session"

# A member that returns takes its share back, and hands it over again when it is stopped.
wanted=$(($(runs many) + $(share_of "$killed")))
node_start "$killed"
wait_for 30 "the member to run its share again" has_run many $wanted
wanted=$(($(runs many) + $(share_of "$killed")))
node_stop "$killed"
wait_for 30 "the others to run its share again" has_run many $wanted

# A stop waits for no probe.
registers hang "\"HTTP\": \"$TARGET/hang\", $OFTEN, \"Timeout\": \"1m\""
wait_for 15 "a probe that hangs" has_run hang 1
follower_find
node_stop "$FOLLOWER"
node_stop "$LEADER"
finish
