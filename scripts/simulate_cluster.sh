#!/bin/bash
# simulate_cluster.sh [--keep] [--tls] -- builds RaftKV, starting from a bare Debian 12 or 13, and demonstrates it on
# three local nodes:
#
# 1. It sends the README's requests, and prints their responses.
# 2. It kills the leader under load, and verifies that every node has each acknowledged write and a registered service.
# 3. It pushes two bad settings to 12 copies of a service. Each must reach only one copy and be rolled back.
#
# The exit status is 0 if every step gave the expected result.
#
#   --keep   leaves the cluster running, and prints how to reach and stop it
#   --tls    requires TLS from clients and peers, with a CA that is created for this run
set -eu
cd "$(dirname "$0")/.."
# shellcheck source-path=SCRIPTDIR source=lib.sh
. scripts/lib.sh

keep='' tls=''
for argument; do
    case $argument in
    --keep) keep=yes ;;
    --tls) tls=yes ;;
    *) die "usage: simulate_cluster.sh [--keep] [--tls]" ;;
    esac
done

scripts/bootstrap.sh build
tree_build build
set +e # from here on, what fails says so itself
export RK_BUILD=$PWD/build
# shellcheck source-path=SCRIPTDIR source=../tests/integration/lib.sh
. tests/integration/lib.sh
TEST_FLAGS=() # show the default timeouts
data=$PWD/tests/data/keys
copies=12
began=$(now_ms)

since() {
    local ms=$(($(now_ms) - $1))
    printf '%d.%02d s' $((ms / 1000)) $((ms % 1000 / 10))
}

status_show() {
    "$RK_BUILD/raftkv" status --addr "$(url "$1")" | sed 's/^/   /'
}

# Uploads or downloads all files with one curl process and one connection. A busy machine can cause an election,
# so requests are retried.
curl_all() {
    jq -rR --arg base "$(url "$2")/v1/kv/" --arg data "$data/" --arg back "$WORK/back/" \
        --arg direction "$1" '
        def quoted: "\"" + gsub("(?<special>[\"\\\\])"; "\\\(.special)") + "\"";
        . as $file | ($base + (@uri | gsub("%2F"; "/"))) as $url |
        if $direction == "put"
        then "upload-file = \($data + $file | quoted)\nurl = \($url | quoted)\nwrite-out = \"\\n\""
        else "output = \($back + $file | quoted)\nurl = \($url + "?raw&stale" | quoted)"
        end + "\nsilent\nfail\nretry = 5\ngloboff\npath-as-is\nnoproxy = \"*\"\nnext"' \
        "$WORK/files" | sed '$d' | curl --fail-early -K -
}

# service_is_found I: node I lists the one instance of "web" as healthy.
service_is_found() {
    http GET "$(url "$1")/v1/health/service/web?passing"
    [ "$STATUS" = 200 ] && [ "$(jq -c 'map(.Service.ID)' <<<"$BODY")" = '["web-1"]' ]
}

# Prints a raftkv command and its output, and returns its exit status.
command_show() {
    echo "   \$ raftkv $*"
    "$RK_BUILD/raftkv" "$@" 2>&1 | sed 's/^/   /'
}

# request_show PATTERN PATH [CURL ARGUMENT...]: prints a request to the first node and its response, which must match
# the pattern.
request_show() {
    local arguments=("${@:3}" "$(url 1)$2") shown='' word response
    for word in "${arguments[@]}"; do
        [[ $word =~ ^[[:alnum:]:/.-]+$ ]] || word="'$word'"
        shown+=" $word"
    done
    echo "   \$ curl$shown"
    # A busy machine can cause an election. Each of these requests is safe to repeat.
    response=$(curl -sSf --noproxy '*' -m 60 --retry 5 "${arguments[@]}") || fail "the request failed"
    [ -z "$response" ] || echo "   $response"
    # shellcheck disable=SC2053 # a pattern
    [[ $response == $1 ]] || fail "the response does not match $1"
}

