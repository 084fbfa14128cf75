#!/bin/bash
# A member without the acl setting enforces ACLs if the cluster has tokens: from the moment of the bootstrap, and
# from its log or its snapshot while there is no quorum. acl = off enforces nothing.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

ROOT=5ec2e75e-0000-4000-8000-000000000000

# shellcheck disable=SC2317 # wait_for calls it
dns_says() {
    [[ $(python3 "$HERE/../dns/naming.py" "$DNS" consul.service.consul A) == "$1"* ]]
}

# shellcheck disable=SC2317 # wait_for calls it
enforces() {
    [ "$(node_field "$1" .acl.enabled)" = "$2" ]
}

restart_without_quorum() {
    node_stop 2
    node_start 2
    wait_for 20 "n2 to listen" fetch 2 /healthz -f -o /dev/null
    enforces 2 true || fail "n2 does not enforce ACLs after a start from its $1"
    # Only a leader could confirm that the token is missing.
    as "" 500 GET 2 agent/metrics
}

cluster_new 2 --election-timeout 400ms
ports_choose 1
DNS=$PORT
EXTRA[1]="--acl on"
EXTRA[2]="--dns-listen 127.0.0.1:$DNS"
cluster_start
put 2 secret before
wait_for 20 "DNS without tokens" dns_says NOERROR
as "" 401 PUT 2 'acl/bootstrap?insecure-peers'
as "" 200 GET 2 kv/secret
fetch 2 "/v1/kv/secret?raw&index=$(header X-Consul-Index)" >"$WORK/waited" &
CHILDREN+=($!)
fetch 2 /v1/watch/secret -N >"$WORK/stream" &
CHILDREN+=($!)
wait_for 20 "the stream to start" grep -q 'event: start' "$WORK/stream"

as "" 200 PUT 1 'acl/bootstrap?insecure-peers' -d "{\"BootstrapSecret\": \"$ROOT\"}"
as $ROOT 200 PUT 1 kv/secret -d after
wait_for 20 "the blocking read to be denied" grep -q 'Permission denied' "$WORK/waited"
wait_for 20 "the stream to end" grep -q 'ACLs are enforced' "$WORK/stream"
! grep -q 'event: put' "$WORK/stream" || fail "the stream sent a write made after the bootstrap"
as "" 403 GET 2 kv/secret
[ "$(header X-Consul-Default-Acl-Policy)" = deny ] || fail "the default policy is not reported"
as "" 403 PUT 2 kv/secret
as "" 403 GET 2 agent/metrics
as $ROOT 200 GET 2 acl/tokens
dns_says NXDOMAIN || fail "DNS shows a service to the anonymous token"

node_stop 1
restart_without_quorum log
node_start 1
cluster_wait
kill -USR1 "${PID[2]}"
wait_for 20 "a snapshot" grep -q 'sub=snapshot event=taken' "$WORK/n2.log"
node_stop 1
restart_without_quorum snapshot

node_stop 2
EXTRA[2]="--acl off"
node_start 1
node_start 2
cluster_wait
as "" 200 GET 2 kv/secret
finish
