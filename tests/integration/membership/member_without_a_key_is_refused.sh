#!/bin/bash
# While all members encrypt, a node that does not is sent no data, whether it is added or replaces an emptied member. It joins
# once it has a key, or once a member has begun to disable encryption.
ELECTION_MS=1000
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

keyed="--encryption-key-file $WORK/keys"

# expect_refusal I ARGUMENT...
expect_refusal() {
    local said
    said=$("$RK_BUILD/raftkv" member "${@:2}" 2>&1) && fail "node $1 was admitted: $said"
    [[ $said == *"n$1 cannot join: "*encryption-key-file* ]] || fail "the command says: $said"
    wait_for 10 "node $1 to give the reason" readyz_says "$1" encryption-key-file
    # The leader takes snapshots and cuts its log meanwhile.
    for i in $(seq 30); do
        put 1 "key$i" swordfish
    done
    [ "$(node_field "$1" .last_index)" = 0 ] || fail "node $1 has entries"
    ! grep -r --exclude ballast swordfish "$WORK/d$1" || fail "node $1 has plaintext"
    [ "$(grep -c event=encryption_key_needed "$WORK/n$1.log")" = 1 ] || fail "node $1 does not log it once"
    : >"$WORK/n$1.log"
}

restart_with() {
    node_kill "$1"
    EXTRA[$1]=$2
    node_start "$1"
}

cluster_new 3 --snapshot-entries 10 --trailing-entries 0
INITIAL=n1=${PEER[1]}
JOIN[2]=${PEER[1]} JOIN[3]=${PEER[1]}
export RAFTKV_ADDR=${CLIENT[1]}
"$RK_BUILD/raftkv" encryption init "$WORK/keys" >/dev/null || fail "no key"
EXTRA[1]=$keyed EXTRA[3]=$keyed
node_start 1
cluster_wait
put 1 password swordfish

node_start 2
expect_refusal 2 add n2 "${PEER[2]}"
restart_with 2 "$keyed"
wait_for 20 "node 2 to join with its key" voters_are 1 2
node_start 3
"$RK_BUILD/raftkv" member add n3 "${PEER[3]}" || fail "add a member that has the key"

node_kill 3
rm -r "$WORK/d3"
EXTRA[3]="$keyed --encryption-mode decrypt"
node_start 3
wait_for 10 "node 3 to be refused" readyz_says 3 "replace the member"
wait_for 10 "node 3 to count as lost" eval '! all_answer 1'
expect_refusal 3 replace n3 n3 "${PEER[3]}"

restart_with 2 "$keyed --encryption-mode decrypt"
wait_for 30 "node 3 to join a cluster that no longer encrypts everywhere" get_is 3 password swordfish
finish