all_copies_are_healthy() {
    [ "$(fetch 1 /v1/apps/status/shop/prod |
        jq '[.Instances[] | select(.Health == "passing" and .Applied == 1)] | length' 2>/dev/null)" = $copies ]
}

# bad_setting_push RELEASE FAULT
bad_setting_push() {
    local pushed harmed
    pushed=$(now_ms)
    put 1 shop.yaml "{release: $1, fault: $2}"
    command_show app status shop/prod --wait
    [ $? -eq 3 ] || fail "the rollout did not fail"
    wait_for 20 "$copies healthy copies after the rollback" all_copies_are_healthy
    harmed=$(sort -u "$WORK/starts" | grep -c " $1\$")
    [ "$harmed" -eq 1 ] || fail "the bad setting reached $harmed copies"
    echo "   the setting reached $harmed of $copies copies; all $copies are healthy again $(since "$pushed") after the push"
}

# -- start --

say "three nodes, each with its own disk, on loopback${tls:+, under TLS}"
cluster_new 3
[ -z "$tls" ] || cluster_use_tls
started=$(now_ms)
cluster_start
first=$LEADER
echo "   n$first leads after $(since "$started"); every node is ready"

say "writing, reading and deleting a key"
request_show true /v1/kv/app/color -X PUT -d blue
request_show '*"Value":"Ymx1ZQ=="*' /v1/kv/app/color
request_show blue '/v1/kv/app/color?raw'
request_show true /v1/kv/app/color -X DELETE

say "changing and reading one setting of a JSON file"
request_show true /v1/kv/app/db.json -X PUT -d '{"host": "db1", "pool": 20}'
request_show true /v1/kv/app/db.json -X PATCH -d '{"pool": 30}'
request_show 30 '/v1/kv/app/db.json?pointer=/pool'

say "registering a service, looking it up, and probing the node"
request_show '' /v1/agent/service/register -X PUT -d '{"Name":"web","Port":8080}'
request_show '*"ID":"web"*"Port":8080*' '/v1/health/service/web?passing'
request_show '' /v1/agent/service/deregister/web -X PUT
request_show ok /healthz

say "the state of the cluster"
status_show 1

# -- data --

(cd "$data" && find . -type f | sed 's|^\./||' | LC_ALL=C sort) >"$WORK/files"
files=$(wc -l <"$WORK/files")
say "loading $files keys ($(du -sb "$data" | awk '{ printf "%.1f", $1 / 1e6 }') MB) with curl, through a follower"
follower_find
loading=$(now_ms)
curl_all put "$FOLLOWER" >"$WORK/answers" || fail "curl could not load all keys"
[ "$(grep -cx true "$WORK/answers")" -eq "$files" ] ||
    fail "only $(grep -cx true "$WORK/answers") of $files writes were acknowledged"
echo "   all acknowledged in $(since "$loading"), one after the other"

say "registering the service web at the leader, n$first, and sending its first heartbeat"
ports_choose 1
http PUT "$(url "$first")/v1/agent/service/register" \
    -d '{"Name": "web", "ID": "web-1", "Port": '"$PORT"', "Check": {"TTL": "10m"}}'
expect_status 200
http PUT "$(url "$first")/v1/agent/check/pass/service:web-1"
expect_status 200

# -- the leader dies --

say "8 clients write through all nodes; kill -9 of the leader, n$first"
writers_start written 8 0
wait_for 10 "300 acknowledged writes" acknowledged_are written 300
killed=$(now_ms)
node_kill "$first"
wait_for 10 "a new leader" leader_find
echo "   n$LEADER leads $(since "$killed") after the kill"
for i in 1 2 3; do
    [ "$i" = "$first" ] || wait_for 10 "the service at n$i" service_is_found "$i"
