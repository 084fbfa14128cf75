#!/bin/bash
# A write with unknown input is refused. A warning about other ignored input reaches the client and the command line, and is
# logged at a limited rate.
# tests/unit/api/test_api_audit.c covers which input causes a warning.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

cluster_new 1
cluster_start

http PUT "$(url 1)/v1/kv/k?flgas=hunter2" -d v
expect_status 400
put 1 k v
head -c 20000 /dev/zero | tr '\0' x >"$WORK/large"
http DELETE "$(url 1)/v1/kv/k" --data-binary "@$WORK/large"
expect_status 400
http DELETE "$(url 1)/v1/kv/absent" -d '{}'
expect_status 200

for _ in 1 2 3; do
    http GET "$(url 1)/v1/kv/k?flgas=hunter2"
    expect_status 200
    [ "$(header X-Raftkv-Warning)" = 'parameter "flgas" is ignored' ] || fail "headers: $HEADERS"
done
index=$(header X-Consul-Index)

# Blocking queries for the same key share one response, but must not share a warning.
fetch 1 "/v1/kv/k?index=$index&rwa" -i >"$WORK/misspelled" &
first=$!
fetch 1 "/v1/kv/k?index=$index" -i >"$WORK/correct" &
second=$!
wait_for 10 "both queries wait" watchers_are 1 2
put 1 k w
wait "$first" "$second"
grep -q 'X-Raftkv-Warning: parameter "rwa"' "$WORK/misspelled" || fail "$(<"$WORK/misspelled")"
grep -q X-Raftkv-Warning "$WORK/correct" && fail "$(<"$WORK/correct")"

echo '[{"KV": {"Verb": "get", "Key": "k", "vaule": "hunter2"}}]' |
    "$RK_BUILD/raftkv" --addr "$(url 1)" txn - >/dev/null 2>"$WORK/stderr" || fail "txn failed"
grep -qF 'raftkv: warning: field "[0].KV.vaule" is ignored' "$WORK/stderr" || fail "$(<"$WORK/stderr")"

log_comes_to_say 1 'event=input_ignored method=PUT route=/v1/txn client=.*vaule'
[ "$(grep -c 'event=input_ignored.*flgas' "$WORK/n1.log")" = 1 ] || fail "expected one line for three requests"
log_says 1 hunter2 && fail "the log contains a value"
finish
