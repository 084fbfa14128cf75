#!/bin/bash
# Clients take every available connection under a low descriptor limit. The node must still take snapshots, reach
# its peers, and answer health probes on new connections.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

cluster_new 3 --snapshot-entries 100 --trailing-entries 10 --trusted-proxies 127.0.0.0/8
cat >"$WORK/few" <<'END'
#!/bin/bash
ulimit -n 256
exec "$@"
END
chmod +x "$WORK/few"
for i in 1 2 3; do
    WRAP[$i]=$WORK/few
done
cluster_start
follower_find
limit=$(sed -n 's/.*event=few_descriptors .*client_connections=\([0-9]*\).*/\1/p' "$WORK/n$LEADER.log")
[ -n "$limit" ] || fail "the log does not say how many connections there may be"

# Each backup upload also needs a file, so only a few may run at a time.
uploads=()
for ((upload = 0; upload < 4; upload++)); do
    exec {fd}<>"/dev/tcp/${CLIENT[$LEADER]%:*}/${CLIENT[$LEADER]#*:}"
    uploads+=("$fd")
    printf 'PUT /v1/snapshot HTTP/1.1\r\nHost: n\r\nContent-Length: 9\r\n\r\nx' >&"$fd"
done
# shellcheck disable=SC2317 # wait_for calls it
is_refused() {
    http PUT "$(url "$LEADER")/v1/snapshot" --data-binary nothing
    [ "$STATUS" = 429 ]
}
wait_for 4 "one backup too many is refused" is_refused
for fd in "${uploads[@]}"; do
    exec {fd}>&-
done

# Each watch names another client, because one client cannot take all connections.
watches=()
line=
while [[ $line != *429* ]]; do
    [ ${#watches[@]} -le "$limit" ] || fail "no connection was refused: $line"
    exec {fd}<>"/dev/tcp/${CLIENT[$LEADER]%:*}/${CLIENT[$LEADER]#*:}"
    watches+=("$fd")
    printf 'GET /v1/watch/quiet/?stale HTTP/1.1\r\nHost: n\r\nX-Forwarded-For: 192.0.2.%d\r\n\r\n' ${#watches[@]} >&"$fd"
    read -r -t 60 line <&"$fd"
done
fetch "$LEADER" '/healthz?[1-100]' -f --fail-early -H 'Connection: close' >/dev/null || fail "a probe was refused"
http GET "$(url "$LEADER")/readyz"
expect_status 200

curl -sf --noproxy '*' -o /dev/null -X PUT -d x "$(url "$FOLLOWER")/v1/kv/key-[1-200]" ||
    fail "a write through node $FOLLOWER"
wait_for 10 "a snapshot of node $LEADER" log_says "$LEADER" 'sub=snapshot event=taken'
http GET "$(url "$LEADER")/healthz"
expect_status 200
for fd in "${watches[@]}"; do
    exec {fd}>&-
done
finish
