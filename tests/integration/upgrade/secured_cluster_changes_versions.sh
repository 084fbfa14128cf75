#!/bin/bash
# The previous release sets up a cluster with TLS and ACLs at a low feature level, and two named proxies. They are upgraded,
# downgraded and upgraded again in a random order, while a rollout runs, and programs behind the proxies write, hold a lock and
# wait for it. No acknowledged write, lock or instance is lost, no lookup misses an instance, and no file is edited. Only the last
# upgrade has no feature-level-max, so it opens the next level. Each waiter then gets one turn. SEED selects the order.
# shellcheck disable=SC2317 # wait_for calls the conditions
if [ "${1:-}" != --inside ]; then
    if ! unshare --net ip link set lo up 2>/dev/null; then
        echo "SKIPPED: needs ip(8) and permission to create a network namespace"
        exit 77
    fi
    # The addresses are set up here, because machines.sh drops the capabilities. A member takes a caller with a loopback
    # address for its own machine, so the proxy must call from another address.
    # shellcheck disable=SC2016 # the inner shell expands it
    exec unshare --net sh -ec 'ip link set lo up
        ip address add 198.51.100.4 dev lo
        ip route add local 192.0.2.0/24 dev lo src 198.51.100.4
        exec bash "$0" --inside' "$0"
fi
# shellcheck source-path=SCRIPTDIR source=../setup/machines.sh
. "$(dirname "$0")/../setup/machines.sh"
# shellcheck source-path=SCRIPTDIR source=release.sh
. "$TESTS_DIR/integration/upgrade/release.sh"

NET=192.0.2
CLIENT=([1]=$NET.1:8500 [2]=$NET.2:8500 [3]=$NET.3:8500)

NEW_RELEASE=$(dirname "$(command -v raftkvd)")
PATH=$OLD_RELEASE:$PATH
FIRST_LEVEL=$((OLD_LEVEL - 1))
declare -A PROXY_PORT PROXY_PID

# Sends a request through the proxy of m4, or of the machine in VIA.
proxied() { # METHOD PATH [BODY]
    curl -sf --noproxy '*' -m 30 -X "$1" ${3:+-d "$3"} "http://127.0.0.1:${PROXY_PORT[${VIA:-m4}]}/v1/$2"
}

manage() { # METHOD PATH [CURL ARGUMENT...]
    as "$(cat m1/private/management.token)" 200 "$1" 1 "$2" --cacert m1/ca.pem "${@:3}"
}

machine_of() { # INSTANCE
    echo "m$((4 + ${1#web} % 2))"
}

keep_writing() {
    local number=0
    while [ -e running ]; do
        number=$((number + 1))
        [ "$(proxied PUT "kv/jobs/done/$number" $number)" != true ] || echo "jobs/done/$number $number" >>acknowledged
        pause 0.02
    done
}

# Asks each proxy, with its default token, and each member in turn. One that is restarting may refuse the connection, and
# a member may lack a leader. Any other response must have every instance that is in the file offered-SERVICE.
keep_looking_up() {
    local management server token service expected status
    management=$(cat m1/private/management.token)
    while [ -e looking ]; do
        for server in "${PROXY_PORT[@]/#/http://127.0.0.1:}" "https://$NET".{1,2,3}:8500; do
            token=
            [[ $server != https:* ]] || token=$management
            for service in web shop; do
                expected=$(cat "offered-$service")
                status=$(curl -s --noproxy '*' -m 30 --cacert m1/ca.pem ${token:+-H "X-Consul-Token: $token"} \
                    -o answer -w '%{http_code}' "$server/v1/health/service/$service?passing") || continue
                if [ "$status" = 200 ]; then
                    jq -r --arg server "$server" --argjson expected "$expected" \
                        '"\($server) lacks \($expected - map(.Service.ID))"' answer
                elif [ "$status" != 500 ] || [ -z "$token" ]; then
                    echo "$server sends status $status for $service: $(cat answer)"
                fi
            done
        done >>lookups 2>&1
        pause 0.05
    done
}

# Polling can miss a short gap. But each member logs the loss of a service's last instance, so each machine has a service
# with only one. One has a check, and the other depends only on its machine's proxy.
singles_add() {
    proxied PUT agent/service/register '{"Name": "single-m4", "Port": 7004, "Check": {"TTL": "1h", "Status": "passing"}}' ||
        fail "cannot register"
    VIA=m5 proxied PUT agent/service/register '{"Name": "single-m5", "Port": 7005}' || fail "cannot register"
    wait_for 30 "the services with one instance" singles_are_up
}

