#!/bin/bash
# Peers and the CLI use host names, under TLS, while the resolver is slow or dead. The test has network and
# mount namespaces of its own, in which the C library asks mock_resolver.py.
if [ "${1:-}" != --inside ]; then
    if ! unshare --net --mount ip link set lo up 2>/dev/null; then
        echo "SKIPPED: needs ip(8) and permission to create namespaces"
        exit 77
    fi
    exec unshare --net --mount bash "$0" --inside
fi
# shellcheck source=tests/integration/lib.sh
. "$(dirname "$0")/../lib.sh"

ZONE=$WORK/zone
mkdir "$ZONE"
ip link set lo up
printf 'nameserver 127.0.0.1\nsearch .\noptions timeout:30 attempts:5\n' >"$WORK/resolv.conf"
echo 'hosts: dns' >"$WORK/nsswitch.conf"
for file in resolv.conf nsswitch.conf; do
    mount --bind "$WORK/$file" "/etc/$file" || skip "cannot replace /etc/$file"
done
[ ! -d /run/nscd ] || mount -t tmpfs none /run/nscd || skip "cannot hide nscd"
python3 -B "$HERE/mock_resolver.py" "$ZONE" &
CHILDREN+=($!)
wait_for 20 "the mock resolver" test -e "$ZONE/ready"

zone_set() {
    echo "$2" >"$ZONE/new" && mv "$ZONE/new" "$ZONE/$1"
}

# node_place I ADDRESS: where node I listens for peers, and what its name resolves to.
node_place() {
    PEER[$1]=$2:8300
    zone_set "n$1.test" "$2"
}

cluster_new 4 --snapshot-entries 10 --trailing-entries 2
cluster_use_tls
INITIAL=n1=n1.test:8300,n2=n2.test:8300,n3=n3.test:8300
JOIN[4]=n1.test:8300
zone_set api.test 127.0.0.1
"$RK_BUILD/raftkv" tls cert --dir "$WORK" named=api.test,127.0.0.1 >/dev/null || fail "no certificate"
for i in 1 2 3 4; do
    node_place "$i" "127.0.1.$i"
    EXTRA[$i]="--tls-cert $WORK/named.pem --tls-key $WORK/named-key.pem"
    EXTRA[$i]+=" --peer-advertise n$i.test:8300 --client-advertise api.test:${CLIENT[$i]#*:}"
done
export RAFTKV_ADDR=api.test:${CLIENT[1]#*:},api.test:${CLIENT[2]#*:}

note "lookups take 5 s: the cluster forms and forwards writes"
zone_set delay 5
nodes_start 1 2 3 4
for i in 1 2 3; do
    wait_for 20 "node $i is ready" node_is_ready "$i"
done
grep -q 'event=unreachable.*DNS lookup' "$WORK"/n?.log || fail "no log names the lookup as the cause"
for i in {1..24}; do
    put $((i % 3 + 1)) key "$i"
done

note "a node joins by snapshot, and the CLI waits for its lookup"
http POST "$(url 1)/v1/cluster/members" -d '{"name": "n4", "peer_address": "n4.test:8300"}'
expect_status 200
[ "$("$RK_BUILD/raftkv" kv get key)" = 24 ] || fail "the CLI did not read the key"
wait_for 20 "four voters" voters_are 1 4
log_comes_to_say 4 'sub=snapshot event=installed'

note "followers resolve each other before they need to"
for i in 1 2 3; do
    wait_for 20 "node $i resolves n4" log_says "$i" 'event=resolved host=n4.test'
    wait_for 20 "node 4 resolves n$i" log_says 4 "event=resolved host=n$i.test"
done

note "a node's name disappears and comes back with another address"
zone_set delay 0
node_kill 3
rm "$ZONE/n3.test"
wait_for 20 "a warning" grep -q 'event=lookup_failed host=n3.test last_known=127.0.1.3' "$WORK"/n?.log
node_place 3 127.0.2.3
node_start 3
put 1 key moved
wait_for 20 "the moved node catches up" get_is 3 key moved stale
for i in 1 2 4; do
    wait_for 20 "node $i learns the address" log_says "$i" 'host=n3.test addresses=127.0.2.3'
done

note "the resolver dies: the CLI releases its lock, a new leader is elected, and nodes stop promptly"
"$RK_BUILD/raftkv" lock --ttl 10m job -- rm "$ZONE/delay" || fail "raftkv lock"
http GET "$(url 1)/v1/session/list"
[ "$(jq length <<<"$BODY")" = 0 ] || fail "the session was not destroyed: $BODY"
leader_wait
node_kill "$LEADER"
follower_find
put "$FOLLOWER" key outage
wait_for 20 "a hanging lookup" grep -qs rk-resolve -r --include=comm "/proc/${PID[$LEADER]}/task"
node_stop "$LEADER"
finish
