#!/bin/bash
# Members that are 150 ms apart and use TLS form a cluster. A learner at that distance joins, installs a
# snapshot and serves requests. Cut off, it serves what docs/operations/membership.md says.
# shellcheck disable=SC2317 # wait_for calls the conditions
ELECTION_MS=${ELECTION_MS:-1500}
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

cluster_new 4 --snapshot-entries 10 --trailing-entries 0
cluster_use_tls
ports_choose 5
DNS_PORT=$((PORT + 4))
routes=()
for i in 1 2 3 4; do
    routes+=("$((PORT + i - 1)):${PEER[$i]#*:}")
    EXTRA[$i]+=" --peer-listen ${PEER[$i]} --peer-advertise 127.0.0.1:$((PORT + i - 1))"
    PEER[$i]=127.0.0.1:$((PORT + i - 1))
done
python3 "$HERE/delaying_proxy.py" 150 "${routes[@]}" &
PROXY=$!
CHILDREN+=("$PROXY")
COUNT=3 INITIAL=n1=${PEER[1]},n2=${PEER[2]},n3=${PEER[3]}
cluster_start

follower_find
http PUT "$(url "$FOLLOWER")/v1/catalog/register" \
    -d '{"Node": "far", "Address": "192.0.2.7", "Service": {"Service": "web", "Port": 80}}'
expect_status 200
put_range "$LEADER" key 1 10
log_comes_to_say "$LEADER" "sub=snapshot event=taken"

member_change POST "$(url "$FOLLOWER")/v1/cluster/members" \
    -d "{\"name\": \"n4\", \"peer_address\": \"${PEER[4]}\", \"learner\": true}"
JOIN[4]=${PEER[$FOLLOWER]}
EXTRA[4]+=" --dns-listen 127.0.0.1:$DNS_PORT"
node_start 4
wait_for 20 "the learner is ready" node_is_ready 4
log_comes_to_say 4 "sub=snapshot event=installed"
put 4 colour blue
expect_get 4 colour blue
voters_are 4 3 || fail "the learner votes"

kill -STOP "$PROXY"
wait_for 10 "the learner is not ready" eval '! node_is_ready 4'
expect_get 4 colour blue stale
http GET "$(url 4)/v1/health/service/web?cached"
expect_body 192.0.2.7
if command -v dig >/dev/null; then
    [ "$(dig +short -p "$DNS_PORT" @127.0.0.1 web.service.consul)" = 192.0.2.7 ] || fail "no DNS answer"
fi

kill -CONT "$PROXY"
cluster_wait
put 4 colour green
finish
