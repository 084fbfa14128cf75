#!/bin/bash
# The proxy notices a connection that a firewall has forgotten, and spares the resolver. The test has network and mount
# namespaces of its own.
if [ "${1:-}" != --inside ]; then
    if ! unshare --net --mount ip rule add ipproto tcp sport 1 blackhole 2>/dev/null; then
        echo "SKIPPED: needs ip(8), routing rules and permission to create namespaces"
        exit 77
    fi
    exec unshare --net --mount bash "$0" --inside
fi
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

ip link set lo up
# The test's rules must precede the one for local addresses.
ip rule add priority 100 lookup local
ip rule delete priority 0
printf 'nameserver 127.0.0.1\nsearch .\n' >"$WORK/resolv.conf"
echo 'hosts: dns' >"$WORK/nsswitch.conf"
for file in resolv.conf nsswitch.conf; do
    mount --bind "$WORK/$file" "/etc/$file" || skip "cannot replace /etc/$file"
done
[ ! -d /run/nscd ] || mount -t tmpfs none /run/nscd || skip "cannot hide nscd"

TMPDIR=$WORK python3 -B "$HERE/network.py" "$RAFTKVD" "$RK_BUILD/raftkv" || fail "network.py"
finish
