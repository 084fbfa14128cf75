#!/bin/bash
# `cluster init` and `cluster join` are killed before one of their steps, on a machine with the package's single node.
# Repeating the command completes the set-up, keeps the single node's files, and leaves no stray secret.
# SEED (default 1) chooses a sample of the steps. RK_ALL_STEPS=1 tests all of them.
# shellcheck disable=SC2015,SC2317 # `fail` follows any failure, and helpers call the functions
# shellcheck source-path=SCRIPTDIR source=machines.sh
. "$(dirname "$0")/machines.sh"

shim=$(realpath "$RK_BUILD")/tests/integration/setup/interrupt.so
[ -f "$shim" ] || skip "no $shim"
[ "$SLOW" = 1 ] || skip "a sanitizer must be loaded before the shim"
export TMPDIR=$WORK

single_node_start single
machine_kill single
rm single/data/ballast

all=${RK_ALL_STEPS:-}
gap_max=20
[ -z "$all" ] || gap_max=1

# interrupted N FOLDER ARGUMENT...: runs raftkv on a new machine. Fails if the command ended before step N.
interrupted() {
    cp -a single "$2"
    { RK_INTERRUPT_AT=$1 LD_PRELOAD=$shim raftkv "${@:3}" --dir "$2"; } >/dev/null 2>step
    case $? in
    137) note "$3 $4, step $1: $(head -n 1 step | tee -a steps)" ;;
    0) return 1 ;;
    *) fail "step $1: $(<step)" ;;
    esac
}

# expect_clean FOLDER
expect_clean() {
    local file
    for file in raft.db raft.db-wal high-water; do
        cmp -s "single/data/$file" "$1/data/before-setup/$file" || fail "$(<step): $file was not kept"
    done
    cmp -s single/raftkv.conf "$1/raftkv.conf.before-setup" || fail "$(<step): raftkv.conf was not kept"
    file=$(find "$1" -name backups -prune -o \( -name '.*' -o -name '*.part' -o -name initial.token -o -name restart-needed \) -print)
    [ -z "$file" ] || fail "$(<step): left over: $file"
}

for ((n = 1 + RANDOM % gap_max; ; n += 1 + RANDOM % gap_max)); do
    interrupted $n m1 cluster init "n1=$NET.1" --dns || break
    keys=$(cat m1/private/{ca-key.pem,encryption.keys,management.token} 2>/dev/null)
    raftkv cluster init "n1=$NET.1" --dns --dir m1 >/dev/null || fail "init, $(<step)"
    [[ $(cat m1/private/{ca-key.pem,encryption.keys,management.token}) == "$keys"* ]] || fail "$(<step): new keys"
    expect_clean m1
    # A reload fails if the node still runs with the configuration for the bootstrap.
    said=$(on m1 reload 2>&1) && [[ $said != *restart* ]] || fail "$(<step): $said"
    on m1 acl token read --token-file m1/dns.token >/dev/null || fail "$(<step): no DNS token"
    wait_for 15 "$(<step): a backup" has_backup m1
    machine_kill m1
    rm -r m1
done
on m1 kv put kept 1 || fail "put"

# After an odd step, the repetition uses a new invitation.
invite 2 >invitation 2>/dev/null || fail "invite"
for ((n = 1 + RANDOM % gap_max; ; n += 1 + RANDOM % gap_max)); do
    interrupted $n m2 cluster join <invitation || break
    ((n % 2 == 0)) || invite 2 >invitation 2>/dev/null || fail "invite"
    raftkv cluster join --dir m2 <invitation >/dev/null || fail "join, $(<step)"
    expect_voters m1 "n1 n2"
    expect_clean m2
    [ "$(on m2 kv get kept --token-file m1/private/management.token)" = 1 ] || fail "$(<step): n2 is not usable"
    on m1 member remove n2 || fail "remove"
    machine_kill m2
    rm -r m2
    invite 2 >invitation 2>/dev/null || fail "invite"
done

calls=(rename connect)
[ -z "$all" ] ||
    calls=('rename .*/ca-key.pem$' 'renameat high-water' 'rename .*/raftkv.conf$' 'posix_spawnp --config' kill connect)
for call in "${calls[@]}"; do
    grep -q "before $call" steps || fail "never interrupted before $call"
done
machines_finish
