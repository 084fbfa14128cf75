# machines.sh -- helpers for the tests of `raftkv cluster`. Machine I is the folder WORK/mI with a loopback address.
# shellcheck shell=bash

# The commands start nodes and proxies by themselves, so the whole test starts again without capabilities.
[ -n "${RK_HAS_RESTARTED:-}" ] ||
    RK_HAS_RESTARTED=1 exec "$(dirname "${BASH_SOURCE[0]}")/../../unprivileged" bash "$0" "$@"
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

PATH=$(realpath "$RK_BUILD"):$PATH
SCHEME=https
# The ports are fixed, so each run takes its own addresses.
NET=127.$((SRANDOM % 200 + 20)).$((SRANDOM % 250))
export RAFTKV_ELECTION_TIMEOUT=${ELECTION_MS}ms RAFTKV_HEARTBEAT_INTERVAL=100ms RAFTKV_BUSY_POLL=off
for i in 1 2 3 4 5 6 7; do
    CLIENT[$i]=$NET.$i:8500
done
cd "$WORK" || exit 1

# The commands detach the nodes, which are therefore found by their configuration files.
node_pids() {
    pgrep -f "raftkvd --config $(realpath -m "$WORK")/$1/raftkv.conf"
}

is_stopped() {
    ! node_pids "$1" >/dev/null && { [ ! -e "$1/data/LOCK" ] || flock -n "$1/data/LOCK" true; }
}

machine_kill() {
    local pid
    for pid in $(node_pids "$1"); do
        kill -KILL "$pid"
    done
    wait_for 10 "the node in $1 to exit" is_stopped "$1"
}

test_end() {
    local pid
    for pid in $(node_pids '[^/]*') $(pgrep -f "raftkv proxy --default-token-file $(realpath -m "$WORK")/"); do
        kill -KILL "$pid"
    done
    [ -e "$WORK/nodes.log" ] || tail -n 15 "$WORK"/*/raftkvd.log | cut -c 1-400
}

# Like `finish`, for nodes that log into their folders.
machines_finish() {
    cat "$WORK"/*/raftkvd.log >"$WORK/nodes.log"
    finish
}

# invite I [FLAG...]: prints the invitation of nI from the first machine.
invite() {
    raftkv cluster invite "n$1=$NET.$1" --dir m1 "${@:2}"
}

# on FOLDER ARGUMENT...: runs raftkv with nothing but the machine's client.env.
on() {
    RAFTKV_CLIENT_ENV=$WORK/$1/client.env raftkv "${@:2}"
}

# has_backup FOLDER
has_backup() {
    compgen -G "$1/backups/*.rkb" >/dev/null
}

# expect_voters FOLDER NAMES: those are the members, and all of them vote.
expect_voters() {
    local found
    found=$(on "$1" member list --json | jq -r 'map(.name + if .role == "voter" then "" else "?" end) | sort | join(" ")')
    [ "$found" = "$2" ] || fail "the voters are '$found', expected '$2'"
}

# refused PATTERN COMMAND...: the command fails, and its error matches the pattern.
refused() {
    local said
    ! said=$("${@:2}" 2>&1 >"$WORK/refused.out") || fail "not refused: ${*:2}"
    grep -qE -- "$1" <<<"$said" || fail "${*:2}: expected '$1' in: $said"
}

# single_node_start FOLDER: starts a node like the package's, with the address NET.9.
single_node_start() {
    mkdir -p "$1"
    printf '%s\n' 'node-id = single' "data-dir = $WORK/$1/data" "client-listen = $NET.9:8500" \
        "peer-listen = $NET.9:8300" >"$1/raftkv.conf"
    setsid -f raftkvd --config "$(realpath "$1")/raftkv.conf" >>"$1/raftkvd.log" 2>&1
    wait_for 15 "the single node" raftkv status --check --addr "$NET.9" >/dev/null 2>&1
}