singles_are_up() {
    local machine
    for machine in m4 m5; do
        proxied GET "health/service/single-$machine?passing" | jq -e 'length == 1' >/dev/null || return 1
        grep -q "event=service_up service=single-$machine " m?/raftkvd.log || return 1
    done
}

no_service_has_left() {
    ! grep -vF ' lacks []' lookups || fail "an instance has left the lookups"
    ! grep -E 'event=(service_down service=single-|locks_lost|lines_left_out)' m?/raftkvd.log ||
        fail "a member has logged an outage"
    singles_are_up || fail "a service with one instance is gone"
}

has_written() { # COUNT
    [ "$(wc -l <acknowledged)" -ge "$1" ]
}

holder() {
    proxied GET 'kv/jobs/lock?recurse' | jq -ce '.[] | select(.Session) | [.Session, .LockIndex]'
}

# Starts the `raftkv lock` that PATH has now. Its command records its turn, which ends when it reads a line from the pipe
# `go`. The TTL is short enough that the session needs renewals between the restarts.
contender_start() { # NAME MACHINE [FLAG...]
    # shellcheck disable=SC2016 # the command expands these
    RAFTKV_CLIENT_ENV=$WORK/$2/client.env raftkv lock "${@:3}" --ttl "$(scaled 15)s" jobs/lock -- \
        sh -c 'echo "begin $0 $RAFTKV_FENCE" >>turns; read -r line <go; echo "end $0" >>turns' "$1" 2>>"$1.err" &
    contenders[$1]=$!
    CHILDREN+=("$!")
}

has_sessions() { # COUNT
    [ "$(on m1 session list --json | jq length)" -eq "$1" ]
}

has_turns() { # COUNT
    [ "$(grep -c ^begin turns)" -ge "$1" ]
}

# Prints the feature level of each member.
levels() {
    local i
    for i in 1 2 3; do
        curl -sf --noproxy '*' -m 30 --cacert m1/ca.pem -H "X-Consul-Token: $(cat m1/private/management.token)" \
            "https://$NET.$i:8500/v1/status/node"
    done | jq -sc 'map(.feature_level)'
}

levels_are() { # COMPARISON
    levels | jq -e "length == 3 and all(. $1)" >/dev/null
}

contenders_are_unchanged() {
    local name
    for name in "${!contenders[@]}"; do
        [ -e "/proc/${contenders[$name]}" ] || fail "the raftkv lock of $name has exited: $(cat "$name.err")"
    done
    [ "$(cut -d ' ' -f 1,2 turns)" = "begin holder" ] || fail "the holder's turn is not the only one: $(cat turns)"
}

# These two start the program that PATH has now.
member_restart() { # I
    kill -TERM "$(node_pids "m$1")"
    wait_for 20 "n$1 to exit" is_stopped "m$1"
    setsid -f raftkvd --config "$(realpath "m$1")/raftkv.conf" >>"m$1/raftkvd.log" 2>&1
    wait_for 30 "n$1 to be ready" curl -sfm 5 -o /dev/null --noproxy '*' --cacert m1/ca.pem "https://$NET.$1:8500/readyz"
}

proxy_restart() { # MACHINE
    local command
    mapfile -d '' command <"/proc/${PROXY_PID[$1]}/cmdline"
    kill -TERM "${PROXY_PID[$1]}"
    wait_for 20 "the proxy to exit" port_is_free "${PROXY_PORT[$1]}"
    # lib.sh searches n*.log for the reports of sanitizers.
    RAFTKV_CLIENT_ENV=$WORK/$1/client.env raftkv "${command[@]:1}" >>"new-proxy-$1.log" 2>&1 &
    PROXY_PID[$1]=$!
    CHILDREN+=("$!")
    VIA=$1 wait_for 30 "the proxy" proxied GET status/leader >/dev/null
}

# Starts the `raftkv app run` that PATH has now. Its program records the version with which it starts.
copy_start() { # MACHINE
    # shellcheck disable=SC2016 # the program expands it
    RAFTKV_CLIENT_ENV=$WORK/$1/client.env raftkv app run shop --addr "127.0.0.1:${PROXY_PORT[$1]}" --port "900${1#m}" -- \
        sh -c 'echo "$V" >>starts; exec tail -f /dev/null' 2>>"$1-app.err" &
    copies+=("$!")
    CHILDREN+=("$!")
}

rollout_is() { # JQ_CONDITION
    manage GET apps/status/shop
    jq -e "$1" <<<"$BODY" >/dev/null
}

starts_are() { # VERSIONS
    [ "$(xargs <starts)" = "$1" ]
}

