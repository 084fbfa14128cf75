#!/bin/bash
# A second process with a copy of a member's data directory and the same advertised address says that it is a copy.
# It never leads or serves, whether it starts before or after the real member, and even if its own hosts file maps
# the member's name to itself. A member whose address is unreachable still leads when no other can.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

unshare -rm true 2>/dev/null || skip "each node needs a mount namespace for its hosts file"

# shellcheck disable=SC2016 # the script expands its own arguments
printf '%s\n' '#!/bin/sh' 'mount --bind "$1" /etc/hosts && shift && exec "$@"' >"$WORK/with-hosts"
chmod +x "$WORK/with-hosts"

# hosts_use I ADDRESS: node I resolves the names of all members to ADDRESS.
hosts_use() {
    echo "$2 n1.test n2.test n3.test" >"$WORK/hosts$1"
    WRAP[$1]="unshare -rm $WORK/with-hosts $WORK/hosts$1"
}

# clone_make I: node 9 becomes a clone of the stopped node I, on another IP address.
clone_make() {
    rm -rf "$WORK/d9"
    cp -r "$WORK/d$1" "$WORK/d9"
    CLIENT[9]=${CLIENT[$1]/127.0.0.1/127.0.0.9} PEER[9]=${PEER[$1]/127.0.0.1/127.0.0.9}
    cloned=$1
}

clone_start() {
    # shellcheck disable=SC2086 # words
    ${WRAP[9]} "$UNPRIVILEGED" "$RAFTKVD" --node-id "n$cloned" --data-dir "$WORK/d9" --client-listen "${CLIENT[9]}" \
        --peer-listen "${PEER[9]}" --initial-cluster "$INITIAL" "${TEST_FLAGS[@]}" >>"$WORK/n9.log" 2>&1 &
    PID[9]=$!
}

clone_is_refused() {
    wait_for 15 "the clone to say that it is a copy" readyz_says 9 "this process is a copy"
    [ "$(node_field 9 .role)" = copy ] || fail "the clone's role is $(node_field 9 .role)"
    http PUT "$(url 9)/v1/kv/key" -d clone
    expect_status 500
    [ "$(header X-Raftkv-Outcome)" = not-done ] || fail "outcome: $HEADERS"
    http GET "$(url 9)/v1/kv/key?stale"
    expect_status 500
}

clone_never_led() {
    ! log_says 9 "role=leader" || fail "the clone has led"
}

cluster_new 3
INITIAL=n1=n1.test:${PEER[1]#*:},n2=n2.test:${PEER[2]#*:},n3=n3.test:${PEER[3]#*:}
for i in 1 2 3; do
    hosts_use "$i" 127.0.0.1
done
cluster_start
catalog_wait
put 1 key real

# The second clone finds itself at its address, so only its peers can tell it.
for seen_as in 127.0.0.1 itself; do
    leader_wait
    original=$LEADER
    wait_for 10 "the log to rest" nodes_are_level
    node_pause "$original"
    clone_make "$original"
    node_resume "$original"
    cluster_wait
    hosts_use 9 127.0.0.1
    if [ $seen_as = itself ]; then
        printf '%s\n' "127.0.0.9 n$original.test" "$(sed "s/ n$original.test//" "$WORK/hosts9")" >"$WORK/own"
        mv "$WORK/own" "$WORK/hosts9"
    fi
    clone_start
    clone_is_refused
    [ "$(member_list 1 "map(.client_address) | index(\"${CLIENT[9]}\")")" = null ] ||
        fail "the cluster has recorded the clone's client address"

    # The clone does not inherit the place of a member that goes down.
    node_kill "$original"
    leader_wait
    [ "$LEADER" != 9 ] || fail "the clone leads"
    clone_is_refused
    node_kill 9
    clone_never_led
    node_start "$original"
    cluster_wait
done

# A clone that advertises its own address says so too, until the member stops and it may be the member that has moved.
three=$INITIAL
INITIAL=${INITIAL/n$cloned.test/127.0.0.9}
hosts_use 9 127.0.0.1
clone_start
INITIAL=$three
wait_for 15 "the clone to say that it is a copy" readyz_says 9 "this process is a copy"
node_kill "$cloned"
wait_for 15 "the clone to ask for the move" readyz_says 9 "raftkv member update"
node_kill 9
node_start "$cloned"
cluster_wait

# Nobody can tell the clone of a member that is down from the member. Even so, the others elect one of their own.
leader_wait
original=$LEADER
wait_for 10 "the log to rest" nodes_are_level
nodes_kill 1 2 3
clone_make "$original"
hosts_use 9 127.0.0.1
clone_start
wait_for 10 "the clone to campaign" log_says 9 "event=unreachable"
others=()
for i in 1 2 3; do
    [ "$i" = "$original" ] || others+=("$i")
done
nodes_start "${others[@]}"
leader_wait
put "$LEADER" key second
node_start "$original"
clone_is_refused
node_kill 9
clone_never_led
cluster_wait

# The only other voter that runs cannot resolve the member's name, so only that member can be elected.
nodes_kill 1 2 3
hosts_use 1 127.0.0.8
hosts_use 2 127.0.0.8
echo "127.0.0.1 n2.test" >"$WORK/hosts1"
rm -rf "$WORK/d9"
for i in 1 2; do
    : >"$WORK/n$i.log"
done
nodes_start 1 2
wait_for 20 "the unreachable member to lead" node_leads 1
expect_get 1 key second
nodes_kill 1 2

# A single node has no peers that could tell. Its clone serves only while the original is down.
rm -rf "$WORK/d1"
INITIAL=n1=n1.test:${PEER[1]#*:}
hosts_use 1 127.0.0.1
node_start 1
wait_for 10 "a single node" node_is_ready 1
put 1 key real
node_stop 1
clone_make 1
clone_start
wait_for 10 "the clone to serve" node_is_ready 9
node_start 1
clone_is_refused
wait_for 10 "the original to serve" get_is 1 key real
node_kill 9

# The clone has its own address, which a single node would otherwise adopt.
: >"$WORK/n9.log"
INITIAL=n1=${PEER[9]}
clone_start
clone_is_refused
clone_never_led
node_kill 9

# The advice in the message works.
cluster=$("$RK_BUILD/raftkv" inspect --data-dir "$WORK/d9" | jq -r .configuration.cluster_id)
"$RK_BUILD/raftkv" recover --data-dir "$WORK/d9" --cluster-id "$cluster" >/dev/null || fail "recover"
clone_start
wait_for 10 "the recovered clone to serve" get_is 9 key real
finish
