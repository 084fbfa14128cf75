#!/bin/bash
# Tokens on three nodes: a follower that lags, DNS, backups from before and after, a lost management token, a
# restart from a snapshot, a node that does not enforce them, and audit logs that are rotated or full.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

ROOT=5ec2e75e-0000-4000-8000-000000000000
NAMES=5ec2e75e-0000-4000-8000-000000000001

# resolves NODE NAME
resolves() {
    [[ $(python3 "$HERE/../dns/naming.py" $((DNS + $1)) "$2.consul" A) == *127.0.0.1* ]]
}

# shellcheck disable=SC2317 # wait_for calls it
is_hidden() {
    ! resolves "$@"
}

# A long election timeout keeps elections from affecting the responses.
cluster_new 3 --election-timeout 2s
ports_choose 4
DNS=$PORT
EXTRA[1]="--acl on --acl-default-policy deny --audit-log $WORK/audit --dns-listen 127.0.0.1:$((DNS + 1)) --dns-token $NAMES"
EXTRA[2]="--acl on --acl-default-policy deny --audit-log /dev/full --dns-listen 127.0.0.1:$((DNS + 2))"
EXTRA[3]="--acl off"
cluster_start
put 3 old 1
curl -sf --noproxy '*' -o "$WORK/before" "$(url 3)/v1/snapshot" || fail "no backup"
as "" 401 PUT 3 acl/bootstrap
as "" 200 PUT 1 'acl/bootstrap?insecure-peers' -d "{\"BootstrapSecret\": \"$ROOT\"}"
wait_for 20 "the open node to say so" grep -q 'level=error.*event=not_enforced' "$WORK/n3.log"

kill -USR1 "${PID[3]}"
wait_for 20 "a snapshot" grep -q 'sub=snapshot event=taken' "$WORK/n3.log"
node_stop 3
EXTRA[3]="--acl on --acl-default-policy allow --audit-log -"
node_start 3
cluster_wait
leader_wait
as "" 200 PUT 3 kv/by-default
as "" 200 GET 3 kv/by-default
as "" 403 GET 3 snapshot
as $ROOT 200 GET 3 acl/tokens
wait_for 20 "the audit line in the log" grep -q 'sub=audit.*outcome=done.*name=by-default' "$WORK/n3.log"

follower=$((LEADER % 3 + 1))
FOLLOWER_PID=${PID[$follower]} python3 -B "$TESTS_DIR/acl/faults.py" "${CLIENT[$LEADER]}" "${CLIENT[$follower]}" ||
    fail "with a follower that lags"

is_hidden 1 web.service || fail "DNS answers with a dns-token that does not exist"
as $ROOT 200 PUT 1 acl/policy -d '{"Name": "names", "Rules": "service web {policy=read} node n1 {policy=read}"}'
policy=$(jq -r .ID <<<"$BODY")
as $ROOT 200 PUT 1 acl/token -d "{\"SecretID\": \"$NAMES\", \"Policies\": [{\"Name\": \"names\"}]}"
wait_for 20 "DNS to follow its token" resolves 1 web.service
{ is_hidden 1 consul.service && is_hidden 1 n2.node && is_hidden 2 web.service; } || fail "DNS says too much"
as $ROOT 200 PUT 1 "acl/policy/$policy" -d '{"Name": "names", "Rules": "service web {policy=read}"}'
wait_for 20 "DNS to forget the node" is_hidden 1 web.service

curl -sf --noproxy '*' -o "$WORK/after" "$(url 1)/v1/snapshot?token=$ROOT" || fail "no backup"
as $ROOT 200 PUT 1 'snapshot?keep-tokens=false' --data-binary "@$WORK/before"
as $ROOT 404 GET 2 kv/by-default
as "" 403 PUT 2 'acl/bootstrap?insecure-peers'
as $ROOT 200 PUT 2 acl/token
later=$(jq -r .SecretID <<<"$BODY")
as "$later" 200 GET 2 acl/token/self
as $ROOT 200 DELETE 2 "acl/policy/$policy"
RAFTKV_TOKEN=$ROOT "$RK_BUILD/raftkv" --addr "${CLIENT[2]}" snapshot restore "$WORK/after" --keep-tokens ||
    fail "no restore with --keep-tokens"
as $ROOT 200 GET 3 kv/by-default
as "$later" 200 GET 3 acl/token/self
as $ROOT 404 GET 3 "acl/policy/$policy"
as $ROOT 200 PUT 1 'snapshot?keep-tokens=false' --data-binary "@$WORK/after"
as $ROOT 200 GET 3 "acl/policy/$policy"
as "$later" 403 GET 2 acl/token/self
as $ROOT 200 GET 2 acl/token/self

as $ROOT 200 DELETE 2 "acl/token/$(jq -r .AccessorID <<<"$BODY")"
as "" 403 PUT $follower 'acl/bootstrap?insecure-peers'
index=${BODY//[^0-9]/}
mkdir "$WORK/d$LEADER/acl-bootstrap-reset"
as "" 403 PUT $follower 'acl/bootstrap?insecure-peers'
wait_for 20 "the unreadable file to be told" grep -q 'reset_ignored.*Is a directory' "$WORK/n$LEADER.log"
rmdir "$WORK/d$LEADER/acl-bootstrap-reset"
echo $((index + 1)) >"$WORK/d$LEADER/acl-bootstrap-reset"
as "" 403 PUT $follower 'acl/bootstrap?insecure-peers'
wait_for 20 "the wrong number to be told" grep -q 'reset_ignored.*does not hold' "$WORK/n$LEADER.log"
echo "$index" >"$WORK/d$LEADER/acl-bootstrap-reset"
as "" 200 PUT $follower 'acl/bootstrap?insecure-peers'
new=$(jq -r .SecretID <<<"$BODY")
as "" 403 PUT $follower 'acl/bootstrap?insecure-peers'

mv "$WORK/audit" "$WORK/audit.1"
kill -HUP "${PID[1]}"
wait_for 20 "a new audit log" test -e "$WORK/audit"
as "$new" 200 PUT 1 kv/rotated
wait_for 20 "the line in the new audit log" grep -q name=rotated "$WORK/audit"
wait_for 20 "the full audit log to be told" grep -q 'sub=audit event=write_failed' "$WORK/n2.log"
http GET "$(url 2)/metrics" -H "X-Consul-Token: $new"
grep -q '^raftkv_log_lost_lines_total [1-9]' <<<"$BODY" || fail "lost audit lines are not counted"
! grep -rla -e $ROOT -e $NAMES -e "$new" "$WORK"/d? "$WORK"/n?.log "$WORK"/audit* || fail "a secret is in clear"
node_stop "$LEADER"
node_start "$LEADER"
cluster_wait
finish