no_write_is_lost() {
    wait_for 30 "more writes" has_written $(($(wc -l <acknowledged) + 10))
    sort acknowledged >expected
    proxied GET 'kv/jobs/done/?recurse' | jq -r '.[] | "\(.Key) \(.Value | @base64d)"' | sort >found
    ! comm -23 expected found | grep . || fail "acknowledged writes are lost"
}

nothing_is_lost() {
    no_write_is_lost
    [ "$(holder)" = "$first_holder" ] || fail "the lock's holder is $(holder), not $first_holder"
    contenders_are_unchanged
    for id in "${instances[@]}"; do
        VIA=$(machine_of "$id") proxied PUT "agent/check/pass/service:$id" || fail "the instance $id is lost"
    done
    proxied GET catalog/service/web | jq -e 'all(.Node == "worker-m\(4 + .ServicePort % 2)")' >/dev/null ||
        fail "an instance is not listed under the name of its proxy"
    wait_for 30 "the running rollout" rollout_is '.Rollout | [.State, .Version, .Ready, .Failures] == ["running", 2, 1, 0]'
    starts_are 'a a b' || fail "the programs have started with the versions $(xargs <starts)"
    [ "$(proxied GET 'health/service/web?passing' | jq length)" = ${#instances[@]} ] || fail "not ${#instances[@]} instances"
    jq -nc '$ARGS.positional' --args "${instances[@]}" >offered.new && mv offered.new offered-web
    no_service_has_left
}

instance_add() {
    local number=${#instances[@]}
    instances+=("web$number")
    VIA=$(machine_of "web$number") proxied PUT agent/service/register \
        "{\"Name\": \"web\", \"ID\": \"web$number\", \"Port\": $((8000 + number)), \"Check\": {\"TTL\": \"1h\"}}" ||
        fail "cannot register"
}

all_run() { # FOLDER_WITH_PROGRAMS
    local pid pids
    mapfile -t pids < <(node_pids 'm[123]')
    [ ${#pids[@]} -eq 3 ] || fail "${#pids[@]} members are running"
    for pid in "${pids[@]}" "${PROXY_PID[@]}"; do
        [ "$(dirname "$(readlink "/proc/$pid/exe")")" -ef "$1" ] || fail "process $pid does not run a program of $1"
    done
}

members_are_secured() {
    local i
    for i in 1 2 3; do
        as '' 403 GET $i kv/shop.yaml --cacert m1/ca.pem
        as "$(cat m1/private/management.token)" 200 GET $i status/node --cacert m1/ca.pem
        jq -e '.tls.client == "require" and .tls.peer == "require"' <<<"$BODY" >/dev/null || fail "n$i does not require TLS"
    done
}

change_to() { # FOLDER_WITH_PROGRAMS RESULTING_LEVEL
    local waiting=('member_restart '{1,2,3} 'proxy_restart '{m4,m5}) next version
    on m1 snapshot save before.rkb >/dev/null || fail "cannot take a backup"
    PATH=$1:$PATH
    version=$(raftkvd --version | grep -oEm 1 '[0-9]+(\.[0-9]+){2}')
    while [ ${#waiting[@]} -gt 0 ]; do
        next=$((RANDOM % ${#waiting[@]}))
        note "$version: ${waiting[next]}"
        ${waiting[next]}
        waiting=("${waiting[@]:0:next}" "${waiting[@]:next+1}")
        nothing_is_lost
        instance_add
    done
    all_run "$1"
    members_are_secured
    raftkv snapshot verify before.rkb >/dev/null || fail "$version rejects the other version's backup"
    rm before.rkb
    raftkv lock --addr "127.0.0.1:$PORT" jobs/free -- true || fail "$version cannot take a free lock"
    raftkv lock --addr "127.0.0.1:$PORT" --try jobs/lock -- true 2>/dev/null
    [ $? -eq 75 ] || fail "--try of $version does not report that the lock is held"
    wait_for 30 "feature level $2" levels_are "== $2"
    nothing_is_lost
    sha256sum --quiet -c settings || fail "a file of settings has changed"
}

export RAFTKV_FEATURE_LEVEL_MAX=$FIRST_LEVEL
raftkv cluster init "n1=$NET.1" --dir m1 >/dev/null || fail "cannot found the cluster"
for i in 2 3; do
    invite $i | raftkv cluster join --dir m$i >/dev/null || fail "n$i cannot join"
done
unset RAFTKV_FEATURE_LEVEL_MAX
for i in 1 2 3; do
    member_restart $i
done
manage PUT kv/shop.yaml -d 'v: a'
on m1 app set shop --layer shop.yaml --steps 1,100% --bake 168h --ready-timeout 168h >/dev/null || fail "cannot define the app"
on m1 acl policy create jobs - >/dev/null <<<'key_prefix "jobs/" { policy = "write" } session_prefix "" { policy = "write" }
    app "shop" { policy = "read" } key "shop.yaml" { policy = "read" }' ||
    fail "cannot create the policy"
ports_choose 2
PROXY_PORT=([m4]=$PORT [m5]=$((PORT + 1)))
for machine in m4 m5; do
    raftkv cluster invite --dir m1 --service web --service shop --service single-$machine --policy jobs |
        raftkv cluster join --dir $machine --node worker-$machine --port "${PROXY_PORT[$machine]}" >/dev/null ||
        fail "the proxy of $machine cannot join"
    PROXY_PID[$machine]=$(cat $machine/proxy.pid)
done
sha256sum m?/raftkv.conf m?/*.{env,pem,keys,token} >settings || fail "cannot read the settings"
all_run "$OLD_RELEASE"
members_are_secured

copies=()
touch starts
copy_start m4
copy_start m5
wait_for 30 "both programs" rollout_is '.Instances | map([.Applied, .Health]) == [[1, "passing"], [1, "passing"]]'
manage PUT kv/shop.yaml -d 'v: b'
wait_for 30 "the canary" starts_are 'a a b'

instances=()
instance_add
singles_add
touch running looking acknowledged lookups turns
echo '[]' >offered-web
wait_for 30 "the healthy canary" rollout_is '.Rollout.Ready == 1'
proxied GET 'health/service/shop?passing' | jq -ce 'map(.Service.ID) | select(length == 2)' >offered-shop ||
    fail "the app lacks an instance"
keep_writing &
writer=$!
keep_looking_up &
reader=$!
CHILDREN+=("$writer" "$reader")
declare -A contenders
mkfifo go
exec {go}<>go
contender_start holder m4 --addr "127.0.0.1:$PORT"
wait_for 30 "the holder's turn" has_turns 1
first_holder=$(holder)
nothing_is_lost
levels_are "== $OLD_LEVEL" || fail "the feature levels are $(levels) before the upgrade"

RANDOM=${SEED:-1}
RAFTKV_FEATURE_LEVEL_MAX=$OLD_LEVEL change_to "$NEW_RELEASE" "$OLD_LEVEL"

PATH=$OLD_RELEASE:$PATH contender_start waiter-at-proxy m5 --addr "127.0.0.1:${PROXY_PORT[m5]}"
PATH=$OLD_RELEASE:$PATH contender_start waiter-at-members m1 --addr "https://$NET.1:8500,https://$NET.2:8500,https://$NET.3:8500"
contender_start new-waiter m4 --addr "127.0.0.1:$PORT"
wait_for 30 "the sessions of the waiters" has_sessions 4

RAFTKV_FEATURE_LEVEL_MAX=$OLD_LEVEL change_to "$OLD_RELEASE" "$OLD_LEVEL"
change_to "$NEW_RELEASE" $((OLD_LEVEL + 1))

# The rest of the rollout takes an instance out of the lookups on purpose.
rm looking
wait $reader
manage PUT 'apps/promote/shop?all'
wait_for 30 "the other program to get the change" starts_are 'a a b b'
kill -TERM "${copies[@]}"
wait "${copies[@]}"

# Each turn lasts for ten writes, which gives a second holder the time to show itself.
for ((turn = 1; turn <= ${#contenders[@]}; turn++)); do
    wait_for 60 "turn $turn" has_turns $turn
    wait_for 30 "more writes" has_written $(($(wc -l <acknowledged) + 10))
    echo >&"$go"
done
for name in "${!contenders[@]}"; do
    wait_for 30 "the raftkv lock of $name to exit" test ! -e "/proc/${contenders[$name]}"
    wait "${contenders[$name]}" || fail "the raftkv lock of $name exited with $?: $(cat "$name.err")"
    [ "$(grep -c "^begin $name " turns)" -eq 1 ] || fail "$name has not had exactly one turn: $(cat turns)"
done
[ "$(cut -d ' ' -f 1,2 turns)" = "$(awk '$1 == "begin" { print "begin", $2; print "end", $2 }' turns)" ] ||
    fail "turns have overlapped: $(cat turns)"
awk '$1 == "begin" { print $3 }' turns | sort -cnu || fail "the fencing tokens do not rise: $(cat turns)"
note "the turns went to $(awk '$1 == "begin" { print $2 }' turns | xargs)"

no_write_is_lost
no_service_has_left
rm running
wait $writer
[ "$(cut -d ' ' -f 1 lookups | sort -u | wc -l)" -eq 5 ] || fail "a server has answered no lookup"
note "$(wc -l <acknowledged) writes were acknowledged, and $(wc -l <lookups) lookups were complete"
machines_finish
