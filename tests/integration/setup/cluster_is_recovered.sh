#!/bin/bash
# The manual's procedures for a cluster from `raftkv cluster`: recovery from a backup and from a survivor, a change of
# address, and a rotation of the CA. No step creates an empty cluster by accident.
# shellcheck disable=SC2015,SC2317 # `fail` follows any failure, and helpers call the functions
# shellcheck source-path=SCRIPTDIR source=machines.sh
. "$(dirname "$0")/machines.sh"

init() {
    raftkv cluster init "n1=$NET.1" --dir m1 --timeout "$(scaled 20)s" "$@"
}

# pipe I [HOST]
pipe() {
    raftkv cluster invite "n$1=${2:-$NET.$1}" --dir m1 --timeout 1m |
        raftkv cluster join --dir "m$1" --timeout 1m >/dev/null || fail "the pipe for n$1"
}

machine_start() {
    setsid -f raftkvd --config "$(realpath "$1")/raftkv.conf" >>"$1/raftkvd.log" 2>&1
}

machine_wipe() {
    machine_kill "$1"
    rm -r "$1/data"
}

has_data() {
    [ "$(on m1 kv get k 2>/dev/null)" = v ]
}

has_join() {
    grep -q '^join = ' "$1/raftkv.conf" && ! grep -q '^initial-cluster' "$1/raftkv.conf"
}

init --dns >/dev/null || fail "init"
pipe 2
echo 'max-connections = 777' >>m1/raftkv.conf
on m1 kv put k v && on m1 snapshot save old.rkb >/dev/null || fail "no backup"
on m1 snapshot restore old.rkb --dry-run >said || fail "the dry run said: $(<said)"
on m1 snapshot restore old.rkb >said 2>&1 || fail "the restore said: $(<said)"

note "no new cluster beside a living member"
machine_wipe m1
refused 'has lost its data.*delete .*/m1/private/addresses' init
[ ! -e m1/data ] || fail "the refusal started the node"
machine_start m1 # as a supervisor would
wait_for 15 "the data directory" test -e m1/data/raft.db
refused 'has lost its data' init
machine_wipe m1
rm m1/private/addresses
refused "$NET.2:8500 still has the cluster's data" init
has_join m1 || fail "the refusal changed raftkv.conf"

note "recovery from a backup"
machine_wipe m2
init >/dev/null || fail "a new cluster"
grep -qx 'max-connections = 777' m1/raftkv.conf && has_join m1 || fail "raftkv.conf: $(<m1/raftkv.conf)"
on m1 snapshot restore old.rkb >said 2>&1 || fail "the restore said: $(<said)"
init >/dev/null && has_data || fail "init after the restore"
pipe 2
for i in 1 2; do
    on m1 acl token read --token-file m$i/dns.token >/dev/null || fail "n$i has no DNS token"
done

note "recovery from a survivor"
machine_wipe m2
machine_kill m1
offline=(--data-dir m1/data --encryption-key-file m1/encryption.keys)
id=$(raftkv inspect "${offline[@]}" | jq -r .configuration.cluster_id)
must recover "${offline[@]}" --cluster-id "$id" >/dev/null 2>&1
init >/dev/null && has_data || fail "the survivor does not start with join"
machine_kill m1
sed -i "s/^join = .*/initial-cluster = n1=$NET.1:8300/" m1/raftkv.conf
sed -i "s/^join = .*/initial-cluster = n2=$NET.2:8300/" m2/raftkv.conf
init >/dev/null && has_join m1 || fail "init has kept initial-cluster"
pipe 2
has_join m2 || fail "join has kept initial-cluster"
pipe 3
expect_voters m1 "n1 n2 n3"

note "a change of address"
machine_kill m3
sed -i "/-listen = /s/$NET.3:/$NET.4:/" m3/raftkv.conf
machine_start m3
wait_for 15 "member update" on m1 member update n3 "$NET.4:8300" >/dev/null 2>&1
pipe 3 "$NET.4"
sed -i "s/$NET.3:/$NET.4:/" m[123]/client.env
on m3 status --check --addr "$NET.4" >/dev/null || fail "n3 is not usable at its new address"

note "a rotation of the CA"
mkdir new-ca
(cd new-ca && raftkv tls init >/dev/null 2>&1) || fail "no new CA"
cp -a m1/private early
cp new-ca/ca.pem new-ca/ca-key.pem early/
refused 'must hold both CAs' invite 2 --private early --timeout 1ms
invite 2 --private early --ca m1/ca.pem >/dev/null || fail "--ca has no effect"
tee -a m[123]/ca.pem m1/private/ca.pem <new-ca/ca.pem >/dev/null
on m1 reload --all >/dev/null || fail "reload with both CAs"
cp new-ca/ca-key.pem m1/private/
pipe 1
pipe 2
pipe 3 "$NET.4"
tee m[123]/ca.pem m1/private/ca.pem <new-ca/ca.pem >/dev/null
on m1 reload --all >/dev/null || fail "reload with the new CA"
wait_for 15 "the data" has_data
expect_voters m1 "n1 n2 n3"
machines_finish