done
http PUT "$(url "$LEADER")/v1/agent/check/pass/service:web-1"
expect_status 200
echo "   both survivors find the service, and n$LEADER takes its heartbeat:"
"$RK_BUILD/raftkv" service instances web --addr "$(url "$LEADER")" | sed 's/^/   /'
node_start "$first"
restarted=$(now_ms)
wait_for 10 "n$first ready again" node_is_ready "$first"
echo "   n$first is back and ready $(since "$restarted") after its restart"
writers_advance written 1000
writers_stop written
echo "   ${LOAD_COUNT[acknowledged]} writes acknowledged, ${LOAD_COUNT[refused]} refused," \
    "${LOAD_COUNT[unknown]} without a known outcome;"
echo "   the longest time without an acknowledged write: ${LOAD_COUNT[gap_ms]} ms"

# -- proof --

say "reading everything back"
load_verify_all written
echo "   all ${LOAD_COUNT[acknowledged]} acknowledged writes are on all three nodes, no refused one is"
for i in 1 2 3; do
    rm -rf "$WORK/back"
    (cd "$data" && find . -type d -exec mkdir -p "$WORK/back/{}" \;)
    service_is_found "$i" || fail "n$i does not find the service: $BODY"
    curl_all get "$i" || fail "n$i does not give all keys back"
    diff -r "$data" "$WORK/back" >"$WORK/diff" || fail "n$i: $(head -n 3 "$WORK/diff")"
done
echo "   all $files files come back from each node byte by byte"
echo "   all three hold the same bytes: sha256 of the whole listing $(node_checksum 1 | cut -c 1-16)..."
status_show 1

# -- bad settings --

say "$copies copies of the service shop, under raftkv app run"
RAFTKV_ADDR=$(urls)
export RAFTKV_ADDR
put 1 shop.yaml 'release: good'
command_show app set shop/prod --layer shop.yaml --service shop --steps 1,25%,100% \
    --warm-up 1s --traffic-interval 1s || fail "cannot define the app"
ports_choose $copies
wrappers=()
for ((port = PORT; port < PORT + copies; port++)); do
    env -C "$WORK" "$RK_BUILD/raftkv" app run shop/prod --port $port --check http:/healthz --interval 1s \
        --metrics http:/metrics --ttl 3s -- \
        "$RK_BUILD/tests/integration/apps/sample_service" $port >>"$WORK/shop.log" 2>&1 &
    wrappers+=($!)
    CHILDREN+=($!)
done
wait_for 20 "$copies healthy copies" all_copies_are_healthy
echo "   all $copies are healthy"

say "pushing a setting that crashes the service"
bad_setting_push crashing crash

say "sending each copy 20 orders a second; pushing a setting that fails a third of them, but no health check"
customers=()
for ((port = PORT; port < PORT + copies; port++)); do
    env curl -s --noproxy '*' --rate 20/s "http://127.0.0.1:$port/order/[1-6000]" >/dev/null &
    customers+=($!)
    CHILDREN+=($!)
done
bad_setting_push failing orders
[ "$(fetch 1 /v1/apps/status/shop/prod | jq -r .Rollout.Reason)" = traffic ] || fail "the traffic did not decide"
kill "${customers[@]}"

if [ -n "$keep" ]; then
    trap - EXIT
    say "the cluster stays up"
    for i in 1 2 3; do
        echo "   $(url $i)   log: $WORK/n$i.log"
    done
    echo "   try:  ${tls:+RAFTKV_CA=$WORK/ca.pem }RAFTKV_ADDR=$(url 1) $RK_BUILD/raftkv status"
    echo "   stop: kill ${wrappers[*]} ${PID[*]} && rm -r $WORK"
    exit 0
fi
kill -TERM "${wrappers[@]}"
wait "${wrappers[@]}"
for i in 1 2 3; do
    node_stop $i
done
[ -z "$(reports)" ] || fail "a node reported a fault"
say "success: no acknowledged write was lost, and each bad setting reached only one copy"
echo "   the demonstration took $(since "$began"); its nodes and services have stopped"
