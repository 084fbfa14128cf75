#!/bin/bash
# A name that the DNS token may not read looks like a missing one to the client. The log and the metrics report it.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

ROOT=5ec2e75e-0000-4000-8000-000000000000

metric() {
    fetch 1 /metrics -H "X-Consul-Token: $ROOT" | sed -n "s/^raftkv_dns_denied_$1 //p"
}

# expect NAME TYPE RESPONSE COUNT: each query raises the counter by COUNT. naming.py sends two.
expect() {
    local before response
    before=$(metric queries_total)
    response=$(python3 "$HERE/naming.py" "$DNS" "$1" "$2" | xargs)
    [ "$response" = "$3" ] || fail "$1 gets $response"
    [ "$(metric queries_total)" -eq $((before + 2 * $4)) ] || fail "$1 does not count as $4 denials"
    [ "$4" = 0 ] || ! is_cleared || fail "the time of the denial of $1 is missing"
}

is_cleared() {
    [ "$(metric timestamp_seconds)" = 0 ]
}

grant() {
    as $ROOT 200 PUT 1 "acl/policy/$POLICY" -d "{\"Name\": \"dns\", \"Rules\": \"$1\"}"
    wait_for 20 "new rules to clear the time of the last denial" is_cleared
}

ports_choose 1
DNS=$PORT
cluster_new 1 --acl on --dns-listen "127.0.0.1:$DNS"
cluster_start
as "" 200 PUT 1 'acl/bootstrap?insecure-peers' -d "{\"BootstrapSecret\": \"$ROOT\"}"
as $ROOT 200 PUT 1 catalog/register -d '{"Node": "h1", "Address": "127.0.1.1", "Service": {"Service": "Web"}}'
as $ROOT 200 POST 1 query -d '{"Name": "front", "Service": {"Service": "Web"}}'
as $ROOT 200 PUT 1 acl/policy -d '{"Name": "dns"}'
POLICY=$(jq -r .ID <<<"$BODY")
as $ROOT 200 PUT 1 acl/token/00000000-0000-0000-0000-000000000002 -d '{"Policies": [{"Name": "dns"}]}'
is_cleared || fail "a denial is reported before any query"

expect web.service.consul A NXDOMAIN 1
log_comes_to_say 1 'level=warn.*sub=dns event=query_denied name=web permission=service:read accessor=anonymous.*dns-token-file'
expect absent.service.consul A NXDOMAIN 1
expect front.query.consul A NXDOMAIN 1
expect h1.node.consul A NXDOMAIN 1
expect 1.1.0.127.in-addr.arpa PTR NXDOMAIN 1
expect no.such.kind.consul A NXDOMAIN 0

grant 'service Web {policy=read}'
expect web.service.consul A NXDOMAIN 1
expect front.query.consul A NXDOMAIN 1

grant 'service Web {policy=read} service absent {policy=read} node_prefix h {policy=read}'
expect web.service.consul A 'NOERROR A 127.0.1.1' 0
expect front.query.consul A 'NOERROR A 127.0.1.1' 0
for name in no-tag.web.service absent.service absent.query h2.node; do
    expect $name.consul A NXDOMAIN 0
done
is_cleared || fail "a missing name counts as denied"

node_stop 1
[ "$(grep -c event=query_denied "$WORK/n1.log")" -le $((SECONDS / 60 + 1)) ] || fail "the log is not rate-limited"
finish
