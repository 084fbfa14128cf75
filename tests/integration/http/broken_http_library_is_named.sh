#!/bin/bash
# A node logs the versions of its libraries. If its HTTP stack does not work, it exits with the version of
# libmicrohttpd before it creates a data directory.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

cluster_new 1
cluster_start
log_comes_to_say 1 'event=started .* sqlite=[0-9].* libmicrohttpd=[0-9].* libcurl=[0-9].* gnutls=[0-9]'
version=$(sed -n 's/.* libmicrohttpd=\([^ ]*\) .*/\1/p' "$WORK/n1.log")
node_stop 1

timeout $((10 * DEADLINE_FACTOR)) env LD_PRELOAD="$RK_BUILD/tests/integration/broken_http.so" \
    ASAN_OPTIONS=verify_asan_link_order=0 "$RAFTKVD" --node-id x --data-dir "$WORK/new" \
    --client-listen "${CLIENT[1]}" --peer-listen "${PEER[1]}" 2>"$WORK/err"
status=$?
[ $status -eq 1 ] || fail "exit status $status: $(cat "$WORK/err")"
grep -qF "HTTP self-test failed with libmicrohttpd $version:" "$WORK/err" || fail "$(cat "$WORK/err")"
[ ! -e "$WORK/new" ] || fail "the data directory was created"
finish
