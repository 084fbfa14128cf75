#!/bin/bash
# `raftkv cluster init` starts a cluster with existing data in one step, and never overwrites a member's data.
# shellcheck disable=SC2015,SC2317 # `fail` follows any failure, and helpers call the functions
# shellcheck source-path=SCRIPTDIR source=machines.sh
. "$(dirname "$0")/machines.sh"

init() { # I [FLAG...]
    raftkv cluster init "n$1=$NET.$1" --dir "m$1" --timeout 1m "${@:2}"
}

expect_keys() { # FOLDER [FLAG...]
    [ "$(on "$1" kv get a "${@:2}")$(on "$1" kv get b "${@:2}")" = 12 ] || fail "$1 lacks the data"
}

init 1 --dns >/dev/null && on m1 kv put a 1 && on m1 kv put b 2 || fail "the first cluster"
on m1 acl token create --policy global-management >own.token && on m1 snapshot save old.rkb >/dev/null || fail "no backup"
cp -a m1/private copy

note "refusals"
head -c 200 old.rkb >short.rkb
refused 'needs a key.*--private' init 2 --restore old.rkb
refused 'short.rkb: ' init 2 --restore short.rkb --private copy
refused 'belongs to an existing cluster' init 2 --private copy
refused "$NET.1:8500 still has the cluster's data" init 2 --restore old.rkb --private copy
[ -z "$(ls -A m2)" ] || fail "a refusal left $(ls -A m2)"
refused 'already has data' init 1 --restore old.rkb

note "a backup on new machines"
machine_kill m1
init 2 --restore old.rkb --private copy >/dev/null || fail "the restore"
raftkv cluster invite "n3=$NET.3" --dir m2 --timeout 1m | raftkv cluster join --dir m3 >/dev/null || fail "the pipe"
expect_voters m2 "n2 n3"
expect_keys m3 --token-file own.token
on m3 acl token read --token-file m3/dns.token >/dev/null || fail "n3 has no DNS token"
! grep -F "$NET.1:" m2/client.env m2/private/addresses || fail "the lost member is still listed"
machine_kill m2
machine_kill m3

note "a backup on a member that has lost its data"
rm -r m1/data
init 1 --restore old.rkb >/dev/null || fail "the restore"
expect_keys m1
machine_kill m1

note "a backup with only the encryption key"
install -D -m 600 m1/encryption.keys m4/private/encryption.keys
init 4 --restore old.rkb >said 2>&1 && grep -q 'tokens and policies are not restored' said || fail "init said: $(<said)"
expect_keys m4
machine_kill m4
machines_finish
