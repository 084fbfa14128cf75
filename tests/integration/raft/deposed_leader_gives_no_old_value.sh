#!/bin/bash
# A leader is paused while a successor is elected and commits a write. Requests queue in its socket. On resuming,
# it answers default and ?consistent reads with the new value or an error, never the old value (diss. 6.4), and
# reports a write's outcome correctly.
ELECTION_MS=1000
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

cluster_new 3 "${DEPOSED_FLAGS[@]}"
cluster_start
if [ ${#DEPOSED_FLAGS[@]} -gt 0 ]; then # a clock that stops with its machine gives old values, unnoticed
    wait_for 5 "a warning of what leases trust" log_says 1 'level=warn.*event=reads_trust_the_clock.*paused'
fi
readers=4
news=0
errors=0

# shellcheck disable=SC2317 # wait_for calls it
requests_are_queued() {
    [ "$(ss -Htn state established "( sport = :${CLIENT[$old]##*:} )" | grep -c '^[1-9]')" -gt $((2 * readers)) ]
}

read_later() {
    local n=$1 query=$2
    curl -s --noproxy '*' -m 60 -o "$WORK/read-$n" -w '%{http_code}' \
        "$(url "$old")/v1/kv/register?raw$query" >"$WORK/code-$n" 2>/dev/null &
    CHILDREN+=("$!")
    pids+=("$!")
}

for ((round = 1; round <= 4; round++)); do
    leader_wait
    old=$LEADER
    put "$old" register "old-$round"
    node_pause "$old"
    pid=${PID[$old]}
    unset "PID[$old]" # nobody to ask for now
    wait_for 10 "another leader" leader_find
    put "$LEADER" register "new-$round"
    pids=()
    for ((i = 0; i < readers; i++)); do
        read_later $i ''
        read_later $((readers + i)) '&consistent'
    done
    curl -s --noproxy '*' -m 60 -X PUT -d late -o "$WORK/write" -w '%{http_code}' \
        "$(url "$old")/v1/kv/late-$round" >"$WORK/write-code" 2>/dev/null &
    writer=$!
    CHILDREN+=("$writer")
    wait_for 10 "all requests in the sockets of node $old" requests_are_queued
    PID[$old]=$pid
    node_resume "$old"
    wait "${pids[@]}" "$writer"
    for ((i = 0; i < 2 * readers; i++)); do
        case $(cat "$WORK/code-$i") in
        200)
            [ "$(cat "$WORK/read-$i")" = "new-$round" ] ||
                fail "round $round: the old leader answered '$(cat "$WORK/read-$i")'"
            news=$((news + 1))
            ;;
        *) errors=$((errors + 1)) ;;
        esac
    done
    cluster_wait
    if [ "$(cat "$WORK/write-code")" = 200 ]; then
        expect_get "$LEADER" "late-$round" late
    fi
done
[ $news -gt 0 ] || fail "no read was answered at all"
note "$news reads gave the new value, $errors an error, none the old one"
finish
