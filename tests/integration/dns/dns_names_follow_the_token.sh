#!/bin/bash
# Reverse lookups, aliases, name servers, tagged addresses and prepared queries show only what the DNS token may read.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

ID=5ec2e75e-0000-4000-8000-00000000000

# as_root METHOD PATH BODY
as_root() {
    http "$1" "$(url 1)/v1/$2" -H "X-Consul-Token: ${ID}0" -d "$3"
    expect_status 200
}

# register NODE ADDRESS SERVICE [JSON MEMBERS OF THE SERVICE]
register() {
    as_root PUT catalog/register "{\"Node\": \"$1\", \"Address\": \"$2\", \"ID\": \"0000000${1#h}${ID:8}0\",
        \"TaggedAddresses\": {\"lan_ipv6\": \"fd00::${1#h}\"}, \"Service\": {\"Service\": \"$3\" ${4:-}}}"
}

# expect NAME TYPE TEXT: the response code and the records, on one line.
expect() {
    local got
    got=$(python3 "$HERE/naming.py" "$DNS" "$1" "$2" | xargs)
    [ "$got" = "$3" ] || fail "$1 $2: expected '$3', got '$got'"
}

ports_choose 1
DNS=$PORT
cluster_new 1 --acl on --dns-listen "127.0.0.1:$DNS" --dns-token "${ID}1"
cluster_start
as_root PUT 'acl/bootstrap?insecure-peers' "{\"BootstrapSecret\": \"${ID}0\"}"
as_root PUT acl/policy '{"Name": "dns", "Rules": "service_prefix web {policy=read} node h1 {policy=read}"}'
policy=$(jq -r .ID <<<"$BODY")
as_root PUT acl/token "{\"SecretID\": \"${ID}1\", \"Policies\": [{\"Name\": \"dns\"}]}"
echo "${ID}1" >"$WORK/token"
dns_proxy_start --default-token-file "$WORK/token"
register h1 127.0.1.1 web
register h2 127.0.1.2 web ', "Address": "127.0.2.2", "TaggedAddresses": {"lan_ipv6": {"Address": "fd00::22"}}'
register h1 127.0.1.1 db ', "Address": "127.0.2.1"'
register h1 127.0.1.1 web-alias ', "Address": "db.service.consul"'
register h1 127.0.1.1 web-self ', "Address": "web-self.service.dc1.consul."'
as_root POST query '{"Name": "web", "Service": {"Service": "web"}}'
query=$(jq -r .ID <<<"$BODY")
as_root POST query '{"Name": "db", "Service": {"Service": "db"}}'
as_root POST query "{\"Name\": \"trusted\", \"Token\": \"${ID}0\", \"Service\": {\"Service\": \"db\"}}"

note "the token may read the node h1 and the services web*"
expect 1.1.0.127.in-addr.arpa PTR 'NOERROR PTR h1.node.dc1.consul.'
for hidden in 2.1 1.2 2.2 1.0; do
    expect "$hidden.0.127.in-addr.arpa" PTR NXDOMAIN
done
expect "00000002${ID:8}0.node.consul" A NXDOMAIN
expect web.service.consul AAAA 'NOERROR AAAA fd00::1'
expect web-alias.service.consul A 'NOERROR CNAME db.service.consul.'
expect web-self.service.consul A 'NOERROR A 127.0.1.1'
expect consul NS 'NOERROR NS ns.consul.'
expect web.query.consul A 'NOERROR A 127.0.1.1'
expect db.query.consul A NXDOMAIN
expect trusted.query.consul A 'NOERROR A 127.0.2.1'

note "the token may read everything"
as_root PUT "acl/policy/$policy" '{"Name": "dns", "Rules": "service_prefix \"\" {policy=read} node_prefix \"\" {policy=read}"}'
expect 2.1.0.127.in-addr.arpa PTR 'NOERROR PTR h2.node.dc1.consul.'
expect 1.2.0.127.in-addr.arpa PTR 'NOERROR PTR db.service.dc1.consul.'
expect 1.0.0.127.in-addr.arpa PTR 'NOERROR PTR n1.node.dc1.consul.'
expect "00000002${ID:8}0.node.consul" A 'NOERROR A 127.0.1.2'
expect web.service.consul AAAA 'NOERROR AAAA fd00::1 AAAA fd00::22'
expect web-alias.service.consul A 'NOERROR A 127.0.2.1 CNAME db.service.consul.'
expect consul NS 'NOERROR NS n1.node.dc1.consul. A 127.0.0.1'
expect web.query.consul A 'NOERROR A 127.0.1.1 A 127.0.2.2'

note "a changed query takes effect at once"
as_root PUT "query/$query" '{"Name": "web", "Service": {"Service": "DB"}}'
expect web.query.consul A 'NOERROR A 127.0.2.1'
finish
