#!/bin/bash
# GET /v1/agent/monitor streams the log without audit records, is limited to 16 clients, and ends when its token
# loses agent:read or the node stops. tests/unit/base/test_log_tap.c covers slow readers and debug lines.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

ROOT=5ec2e75e-0000-4000-8000-000000000000
READER=5ec2e75e-0000-4000-8000-000000000001

# as_root METHOD PATH [BODY]
as_root() {
    http "$1" "$(url 1)/v1/$2" -H "X-Consul-Token: $ROOT" -d "${3:-}"
    expect_status 200
}

# monitor NAME SECRET [QUERY]: streams to $WORK/NAME, and returns when the response headers have arrived.
monitor() {
    : >"$WORK/$1.headers"
    curl -sN --noproxy '*' -m 120 -H "X-Consul-Token: $2" -D "$WORK/$1.headers" \
        "$(url 1)/v1/agent/monitor?${3:-}" >"$WORK/$1" &
    reader[$1]=$!
    wait_for 20 "the monitor $1 to open" grep -q '^HTTP/1.1 200' "$WORK/$1.headers"
}

# ends_with NAME TEXT
ends_with() {
    wait "${reader[$1]}" || fail "the monitor $1 did not end cleanly"
    tail -n 1 "$WORK/$1" | input_has "monitor_ended.*$2" || fail "$1 ends with: $(tail -n 1 "$WORK/$1")"
}

# shellcheck disable=SC2317 # called by wait_for
has_free_slot() {
    http GET "$(url 1)/v1/agent/monitor" -H "X-Consul-Token: $ROOT" -m 1
    [ "$STATUS" = 200 ]
}

declare -A reader
cluster_new 1 --acl on --audit-log - --log-level error
cluster_start
as_root PUT 'acl/bootstrap?insecure-peers' "{\"BootstrapSecret\": \"$ROOT\"}"

http GET "$(url 1)/v1/agent/monitor"
expect_status 403
http GET "$(url 1)/v1/agent/monitor?loglevel=loud" -H "X-Consul-Token: $ROOT"
expect_status 400

as_root PUT acl/policy '{"Name": "logs", "Rules": "agent_prefix \"\" {policy = \"read\"}"}'
policy=$(jq -r .ID <<<"$BODY")
as_root PUT acl/token "{\"SecretID\": \"$READER\", \"Policies\": [{\"Name\": \"logs\"}]}"
monitor text "$READER"
monitor json "$ROOT" 'loglevel=DEBUG&logjson'
monitor errors "$ROOT" loglevel=err

as_root PUT kv/audited-key value
kill -USR1 "${PID[1]}"
wait_for 20 "a logfmt line" grep -q '^time=.* level=info .*sub=snapshot' "$WORK/text"
wait_for 20 "a JSON line" grep -q '^{.*"sub":"snapshot"' "$WORK/json"
log_comes_to_say 1 audited-key
log_says 1 'sub=snapshot' && fail "a monitor changed what the node writes to standard error"

as_root PUT "acl/policy/$policy" '{"Name": "logs", "Rules": "key \"a\" {policy = \"read\"}"}'
ends_with text 'lost agent:read'

for i in $(seq 14); do
    monitor "extra$i" "$ROOT"
done
http GET "$(url 1)/v1/agent/monitor" -H "X-Consul-Token: $ROOT"
expect_status 429
kill "${reader[extra1]}"
wait_for 20 "the slot of a disconnected monitor to become free" has_free_slot

curl -sf --noproxy '*' -H "X-Consul-Token: $ROOT" -o "$WORK/backup" "$(url 1)/v1/snapshot" || fail "no backup"
node_stop 1
ends_with json 'shutting down'
ends_with errors 'shutting down'
grep -q '"event":"stopping"' "$WORK/json" || fail "the monitor missed the last lines"
jq -e . "$WORK/json" >/dev/null || fail "the stream is not JSON"
grep -q 'level=info' "$WORK/errors" && fail "loglevel was ignored"
grep -q 'audit\|5ec2e75e' "$WORK/text" "$WORK/json" && fail "a monitor received an audit record or a secret"

# A monitor that was opened without ACLs ends when the node starts to enforce them.
rm -r "$WORK/d1"
cluster_new 1 --acl auto
cluster_start
monitor early ""
http PUT "$(url 1)/v1/snapshot" --data-binary "@$WORK/backup"
expect_status 200
ends_with early 'ACLs are enforced'
finish
