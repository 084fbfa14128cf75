#!/bin/bash
# Clients take every available connection under a low descriptor limit. The node must still take snapshots, reach
# its peers, and answer health probes on new connections.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

cluster_new 3 --snapshot-entries 100 --trailing-entries 10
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

python3 "$HERE/../idle.py" "${CLIENT[$LEADER]}" $((limit - 1)) >"$WORK/idle" 2>&1 &
CHILDREN+=("$!")
wait_for 20 "$((limit - 1)) connections are held" grep -qs open "$WORK/idle"
exec {last}<>"/dev/tcp/${CLIENT[$LEADER]%:*}/${CLIENT[$LEADER]#*:}"
printf 'GET /v1/status/leader HTTP/1.1\r\nHost: n\r\n\r\n' >&"$last"
read -r -t 60 line <&"$last"
[[ $line = *200* ]] || fail "the last connection: $line"
http GET "$(url "$LEADER")/v1/status/leader"
expect_status 429
fetch "$LEADER" '/healthz?[1-100]' -f --fail-early -H 'Connection: close' >/dev/null || fail "a probe was refused"
http GET "$(url "$LEADER")/readyz"
expect_status 200

curl -sf --noproxy '*' -o /dev/null -X PUT -d x "$(url "$FOLLOWER")/v1/kv/key-[1-200]" ||
    fail "a write through node $FOLLOWER"
wait_for 10 "a snapshot of node $LEADER" log_says "$LEADER" 'sub=snapshot event=taken'
http GET "$(url "$LEADER")/healthz"
expect_status 200
exec {last}>&-
finish
