#!/bin/bash
# A port in use, an unknown key, a bad value, values that contradict each other, an unreadable file:
# one line on standard error that names what is wrong, exit status 1, and no directory is made. So does
# --check-config, which starts nothing where all is right either.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

cluster_new 1
cluster_start
ports_choose 2
other=$PORT
free=(--client-listen "127.0.0.1:$other" --peer-listen "127.0.0.1:$((other + 1))")

under=("$UNPRIVILEGED") # a command that runs the node
refuses() {
    local words=$1 status
    shift
    "${under[@]}" "$RAFTKVD" --node-id x --data-dir "$WORK/none/deep" "$@" >"$WORK/out" 2>"$WORK/err" &
    CHILDREN+=("$!")
    wait $!
    status=$?
    grep -v ' level=warn ' "$WORK/err" >"$WORK/lines"
    [ $status -eq 1 ] || fail "$words: exit status $status: $(cat "$WORK/err")"
    [ "$(wc -l <"$WORK/lines")" -eq 1 ] || fail "$words: not one line: $(cat "$WORK/err")"
    [ ! -s "$WORK/out" ] || fail "$words: something on standard output"
    grep -q "^raftkvd: .*$words" "$WORK/lines" || fail "not '$words': $(cat "$WORK/lines")"
    [ ! -e "$WORK/none" ] || fail "$words: the data directory was made"
}

refuses "cannot listen on ${CLIENT[1]}" --client-listen "${CLIENT[1]}" --peer-listen "127.0.0.1:$other"
refuses "cannot listen on ${PEER[1]}" --client-listen "127.0.0.1:$other" --peer-listen "${PEER[1]}"
refuses 'client-listen' "${free[@]}" --client-listen nonsense
refuses 'unknown flag' "${free[@]}" --electon-timeout 1s
refuses 'election-timeout' "${free[@]}" --election-timeout fast
refuses 'heartbeat-interval' "${free[@]}" --heartbeat-interval 300ms --election-timeout 400ms
refuses 'node-id' "${free[@]}" --node-id 'a/b'
refuses 'initial-cluster' "${free[@]}" --initial-cluster "n1=127.0.0.1:1,n2=127.0.0.1:2"
refuses 'needs a value' "${free[@]}" --log-level
refuses 'max-value-size' "${free[@]}" --max-value-size 1GiB
refuses "$WORK/absent.conf" "${free[@]}" --config "$WORK/absent.conf"
printf 'heartbeat-interval = 50ms\nno-such-key = 1\n' >"$WORK/bad.conf"
refuses 'bad.conf.*2.*no-such-key' "${free[@]}" --config "$WORK/bad.conf"
(
    ulimit -n 100
    refuses 'only 100 open files are allowed, and a node needs [1-9]' "${free[@]}"
)

# Each of these memory limits makes the creation of some thread fail.
refuses_without_memory() {
    local size # KiB
    for size in 40000 50000 60000; do
        (
            ulimit -v $size
            refuses "only $((size / 1024)) MiB of memory are allowed, and a node needs [1-9]" "${free[@]}"
        )
    done
}

# The process limit does not apply to root, so switch to another real user.
refuses_without_threads() {
    under=(prlimit --nproc=1)
    [ "$(id -u)" -ne 0 ] || under=(setpriv --ruid 64321 "--bounding-set=-sys_resource,-sys_admin"
        "--inh-caps=-sys_resource,-sys_admin" "${under[@]}")
    refuses 'only [0-9]* threads can be started, and a node needs [1-9]' "${free[@]}"
    under=("$UNPRIVILEGED")
}

if [ "$SLOW" -eq 1 ]; then # sanitizers need terabytes of addresses, and threads of their own
    refuses_without_memory
    refuses_without_threads
fi
RAFTKV_LOG_LEVEL=loud refuses 'RAFTKV_LOG_LEVEL' "${free[@]}"
RAFTKV_ELECTION_TIMEOT=1s refuses 'RAFTKV_ELECTION_TIMEOT.*mean RAFTKV_ELECTION_TIMEOUT' "${free[@]}"

refuses 'bad.conf.*2.*no-such-key' --check-config --config "$WORK/bad.conf"
refuses 'heartbeat-interval' --check-config --heartbeat-interval 300ms
# The addresses are those of a node that runs.
RAFTKV_PORT=tcp://10.0.0.1:8500 "$RAFTKVD" --check-config --node-id x --data-dir "$WORK/none/deep" \
    --client-listen "${CLIENT[1]}" --peer-listen "${PEER[1]}" --config <(echo 'log-level = info') \
    >"$WORK/out" 2>"$WORK/err" || fail "a right configuration: $(cat "$WORK/err")"
[ "$(cat "$WORK/out")" = "raftkvd: the configuration is right" ] || fail "it says: $(cat "$WORK/out")"
[ ! -s "$WORK/err" ] || fail "a right configuration: $(cat "$WORK/err")"
[ ! -e "$WORK/none" ] || fail "--check-config made the data directory"

put 1 undisturbed yes
finish
