#!/bin/bash
# Without a leader, reads and writes promptly fail with 500 `No cluster leader`, writes report "not done", and
# streams end. ?stale and ?cached still work, /readyz gives the reason, and /healthz passes.
ELECTION_MS=600
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

cluster_new 3
cluster_start
put 1 kept yes
wait_for 10 "all nodes at the same index" nodes_are_level
streams=()
for path in watch/kept watch-service/web 'watch/kept?stale'; do
    curl -sN --noproxy '*' "$(url 1)/v1/$path" >"$WORK/stream${#streams[@]}" &
    CHILDREN+=($!)
    wait_for 10 "$path has begun" grep -q '^event: ' "$WORK/stream${#streams[@]}"
    streams+=($!)
done
http GET "$(url 1)/v1/kv/kept"
curl -si --noproxy '*' "$(url 1)/v1/kv/kept?raw&cached&wait=5m&index=$(header X-Consul-Index)" >"$WORK/blocked" &
CHILDREN+=($!)
wait_for 10 "the cached read blocks" watchers_are 1 4
nodes_kill 2 3

# shellcheck disable=SC2317 # wait_for calls it
has_no_leader() {
    [ "$(node_field 1 .leader)" = '' ] && [ "$(node_field 1 .ready)" = false ]
}
wait_for 10 "node 1 knows of no leader" has_no_leader
admin=('GET /v1/operator/raft/configuration' 'DELETE /v1/cluster/members/n2'
    'POST /v1/operator/raft/transfer-leader' 'DELETE /v1/operator/raft/peer?id=1')
for i in "${!admin[@]}"; do
    http_start "admin$i" "${admin[i]% *}" "$(url 1)${admin[i]#* }"
done
for method in GET PUT DELETE; do
    http_start $method $method "$(url 1)/v1/kv/kept"
done
for method in GET PUT DELETE; do
    http_wait $method
    expect_status 500
    expect_body 'No cluster leader'
    [ "$TOOK_MS" -ge 1000 ] || fail "$method did not wait for a leader: $TOOK_MS ms"
    [ "$TOOK_MS" -le $((5000 * DEADLINE_FACTOR)) ] || fail "$method hung: $TOOK_MS ms"
    [ $method = GET ] || [ "$(header X-Raftkv-Outcome)" = not-done ] || fail "outcome: $HEADERS"
done
# Admin requests time out too, and invalid ones are rejected without waiting.
for i in "${!admin[@]}"; do
    http_wait "admin$i"
    expect_status 500
    expect_body 'No cluster leader'
    [ "$TOOK_MS" -le $((5000 * DEADLINE_FACTOR)) ] || fail "${admin[i]} hung: $TOOK_MS ms"
    [ "$(header X-Raftkv-Outcome)" = not-done ] || fail "outcome: $HEADERS"
done
http POST "$(url 1)/v1/cluster/members" -d '{"name": 4}'
expect_status 400
expect_body '"name" must be'
expect_get 1 kept yes stale
wait_for 10 "the blocked read falls back" grep -q '^yes$' "$WORK/blocked"
grep -qi '^X-Cache: HIT' "$WORK/blocked" || fail "the blocked read: $(cat "$WORK/blocked")"
# The second response comes from the response cache, and must show its own age.
# shellcheck disable=SC2317 # wait_for calls it
is_older_than() {
    http GET "$(url 1)/v1/catalog/services?cached" -H 'Cache-Control: max-age=1, stale-if-error=600'
    expect_status 200
    [ "$(header Age)" -gt "$1" ]
}
is_older_than 0 || fail "age: $HEADERS"
wait_for 5 "the age grows" is_older_than "$(header Age)"
for i in 0 1; do
    wait_for 5 "stream $i ends" grep -q '"Reason":"No cluster leader"' "$WORK/stream$i"
    wait "${streams[i]}" || fail "stream $i broke off"
done
! grep '^event: end' "$WORK/stream2" || fail "the stale stream has ended"
http GET "$(url 1)/v1/kv/kept?stale"
[ "$(header X-Consul-KnownLeader)" = false ] || fail "known leader: $HEADERS"
http GET "$(url 1)/v1/status/leader"
[ "$STATUS $BODY" = '200 ""' ] || fail "leader: $STATUS $BODY"
http GET "$(url 1)/readyz"
expect_status 503
expect_body 'no leader'
http GET "$(url 1)/healthz"
expect_status 200
! "$RK_BUILD/raftkv" status --check --addr "${CLIENT[1]}" 2>"$WORK/said" || fail "the check passes without a quorum"
grep -q '503 no leader' "$WORK/said" || fail "the check says: $(cat "$WORK/said")"

# After a restart without a leader, the node does not know its commit index. It must reject even ?stale reads,
# which would otherwise report an empty store.
node_kill 1
node_start 1
wait_for 10 "node 1 is up again" answers_health 1
http GET "$(url 1)/v1/kv/kept?stale&cached"
expect_status 500
expect_body 'No cluster leader'

# A request that is waiting for a leader is served once one is elected.
curl -s --noproxy '*' -m $((15 * DEADLINE_FACTOR)) -X PUT -d waited "$(url 1)/v1/kv/waited" >"$WORK/answer" &
waiter=$!
CHILDREN+=("$waiter")
node_start 2
wait "$waiter"
case $(cat "$WORK/answer") in
true) note "a write that waited was served when a leader came" ;;
*leader*) note "a write that waited gave up before a leader came" ;;
*) fail "a write that waited: $(cat "$WORK/answer")" ;;
esac
cluster_wait
expect_get 2 kept yes
finish
