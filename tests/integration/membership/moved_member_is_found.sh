#!/bin/bash
# A member that restarts at a new address waits for `member update`, then resumes with its data, under load. A
# copy of its directory at the old address is excluded. A single node can move without an update.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

cli() {
    "$RK_BUILD/raftkv" --addr "$(url "$1")" "${@:2}"
}

# knows_at I NAME FIELD VALUE: compares a field of the leader's entry for member NAME.
knows_at() {
    [ "$(member_list "$1" "map(select(.name == \"$2\")) | .[0].$3")" = "$4" ]
}

cluster_new 3
ports_choose 6
fresh=$PORT
cluster_start
put 1 before yes
follower_find
moved=$FOLLOWER
other=$((moved % 3 + 1))
old=${PEER[$moved]} new=127.0.0.1:$fresh
! cli "$other" member update "n$moved" "$new" 2>"$WORK/err" || fail "a member that answers was moved"
grep -q 'still running at its old address' "$WORK/err" || fail "it says: $(cat "$WORK/err")"

writers_start moved 4 20 "$(url $other)"
node_stop "$moved"
cp -r "$WORK/d$moved" "$WORK/left"
PEER[$moved]=$new
initial=$INITIAL
INITIAL=${INITIAL/$old/$new}
node_start "$moved"
wait_for 10 "it names the old address" readyz_says "$moved" "at peer address $old"
readyz_says "$moved" "raftkv member update n$moved $new" || fail "it does not name the command"
# The leader considers the old address live for one election timeout after the last response.
wait_for 10 "the leader to miss it" knows_at "$other" "n$moved" "contact_age_ms | . == null or . > $((ELECTION_MS + 100))" true
cli "$other" member update "n$moved" "$new" || fail "the cluster was not told"
wait_for 10 "node $moved ready at its new address" node_is_ready "$moved"
knows_at "$other" "n$moved" peer_address "$new" || fail "the leader has another address"
voters_are "$other" 3 || fail "not three voters"
expect_get "$moved" before yes
writers_stop moved

# The new peer address is in the log, so a restart needs no update. The client address may change freely.
node_stop "$moved"
CLIENT[$moved]=127.0.0.1:$((fresh + 1))
node_start "$moved"
wait_for 10 "node $moved ready again" node_is_ready "$moved"
wait_for 10 "its client address is known" knows_at "$other" "n$moved" client_address "${CLIENT[$moved]}"

# Start the stale copy, as if the old machine had never been switched off.
"$UNPRIVILEGED" "$RAFTKVD" --node-id "n$moved" --data-dir "$WORK/left" --client-listen "127.0.0.1:$((fresh + 2))" \
    --peer-listen "$old" --initial-cluster "$initial" "${TEST_FLAGS[@]}" >>"$WORK/n4.log" 2>&1 &
PID[4]=$! CLIENT[4]=127.0.0.1:$((fresh + 2))
wait_for 10 "the copy is up" answers_health 4
leader_wait
node_kill "$LEADER"
killed=$LEADER
wait_for 20 "another leader" leader_find
put "$LEADER" after yes
! node_is_ready 4 || fail "the copy says that it is ready"
[ "$(node_field 4 .role)" != leader ] || fail "the copy leads"
node_kill 4
node_start "$killed"
cluster_wait
load_verify_all moved
expect_get "$moved" after yes

# A single node at another address.
PEER[5]=127.0.0.1:$((fresh + 3)) CLIENT[5]=127.0.0.1:$((fresh + 4))
INITIAL=n5=${PEER[5]}
node_start 5
wait_for 10 "a single node" node_is_ready 5
put 5 alone yes
node_stop 5
PEER[5]=127.0.0.1:$((fresh + 5))
INITIAL=n5=${PEER[5]}
node_start 5
wait_for 10 "a single node at its new address" node_is_ready 5
wait_for 10 "it has written the address down" knows_at 5 n5 peer_address "${PEER[5]}"
expect_get 5 alone yes
finish
