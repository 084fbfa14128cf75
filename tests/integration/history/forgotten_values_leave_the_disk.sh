#!/bin/bash
# After `kv forget`, no file of any running member holds the value, and no cached response shows it.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$RK_BUILD:$PATH

is_on_disk() { # NODE TEXT
    grep -rqsaF -e "$2" "$WORK/d$1"
}

has_erased() { # NODE TEXT
    grep -q 'event=erased' "$WORK/n$1.log" && ! is_on_disk "$@"
}

has_snapshot() {
    compgen -G "$WORK/d$1/snapshots/snap-*" >/dev/null
}

cluster_new 5 --http-threads 1
COUNT=3
cluster_start_by_joining
RAFTKV_ADDR=$(urls)
export RAFTKV_ADDR
for i in 4 5; do
    JOIN[$i]=${PEER[1]}
    member_change POST "$(url 1)/v1/cluster/members" \
        -d "{\"name\": \"n$i\", \"peer_address\": \"${PEER[$i]}\", \"learner\": true}"
    node_start "$i"
    wait_for 15 "learner $i" node_is_ready "$i"
done

note "the secrets are in the log and in a snapshot of every member"
must kv put app/small short-secret
must kv put app/large "$(printf 'long-secret%.0s' {1..1000})"
must kv put app2/kept kept-value
at=$(raftkv kv log app2/kept --json | jq '.[0].Index')
must kv put app/small rotated
must kv delete app/large
for i in 1 2 3 4 5; do
    wait_for 15 "node $i has the writes" get_is "$i" app/small rotated
    kill -USR1 "${PID[$i]}"
    wait_for 15 "a snapshot of node $i" has_snapshot "$i"
    is_on_disk "$i" long-secret || fail "node $i never stored the secret"
done
listings=("app/?recurse&at=$at" "app/?keys&at=$at" "app/?recurse&history&since=1")
for listing in "${listings[@]}"; do
    [[ $(fetch 1 "/v1/kv/$listing") == *app/large* ]] || fail "$listing lacks the deleted key"
done

note "node 4 misses the command, and a follower is killed right after it"
node_stop 4
leader_wait
killed=$((LEADER == 2 ? 3 : 2))
must kv forget app --recurse --yes
node_kill "$killed"
node_start "$killed"
for listing in "${listings[@]}"; do
    [[ $(fetch 1 "/v1/kv/$listing") != *app/large* ]] || fail "$listing still shows the forgotten key"
done
for i in 1 2 3 5; do
    wait_for 60 "node $i erases the secrets" has_erased "$i" -secret
done
node_start 4
wait_for 60 "node 4 erases the secrets after it has received a snapshot" has_erased 4 -secret

note "everything else survives a restart"
nodes_kill 1 2 3 4 5
cluster_start
expect_get 2 app/small rotated
expect_get 3 app2/kept kept-value
