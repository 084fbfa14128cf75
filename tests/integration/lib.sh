# lib.sh -- bash helpers that the integration tests source: nodes in a temporary directory, waiting for
# conditions, requests, and cleanup of all processes and files.
# shellcheck shell=bash
#
# A test runs `. lib.sh`, `cluster_new 3`, `cluster_start`, its checks, and `finish`. Nodes are numbered from 1. A
# failing test prints the end of every node's log and cleans up too; RK_KEEP=1 keeps the directory. Exit status: 0
# passed, 1 failed, 77 skipped.
#
# Needs RK_BUILD, the build directory, which `make check-integration` sets. RAFTKVD overrides the server binary.
#
# Results must not depend on the machine's load, so deadlines are generous and limits on speed and memory are
# not enforced. RK_BENCH=1 (`make bench ONLY=integration`) enforces them, with the product's default timeouts.
set -u -o pipefail

RK_BUILD=${RK_BUILD:-$(pwd)}
RAFTKVD=${RAFTKVD:-$RK_BUILD/raftkvd}
TESTS_DIR=$(realpath "$(dirname "${BASH_SOURCE[0]}")/..")
# shellcheck disable=SC2034 # the folder of the test
HERE=$(realpath -m "$(dirname "$0")")
KVLOAD=$RK_BUILD/tests/integration/kvload
UNPRIVILEGED=$TESTS_DIR/unprivileged # the prefix of every command that runs a node or a proxy
WORK=$(mktemp -d "${TMPDIR:-/tmp}/raftkv-it-XXXXXX") || exit 1
MAIN_PID=$BASHPID
RANDOM=${SEED:-1} # SRANDOM is for what must differ between simultaneous tests
COUNT=0 INITIAL='' SCHEME=http FLAGS=()
declare -A PID=() CLIENT=() PEER=() EXTRA=() JOIN=() WRAP=()
CHILDREN=() # processes other than nodes
MOUNTS=()
CLAIMS=() # of ports, against tests that run beside this one

[ -x "$RAFTKVD" ] || { echo "no $RAFTKVD: set RK_BUILD"; exit 1; }

# Confine health checks to loopback, even if the target policy is broken.
export RK_LOOPBACK_ONLY=1
# Most sample programs never open the port that they register.
export RAFTKV_PORT_WAIT=0

# A sanitizer's first report terminates the node. Sanitized nodes are many times slower.
export ASAN_OPTIONS=detect_leaks=1:exitcode=86:allocator_may_return_null=0
export UBSAN_OPTIONS=print_stacktrace=1
export TSAN_OPTIONS=halt_on_error=1:exitcode=86:second_deadlock_stack=1
if grep -qaE '__(asan|tsan)_init' "$RAFTKVD"; then
    SLOW=4
else
    SLOW=1
fi

# COMMAND | input_has [GREP_OPTIONS] PATTERN. `grep -q` would exit at the first match, and the command's next write would
# then fail the pipeline.
input_has() {
    [ "$(grep -c "$@")" -gt 0 ]
}

# byte_flip FILE OFFSET. Writing a fixed byte would sometimes change nothing.
byte_flip() {
    local byte
    byte=$(od -An -tu1 -j "$2" -N 1 "$1")
    [ -n "$byte" ] || fail "$1 has no byte at $2"
    printf '%b' "\\x$(printf %02x $((byte ^ 255)))" | dd of="$1" bs=1 seek="$2" conv=notrunc status=none || fail "cannot damage $1"
}

is_benchmark() {
    [ -n "${RK_BENCH:-}" ]
}

# Deadlines are written for an idle machine and multiplied by DEADLINE_FACTOR.
# TEST_FLAGS precede a test's own flags. The election timeout is long enough that the leader changes only when
# the test causes it. A test that waits for many timeouts may set a lower ELECTION_MS before sourcing this file.
if is_benchmark; then
    DEADLINE_FACTOR=$SLOW ELECTION_MS=400 TEST_FLAGS=()
else
    DEADLINE_FACTOR=$((SLOW > 1 ? 12 : 6)) ELECTION_MS=${ELECTION_MS:-2000}
    TEST_FLAGS=(--election-timeout "${ELECTION_MS}ms" --heartbeat-interval 100ms --busy-poll off)
