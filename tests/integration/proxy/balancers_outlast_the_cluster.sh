#!/bin/bash
# HAProxy, nginx and dnsmasq, set up as the manual says, reach their backends for two minutes after all members have
# died and the proxy has restarted.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$PATH:/usr/sbin
for program in haproxy nginx dnsmasq dig; do
    command -v "$program" >/dev/null || skip "$program is not there"
done
TMPDIR=$WORK python3 -B "$HERE/resolvers.py" "$RAFTKVD" "$RK_BUILD/raftkv" || fail "resolvers.py"
finish
