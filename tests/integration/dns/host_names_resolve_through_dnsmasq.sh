#!/bin/bash
# glibc resolves an instance that was registered by host name, through dnsmasq as the manual describes it. The test
# has network and mount namespaces of its own, and a second dnsmasq plays the company's DNS server.
PATH=$PATH:/usr/sbin
if [ "${1:-}" != --inside ]; then
    command -v dnsmasq >/dev/null || { echo "SKIPPED: needs dnsmasq" && exit 77; }
    if ! unshare --net --mount ip link set lo up 2>/dev/null; then
        echo "SKIPPED: needs ip(8) and permission to create namespaces"
        exit 77
    fi
    exec unshare --net --mount bash "$0" --inside
fi
# shellcheck source=tests/integration/lib.sh
. "$(dirname "$0")/../lib.sh"

ip link set lo up
ip address add 192.0.2.53/32 dev lo
printf 'nameserver 127.0.0.1\nsearch .\noptions timeout:5 attempts:5\n' >"$WORK/resolv.conf"
echo 'hosts: dns' >"$WORK/nsswitch.conf"
for file in resolv.conf nsswitch.conf; do
    mount --bind "$WORK/$file" "/etc/$file" || skip "cannot replace /etc/$file"
done
[ ! -d /run/nscd ] || mount -t tmpfs none /run/nscd || skip "cannot hide nscd"

dnsmasq_start() {
    dnsmasq --no-daemon --no-resolv --no-hosts --conf-file=/dev/null "$@" 2>>"$WORK/dnsmasq.log" &
    CHILDREN+=($!)
}

# resolves NAME ADDRESS
resolves() {
    [ "$(getent hosts "$1" | cut -d ' ' -f 1)" = "$2" ]
}

register() {
    http PUT "$(url 1)/v1/agent/service/register" -d "{\"Name\": \"$1\", \"Address\": \"$2\"}"
    expect_status 200
}

use_recursors() {
    node_stop 1
    EXTRA[1]="--dns-recursors $1"
    node_start 1
    cluster_wait
    wait_for 20 "the node to serve DNS" serves_dns
}

# shellcheck disable=SC2317 # wait_for calls it
serves_dns() {
    [ "$(dig @127.0.0.1 -p 8600 +short plain.service.consul)" = 127.0.9.1 ]
}

dnsmasq_start --port=5302 --local=/test/ --host-record=db.test,127.0.9.9,60 --host-record=six.test,fd00::9,60 \
    --cname=old.test,db.test --host-record=pool.test,127.0.8.{1..40},60
dnsmasq_start '--server=/consul/127.0.0.1#8600' '--server=127.0.0.1#5302'
cluster_new 1 --dns-listen 0.0.0.0:8600 --dns-ttl 30s
cluster_start
register db db.test
register six six.test
register old old.test
register pool pool.test
register indirect db.service.consul
register plain 127.0.9.1
wait_for 20 "dnsmasq to forward .consul" resolves plain.service.consul 127.0.9.1
wait_for 20 "dnsmasq to forward other names" resolves six.test fd00::9

note "without recursors the service has no address, but its host keeps its own"
! resolves db.service.consul 127.0.9.9 || fail "dnsmasq follows the alias, so dns-recursors is not needed"
resolves db.test 127.0.9.9 || fail "the query for the service has hidden its host"

note "RK_LOOPBACK_ONLY excludes a recursor whose address is not a loopback address"
[ "$(dig @192.0.2.53 -p 5302 +short db.test)" = 127.0.9.9 ] || fail "the recursor does not listen on 192.0.2.53"
use_recursors 192.0.2.53:5302
[ "$(dig @127.0.0.1 -p 8600 +short db.service.consul)" = db.test. ] || fail "the node has asked the recursor"

note "with recursors, of which the first is down"
use_recursors '127.0.0.1:5303,[::1]:5302'
wait_for 20 "the service to resolve" resolves db.service.consul 127.0.9.9
resolves six.service.consul fd00::9 || fail "an IPv6 host does not resolve"
resolves old.service.consul 127.0.9.9 || fail "an alias at the recursor is not followed"
resolves indirect.service.consul 127.0.9.9 || fail "an alias inside the zone is not followed"
pool=$(dig @127.0.0.1 -p 8600 +noedns +ignore pool.service.consul)
[[ $pool == *"flags: qr aa rd; QUERY: 1, ANSWER: 9,"* ]] || fail "a host with many addresses needs TCP: $pool"
for transport in +notcp +tcp; do
    [ "$(dig @127.0.0.2 -p 8600 "$transport" +short db.service.consul | xargs)" = "db.test. 127.0.9.9" ] ||
        fail "a direct query with $transport has no address"
done
[[ $(dig @127.0.0.1 -p 8600 db.test) == *"status: REFUSED"* ]] || fail "the node is an open resolver"

note "a response that cannot be sent does not cost the next one"
node_pause 1
python3 - "${PID[1]}" <<'END' || fail "the second client got no response"
import os, pathlib, signal, socket, subprocess, sys
node = int(sys.argv[1])
while any(") T " not in task.read_text() for task in pathlib.Path(f"/proc/{node}/task").glob("*/stat")):
    os.sched_yield()
for source in "127.0.0.9", "127.0.0.1":
    client = socket.socket(type=socket.SOCK_DGRAM)
    client.bind((source, 0))
    client.sendto(b"\0\1\0\0\0\1\0\0\0\0\0\0\6consul\0\0\6\0\1", ("127.0.0.1", 8600))
subprocess.run("ip route add table local unreachable 127.0.0.9".split(), check=True)
os.kill(node, signal.SIGCONT)
client.settimeout(30)
client.recv(512)
END
finish
