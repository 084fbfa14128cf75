#!/bin/bash
# Healthy services resolve at every member and at a proxy, over UDP and TCP, even while there is no leader.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

# registers NODE ADDRESS STATUS [SERVICE]
registers() {
    http PUT "$(url 1)/v1/catalog/register" -d "{\"Node\": \"$1\", \"Address\": \"$2\",
        \"Service\": {\"ID\": \"web\", \"Service\": \"${4:-web}\", \"Port\": 80, \"Tags\": [\"v1\"]},
        \"Check\": {\"Name\": \"up\", \"ServiceID\": \"web\", \"Status\": \"$3\"}}"
    expect_status 200
}

# names I NAME TYPE: queries over UDP and TCP. Stores the result in NAMED, without the final newline.
names() {
    NAMED=$(python3 "$HERE/naming.py" $((DNS + $1)) "$2" "$3") || fail "node $1 does not answer"
}

is_named() {
    names "$1" "$2" "$3"
    [ "$NAMED" = "$4" ]
}

cluster_new 3
ports_choose 4
DNS=$PORT
for i in 1 2 3; do
    EXTRA[$i]="--dns-listen 127.0.0.1:$((DNS + i))"
done
cluster_start
catalog_wait
dns_proxy_start --members-file "$WORK/members"
registers h1 10.0.0.1 passing
registers h2 10.0.0.2 warning
registers h3 10.0.0.3 critical

for i in 1 2 3; do
    wait_for 10 "node $i to name the instances" is_named "$i" web.service.consul A $'NOERROR \nA 10.0.0.1\nA 10.0.0.2'
    names "$i" v1.web.service.dc1.consul SRV
    [ "$NAMED" = "NOERROR 
SRV 1 1 80 0a000001.addr.dc1.consul.
SRV 1 1 80 0a000002.addr.dc1.consul.
A 10.0.0.1
A 10.0.0.2" ] || fail "node $i: $NAMED"
    wait_for 10 "node $i to name h3" is_named "$i" h3.node.consul A $'NOERROR \nA 10.0.0.3'
    is_named "$i" nobody.service.consul A 'NXDOMAIN ' || fail "node $i: $NAMED"
    is_named "$i" consul.service.consul A $'NOERROR \nA 127.0.0.1' || fail "node $i: $NAMED"
    is_named "$i" example.com A 'REFUSED ' || fail "node $i: $NAMED"
done

registers h1 10.0.0.1 critical
wait_for 10 "node 2 to leave out what fails" is_named 2 web.service.consul A $'NOERROR \nA 10.0.0.2'

registers Big-Host 10.0.1.1 passing Orders
wait_for 10 "a name in another case" is_named 2 orders.service.consul A $'NOERROR \nA 10.0.1.1'
is_named 2 big-hosT.node.consul A $'NOERROR \nA 10.0.1.1' || fail "a node in another case: $NAMED"
registers h4 10.0.1.2 passing orders
wait_for 10 "both spellings" is_named 2 oRDers.service.consul A $'NOERROR \nA 10.0.1.1\nA 10.0.1.2'

# The only tagged instance sorts after the maximum number of instances per name.
python3 - "$(url 1)" <<'END' || fail "the crowd was not registered"
import json, sys, urllib.request
opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
for node in (f"c{n}" for n in range(131)):
    steps = [{"Node": {"Verb": "set", "Node": {"Node": node, "Address": "10.0.2.1"}}}]
    steps += [{"Service": {"Verb": "set", "Node": node, "Service": {"ID": f"i{i}", "Service": "crowd"}}}
              for i in range(63)]
    request = urllib.request.Request(sys.argv[1] + "/v1/txn", json.dumps(steps).encode(), method="PUT")
    opener.open(request).read()
END
registers last 10.0.2.2 passing crowd
wait_for 10 "the last of a crowd" is_named 2 v1.crowd.service.consul A $'NOERROR \nA 10.0.2.2'

node_kill 1
node_kill 3
is_named 2 web.service.consul A $'NOERROR \nA 10.0.0.2' || fail "alone: $NAMED"
finish