fi
export RK_DEADLINE_FACTOR=$DEADLINE_FACTOR PYTHONPATH=$TESTS_DIR/support PYTHONDONTWRITEBYTECODE=1

# scaled SECONDS: prints the value for a timeout or a TTL that the test gives to the product. The test may have to
# wait until that time has passed, so it grows only under a sanitizer, or with the load of the machine.
scaled() {
    local load factor
    read -r load _ </proc/loadavg
    factor=$((SLOW + ${load%.*} / (4 * $(nproc))))
    echo $(($1 * (factor < DEADLINE_FACTOR ? factor : DEADLINE_FACTOR)))
}

# Pauses without forking, by reading with a timeout from a pipe that stays empty.
exec {PAUSE_FD}<> <(:)
pause() {
    read -rt "${1:-0.05}" -u "$PAUSE_FD" || :
}

now_ms() {
    local now=$EPOCHREALTIME
    echo $((${now%[.,]*} * 1000 + 10#${now#*[.,]} / 1000))
}

note() {
    echo "  $*"
}

fail() {
    echo "FAILED: $*"
    local i
    for ((i = 1; i < ${#BASH_SOURCE[@]}; i++)); do
        echo "  at $(basename "${BASH_SOURCE[i]}"):${BASH_LINENO[i - 1]}"
    done
    # End the whole test, even when called from a subshell.
    [ "$BASHPID" = "$MAIN_PID" ] || kill -TERM "$MAIN_PID"
    exit 1
}

# must ARGUMENT...: runs the raftkv in PATH, and fails the test if the command fails.
must() {
    raftkv "$@" || fail "raftkv $*"
}

skip() {
    echo "SKIPPED: $*"
    exit 77
}

# bench_limit VALUE MAXIMUM WHAT: a limit that depends on the machine's load. Only benchmarks enforce it.
bench_limit() {
    ! is_benchmark || [ "$1" -le "$2" ] || fail "$3: $1, the limit is $2"
}

# wait_for SECONDS WHAT COMMAND...: until the command succeeds; past the deadline the test fails.
# Most conditions start processes, so the interval grows from 50 to 400 ms.
wait_for() {
    local until=$((SECONDS + 1 + $1 * DEADLINE_FACTOR)) what=$2 interval_ms=50 interval
    shift 2
    until "$@"; do
        [ "$SECONDS" -lt "$until" ] || fail "waited in vain: $what"
        printf -v interval '0.%03d' $interval_ms
        pause "$interval"
        interval_ms=$((interval_ms < 400 ? interval_ms + 50 : 400))
    done
}

# -- cleanup --

reports() {
    grep -hE 'Sanitizer:|runtime error:|assertion failed|Assertion|double free|corrupted size' \
        "$WORK"/n*.log 2>/dev/null
}

# dns_proxy_start FLAG...: starts a proxy, whose answers dns/naming.py then compares with the nodes'.
dns_proxy_start() {
    ports_choose 2
    export PROXY_DNS_PORT=$((PORT + 1))
    RAFTKV_CLIENT_ENV=/dev/null "$UNPRIVILEGED" "$RK_BUILD/raftkv" proxy --addr "$(url 1)" \
        --listen "127.0.0.1:$PORT" --dns-listen "127.0.0.1:$PROXY_DNS_PORT" "$@" 2>"$WORK/proxy.log" &
    CHILDREN+=($!)
    wait_for 20 "the proxy" grep -qs using "$WORK/proxy.log"
}

at_end() {
    local status=$? i log mount
    trap - EXIT
    trap '' TERM
    for i in "${CHILDREN[@]}" "${PID[@]}"; do
        kill -KILL "$i" 2>/dev/null
        kill -CONT "$i" 2>/dev/null
    done
    wait 2>/dev/null
    rmdir "${CLAIMS[@]}" 2>/dev/null
    if [ $status -eq 0 ] && [ -n "$(reports)" ]; then
        echo "FAILED: a node reported a fault"
        status=1
    fi
    if [ $status -ne 0 ] && [ $status -ne 77 ]; then
        reports | head -n 5
        for log in "$WORK"/n*.log; do
            [ -f "$log" ] || continue
            echo "--- the end of $(basename "$log")"
            tail -n 15 "$log" | cut -c 1-400
        done
        status=1
    fi
    ! declare -F test_end >/dev/null || test_end
    for mount in "${MOUNTS[@]}"; do
        umount -l "$mount" 2>/dev/null
    done
    if [ -n "${RK_KEEP:-}" ]; then
        echo "kept: $WORK"
    else
        rm -rf "$WORK"
    fi
    exit $status
}
trap at_end EXIT
trap 'exit 1' TERM INT HUP

finish() {
    local i
    for i in "${!PID[@]}"; do
        node_runs "$i" || fail "node $i ended by itself"
    done
    echo "ok"
    exit 0
}

# -- nodes --

port_is_free() {
    ! { exec 9<>"/dev/tcp/127.0.0.1/$1"; } 2>/dev/null
}

# Finds up to 32 consecutive free ports below the ephemeral range, so that they stay free while a node is down.
# Sets PORT to the first. The Python harness and tests/ui use the ports from 26000 up.
ports_choose() {
    local count=$1 i tries
    for ((tries = 0; tries < 200; tries++)); do
        PORT=$((10000 + SRANDOM % 500 * 32))
        mkdir "${WORK%/*}/raftkv-ports-$PORT" 2>/dev/null || continue
        CLAIMS+=("${WORK%/*}/raftkv-ports-$PORT")
        for ((i = 0; i < count; i++)); do
            port_is_free $((PORT + i)) || continue 2
        done
        return 0
    done
    fail "no free ports"
}

# cluster_new N [FLAG...]: names and addresses for N nodes; every node gets the flags.
cluster_new() {
    local i
    COUNT=$1
    shift
    FLAGS=("$@")
    ports_choose $((2 * COUNT))
    INITIAL=
    for ((i = 1; i <= COUNT; i++)); do
        CLIENT[$i]=127.0.0.1:$((PORT + 2 * i - 2))
        PEER[$i]=127.0.0.1:$((PORT + 2 * i - 1))
        INITIAL+=${INITIAL:+,}n$i=${PEER[$i]}
    done
}

# After cluster_new: clients and peers must speak TLS, under a CA that curl, kvload and raftkv trust.
cluster_use_tls() {
    local i
    "$RK_BUILD/raftkv" tls init --dir "$WORK" >/dev/null || fail "no CA"
    for ((i = 1; i <= COUNT; i++)); do
        "$RK_BUILD/raftkv" tls cert --dir "$WORK" "n$i=127.0.0.1" >/dev/null || fail "no certificate"
        EXTRA[$i]+=" --tls-cert $WORK/n$i.pem --tls-key $WORK/n$i-key.pem"
    done
    FLAGS+=(--tls-ca "$WORK/ca.pem" --client-tls require --peer-tls require)
    SCHEME=https
    export CURL_CA_BUNDLE=$WORK/ca.pem RAFTKV_CA=$WORK/ca.pem
}

# python_run FILE: runs a Python file that starts its own nodes, in WORK. harness.build tells it the programs.
python_run() {
    local build
    build=$(realpath "$RK_BUILD")
    if grep -q '^def test_' "$1" && ! grep -qE 'cases_in\(|run_all\(' "$1"; then
        fail "${1##*/} does not run its cases: end it with run_cases(cases_in(globals()))"
    fi
    env -C "$WORK" RK_BUILD="$build" RAFTKVD="$(realpath "$RAFTKVD")" PATH="$build:$PATH:/usr/sbin" TMPDIR="$WORK" \
        RK_TEST_FLAGS="--http-threads 2 ${TEST_FLAGS[*]}" python3 "$(realpath "$1")" &
    CHILDREN+=($!)
    wait $! || fail "${1##*/}"
    unset 'CHILDREN[-1]'
}

# tls_run NAME [WORD...]: tests/tls/NAME.py, which starts its own nodes; they end with it.
tls_run() {
    env -C "$WORK" python3 -B "$TESTS_DIR/tls/$1.py" \
        "$(realpath "$RAFTKVD")" "$(realpath "$RK_BUILD/raftkv")" "${@:2}" &
    CHILDREN+=($!)
    wait $! || fail "$1.py"
    unset 'CHILDREN[-1]'
}

# Prints node I's flags, one per line, always with two HTTP threads. EXTRA[I] is appended. JOIN[I] is a peer
# address to join, and WRAP[I] is a command prefix.
node_flags() {
    printf '%s\n' --node-id "n$1" --data-dir "$WORK/d$1" --client-listen "${CLIENT[$1]}" \
        --peer-listen "${PEER[$1]}" --http-threads 2 "${TEST_FLAGS[@]}" "${FLAGS[@]}"
    if [ -n "${JOIN[$1]:-}" ]; then
        printf '%s\n' --join "${JOIN[$1]}"
    else
        printf '%s\n' --initial-cluster "$INITIAL"
    fi
    # shellcheck disable=SC2086 # words
    [ -z "${EXTRA[$1]:-}" ] || printf '%s\n' ${EXTRA[$1]}
}

node_start() {
    local flags
    mapfile -t flags < <(node_flags "$1")
    # shellcheck disable=SC2086 # words
    ${WRAP[$1]:-} "$UNPRIVILEGED" "$RAFTKVD" "${flags[@]}" >>"$WORK/n$1.log" 2>&1 {PAUSE_FD}>&- &
    PID[$1]=$!
}

nodes_start() {
    local i
    for i in "$@"; do
        node_start "$i"
    done
}

node_runs() {
    [ -n "${PID[$1]:-}" ] && kill -0 "${PID[$1]}" 2>/dev/null
}

# Waits for a node to exit and stores its exit status in ENDED.
node_wait() {
    local pid=${PID[$1]} until=$((SECONDS + 1 + ${2:-10} * DEADLINE_FACTOR))
    while kill -0 "$pid" 2>/dev/null; do
        [ "$SECONDS" -lt "$until" ] || fail "node $1 does not end"
        pause 0.02
    done
    wait "$pid"
    ENDED=$?
    unset "PID[$1]"
}

node_kill() {
    kill -KILL "${PID[$1]}"
    wait "${PID[$1]}" 2>/dev/null
    unset "PID[$1]"
}

# Kills several nodes simultaneously.
nodes_kill() {
    local i pids=()
    for i in "$@"; do
        pids+=("${PID[$i]}")
    done
    kill -KILL "${pids[@]}"
    for i in "$@"; do
        wait "${PID[$i]}" 2>/dev/null
        unset "PID[$i]"
    done
}

# sql I STATEMENT: runs SQL on the database of a stopped node, and prints the first column of the result.
sql() {
    python3 - "$WORK/d$1/raft.db" "$2" <<'END'
import sqlite3, sys
db = sqlite3.connect(sys.argv[1])
for row in db.execute(sys.argv[2]):
    print(row[0])
db.commit()
END
}

# Stops a node with SIGTERM and expects exit status 0.
node_stop() {
    kill -TERM "${PID[$1]}"
    node_wait "$1" 6
    [ "$ENDED" -eq 0 ] || fail "node $1 ended with $ENDED after SIGTERM"
}

node_pause() {
    kill -STOP "${PID[$1]}"
}

node_resume() {
    kill -CONT "${PID[$1]}"
}

# shims_use I...: these nodes will start with faults/shim.c, or else the test is skipped.
shims_use() {
    local i shim=$RK_BUILD/tests/integration/faults/shim.so
    [ -f "$shim" ] || skip "no $shim"
    [ "$SLOW" = 1 ] || skip "a sanitizer must be loaded before the shim"
    for i in "$@"; do
        head -c 88 /dev/zero >"$WORK/shim$i"
        WRAP[$i]="env LD_PRELOAD=$shim RK_SHIM=$WORK/shim$i"
    done
}

# shim_set I WALL_S STEADY_S SYNC_S: what node I's clocks are ahead by, and what a sync takes longer.
shim_set() {
    python3 - "$WORK/shim$1" "$2" "$3" "$4" <<'END' || fail "the shim of node $1"
import struct, sys
path, seconds = sys.argv[1], [int(float(text) * 1000000) for text in sys.argv[2:]]
with open(path, "r+b") as file:
    used = struct.unpack("<Q", file.read(8))[0] + 1
    file.seek(8 + used % 2 * 40)
    file.write(struct.pack("<5q", seconds[0], seconds[1], 0, 0, seconds[2]))
    file.flush()
    file.seek(0)
    file.write(struct.pack("<Q", used))
END
}

# small_disk_mount SIZE: mounts a file system of that size at WORK/disk, or skips the test.
small_disk_mount() {
    mkdir "$WORK/disk"
    mount -t tmpfs -o "size=$1" raftkv-it "$WORK/disk" || skip "needs permission to mount a tmpfs"
    MOUNTS+=("$WORK/disk")
}

cluster_start() {
    local i
    for ((i = 1; i <= COUNT; i++)); do
        node_start "$i"
    done
    wait_for 15 "a leader, and every node ready" cluster_is_ready
}

# As cluster_start, but without an election timeout: node 1 starts alone and leads, and the others join it.
cluster_start_by_joining() {
    local i
    INITIAL=n1=${PEER[1]}
    node_start 1
    wait_for 15 "the first node" cluster_is_ready
    for ((i = 2; i <= COUNT; i++)); do
        JOIN[$i]=${PEER[1]}
        member_add "$i" 1
        node_start "$i"
        wait_for 15 "node $i votes" voters_are 1 "$i"
    done
    cluster_wait
}

url() {
    echo "$SCHEME://${CLIENT[$1]}"
}

urls() {
    local i all=
    for ((i = 1; i <= COUNT; i++)); do
        all+=${all:+,}$SCHEME://${CLIENT[$i]}
    done
    echo "$all"
}

# -- requests --

# http METHOD URL [CURL ARGUMENT...]: sets STATUS (000: no answer), BODY, HEADERS, and TOOK_MS, which is the
# request's own time: on a busy machine starting curl may take longer.
http() {
    http_read '' "$(http_send '' "$@")"
}

# http_start NAME METHOD URL [CURL ARGUMENT...]: sends a request in the background, so that slow requests overlap.
declare -A REQUEST_PID=()
http_start() {
    http_send "$@" >"$WORK/.said$1" &
    REQUEST_PID[$1]=$!
}

# http_wait NAME: waits for that request, and sets the same variables as `http`.
http_wait() {
    wait "${REQUEST_PID[$1]}"
    http_read "$1" "$(<"$WORK/.said$1")"
}

# http_send NAME METHOD URL [CURL ARGUMENT...]: saves the response, and prints its status and duration.
http_send() {
    : >"$WORK/.body$1"
    : >"$WORK/.headers$1"
    curl -s --noproxy '*' -m $((15 * DEADLINE_FACTOR)) -X "$2" -o "$WORK/.body$1" \
        -D "$WORK/.headers$1" -w '%{http_code} %{time_total}' "${@:4}" "$3" 2>/dev/null
}

# http_read NAME OUTPUT: sets the variables from a saved response and the output of http_send.
http_read() {
    local seconds=${2#* }
    STATUS=${2% *}
    # shellcheck disable=SC2034 # for the tests
    TOOK_MS=$((10#${seconds/./} / 1000))
    HEADERS=$(<"$WORK/.headers$1")
    HEADERS=${HEADERS//$'\r'/}
    { BODY=$(<"$WORK/.body$1"); } 2>/dev/null # bash warns when it drops NUL bytes
}

header() {
    sed -n "s/^$1: //Ip" <<<"$HEADERS" | head -n 1
}

# put I KEY VALUE: must be acknowledged. The write is idempotent, so it is retried after an unknown outcome, which
# an election on a busy machine can cause.
put() {
    local try
    for try in 1 2 3 4 5; do
        http PUT "$(url "$1")/v1/kv/$2" --data-binary "$3"
        [ "$STATUS $BODY" != "200 true" ] || return 0
        note "put $2 at node $1, try $try: $STATUS $BODY"
    done
    fail "put $2 at node $1: $STATUS $BODY"
}

# put_range I PREFIX FIRST LAST: sets the key PREFIXn to n for each number, in order, with one process.
put_range() {
    local n base requests=() responses
    base=$(url "$1")/v1/kv/$2
    for ((n = $3; n <= $4; n++)); do
        requests+=(--next -s --noproxy '*' -m $((15 * DEADLINE_FACTOR)) -X PUT -d "$n" -w '\n' "$base$n")
    done
    responses=$(curl "${requests[@]:1}")
    [ "$(grep -cx true <<<"$responses")" = $(($4 - $3 + 1)) ] || fail "put $2 at node $1: $(sort -u <<<"$responses")"
}

# get_is I KEY VALUE [QUERY]: succeeds if node I returns VALUE.
get_is() {
    http GET "$(url "$1")/v1/kv/$2?raw${4:+&$4}"
    [ "$STATUS" = 200 ] && [ "$BODY" = "$3" ]
}

expect_get() {
    get_is "$@" || fail "get $2 at node $1 ${4:-}: $STATUS '$BODY', expected '$3'"
}

expect_status() {
    [ "$STATUS" = "$1" ] || fail "status $STATUS, expected $1: $BODY"
}

expect_body() {
    case $BODY in
    *"$1"*) ;;
    *) fail "body '$BODY' does not say '$1'" ;;
    esac
}

# as TOKEN STATUS METHOD NODE PATH [CURL ARGUMENT...]: sends a request with an ACL token and expects STATUS.
as() {
    http "$3" "$(url "$4")/v1/$5" -H "X-Consul-Token: $1" "${@:6}"
    expect_status "$2"
}

# fetch I PATH [CURL ARGUMENT...]: prints the response body. Unlike `http`, it leaves STATUS and BODY alone.
fetch() {
    curl -s --noproxy '*' -m $((5 * DEADLINE_FACTOR)) "${@:3}" "$SCHEME://${CLIENT[$1]}$2"
}

# has_local_check TOKEN HOST: whether node 1 gives the host's proxy a check of the service that is named like the host.
has_local_check() {
    fetch 1 /v1/agent/checks -f -H "X-Consul-Token: $1" -H "X-Raftkv-Node: $2" -H 'X-Raftkv-Local-Checks: list' |
        grep -a "service:$2" >/dev/null
}

# node_field I FILTER: applies the jq FILTER to node I's /v1/status/node.
node_field() {
    fetch "$1" /v1/status/node | jq -r "$2" 2>/dev/null
}

# -- members --

# member_list I FILTER: applies the jq FILTER to the leader's member list, requested through node I.
member_list() {
    fetch "$1" '/v1/cluster/members?consistent' | jq -r "$2" 2>/dev/null
}

# is_not_in_flight ARGUMENT...: sends a request with `http`, and fails if another change is still being committed.
is_not_in_flight() {
    http "$@"
    [ "$STATUS" != 409 ] || [ "$BODY" != "a change is already in flight" ]
}

# The member list shows a configuration before it is committed, so the previous change may not have finished.
member_change() {
    wait_for 15 "the previous membership change to finish" is_not_in_flight "$@"
    expect_status 200
}

# member_add I J: asks node J to add node I as a voter.
member_add() {
    member_change POST "$(url "$2")/v1/cluster/members" \
        -d "{\"name\": \"n$1\", \"peer_address\": \"${PEER[$1]}\"}"
}

member_remove() {
    member_change DELETE "$(url "$2")/v1/cluster/members/n$1"
}

# voters_are I N: node I's leader counts N voters, and no member is leaving.
voters_are() {
    [ "$(member_list "$1" 'select(all(.role != "leaving")) | map(select(.role == "voter")) | length')" = "$2" ]
}

# all_answer I: node I's leader hears from every member.
all_answer() {
    fetch "$1" /v1/operator/autopilot/health -f >/dev/null
}

readyz_says() {
    [[ $(fetch "$1" /readyz) == *"$2"* ]]
}

# -- conditions --

node_is_ready() {
    fetch "$1" /readyz -f >/dev/null
}

answers_health() {
    fetch "$1" /healthz -f >/dev/null
}

node_leads() {
    [[ $(fetch "$1" /v1/status/node) == *'"role":"leader"'*'"ready":true'* ]]
}

# watchers_are I COUNT: that many blocking reads wait at the node.
watchers_are() {
    [[ $(fetch "$1" /metrics) == *$'\n'"raftkv_watchers $2"$'\n'* ]]
}

# Sets LEADER to the number of the running node that leads and could serve a read now.
leader_find() {
    local i
    for i in "${!PID[@]}"; do
        if node_leads "$i"; then
            LEADER=$i
            return 0
        fi
    done
    return 1
}

leader_wait() {
    wait_for 15 "a leader" leader_find
}

all_pass_in_the_catalog() {
    http GET "$(url 1)/v1/health/state/passing"
    [ "$STATUS" = 200 ] && [ "$(jq length <<<"$BODY")" = "$COUNT" ]
}

# Waits until the leader has recorded all members as healthy. No background writes follow.
catalog_wait() {
    wait_for 10 "all nodes pass in the catalog" all_pass_in_the_catalog
}

# Sets FOLLOWER to a running node other than the leader.
follower_find() {
    leader_wait
    for FOLLOWER in "${!PID[@]}"; do
        [ "$FOLLOWER" = "$LEADER" ] || return 0
    done
    fail "no follower"
}

cluster_is_ready() {
    local i
    for i in "${!PID[@]}"; do
        node_is_ready "$i" || return 1
    done
    leader_find
}

cluster_wait() {
    wait_for 20 "every running node ready" cluster_is_ready
}

# Every running node has applied the same index.
nodes_are_level() {
    local i first=
    for i in "${!PID[@]}"; do
        [[ $(fetch "$i" /v1/status/node) =~ \"last_applied\":([0-9]+) ]] || return 1
        [ "${first:=${BASH_REMATCH[1]}}" = "${BASH_REMATCH[1]}" ] || return 1
    done
}

# Prints a checksum of the keys in a node's local state.
node_checksum() {
    curl -sf --noproxy '*' -m 60 "$(url "$1")/v1/kv/?recurse&stale" | sha256sum
}

checksums_are_equal() {
    local i
    for i in "${!PID[@]}"; do
        node_checksum "$i"
    done | sort -u | wc -l | input_has -x 1
}

# acknowledged_are PREFIX COUNT: succeeds once at least COUNT writes are acknowledged.
acknowledged_are() {
    [ "$(grep -c ' acknowledged$' "$WORK/$1.acks")" -ge "$2" ]
}

log_says() {
    grep -q -- "$2" "$WORK/n$1.log"
}

# Waits for a log line. Logging is asynchronous, so the line may appear after the response.
log_comes_to_say() {
    wait_for 10 "node $1 logs $2" log_says "$@"
}

# -- load --

# writers_start PREFIX CLIENTS PAUSE_MS [URLS]: writes in the background until writers_stop, and records each outcome
# in WORK/PREFIX.acks. Each client pauses after each write.
writers_start() {
    "$KVLOAD" write --prefix "$1" --out "$WORK/$1.acks" --nodes "${4:-$(urls)}" --seconds 3600 --clients "$2" \
        --pause-ms "$3" >"$WORK/$1.load" 2>&1 {PAUSE_FD}>&- &
    LOAD_PID=$!
    CHILDREN+=("$LOAD_PID")
    wait_for 10 "the load's first acknowledgement" grep -qs ' acknowledged$' "$WORK/$1.acks"
}

# writers_advance PREFIX COUNT: waits until COUNT more writes are acknowledged.
writers_advance() {
    wait_for 30 "$2 more writes" acknowledged_are "$1" $(($(grep -c ' acknowledged$' "$WORK/$1.acks") + $2))
}

# writers_stop PREFIX: verifies that writes still succeed, then ends the load as load_wait does.
writers_stop() {
    writers_advance "$1" 30
    kill -TERM "$LOAD_PID"
    load_wait "$1"
}

# Waits for the load to finish. Sets LOAD to its summary line and LOAD_COUNT[name] to its counters.
declare -A LOAD_COUNT=()
load_wait() {
    local word
    wait "$LOAD_PID" || fail "load $1: $(cat "$WORK/$1.load")"
    LOAD=$(tail -n 1 "$WORK/$1.load")
    for word in $LOAD; do
        LOAD_COUNT[${word%%=*}]=${word#*=}
    done
    [ "${LOAD_COUNT[acknowledged]}" -gt 0 ] || fail "load $1: nothing was acknowledged: $LOAD"
}

# Verifies by linearizable reads at one node that all acknowledged writes exist and no rejected write does.
load_verify() {
    local out
    out=$("$KVLOAD" verify --node "$(url "$2")" --in "$WORK/$1.acks" "${@:3}" 2>&1) ||
        fail "load $1 at node $2: $out"
    # shellcheck disable=SC2034 # for the tests
    VERIFIED=$out
}

# Verifies the same against each running node's local state, and that all states are equal.
load_verify_all() {
    local i
    cluster_wait
    load_verify "$1" "$LEADER"
    wait_for 20 "all nodes at the same index" nodes_are_level
    for i in "${!PID[@]}"; do
        load_verify "$1" "$i" --stale
    done
    wait_for 10 "all nodes hold the same bytes" checksums_are_equal
}
