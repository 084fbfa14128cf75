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

has_backup() { compgen -G "$1/*.rkb" >/dev/null; }

expect_restored_backups() { # DIRECTORY
    wait_for 60 "a backup in $1" has_backup "$1"
    for file in "$1"/*.rkb; do
        raftkv snapshot verify "$file" --encryption-key-file copy/encryption.keys >said 2>&1 &&
            grep -qw '2 keys' said || fail "a backup lacks the restored data: $(<said)"
    done
}

init 1 --dns >said && on m1 kv put a 1 && on m1 kv put b 2 || fail "the first cluster"
! grep 'the process that uses' said || fail "init took its own node for another process"
on m1 acl token create --policy global-management >own.token && on m1 snapshot save old.rkb >/dev/null || fail "no backup"
cp -a m1/private copy
fence=0
expect_higher_fence() {
    local before=$fence
    fence=$(on "$1" lock job -- printenv RAFTKV_FENCE) && [ "$fence" -gt "$before" ] ||
        fail "the fencing token went from $before to $fence"
}
for _ in $(seq 10); do expect_higher_fence m1; done

note "refusals"
head -c 200 old.rkb >short.rkb
refused 'needs a key.*--private' init 2 --restore old.rkb
refused 'short.rkb: ' init 2 --restore short.rkb --private copy
refused 'is not a backup' init 2 --restore copy/ca.pem --private copy
refused 'belongs to an existing cluster' init 2 --private copy
refused "$NET.1:8500 still has the cluster's data" init 2 --restore old.rkb --private copy
[ -z "$(ls -A m2)" ] || fail "a refusal left $(ls -A m2)"
refused 'already has data' init 1 --restore old.rkb
# An interrupted --keep-data leaves this setting, and an operator may add it.
echo "acl-initial-token-file = $WORK/copy/management.token" >>m1/raftkv.conf
refused 'already has data' init 1 --restore old.rkb
sed -i /^acl-initial-token-file/d m1/raftkv.conf

note "a backup on new machines"
machine_kill m1
mkdir m2/raftkv.conf.part # stops the command after it has copied the folder
refused raftkv.conf.part init 2 --restore old.rkb --private copy
rmdir m2/raftkv.conf.part
refused 'a restore was interrupted' init 2
init 2 --restore old.rkb --private copy &>said || fail "the restore: $(<said)"
! grep -E 'accessor .* was removed|Recovering a prefix' said || fail "init reports losses of the empty cluster"
! grep -E 'was added|has become valid' said || fail "init warns of each policy and token"
raftkv cluster invite "n3=$NET.3" --dir m2 --timeout 1m | raftkv cluster join --dir m3 >/dev/null || fail "the pipe"
expect_voters m2 "n2 n3"
expect_restored_backups m2/backups
expect_keys m3 --token-file own.token
on m3 acl token read --token-file m3/dns.token >/dev/null || fail "n3 has no DNS token"
! grep -F "$NET.1:" m2/client.env m2/private/addresses || fail "the lost member is still listed"
expect_higher_fence m2
machine_kill m2
machine_kill m3

note "a backup on a member that has lost its data"
rm -r m1/data
sed -i "s|^backup-dir.*|backup-dir = $WORK/elsewhere|" m1/raftkv.conf
RAFTKV_DNS_LISTEN=$NET.1:8500 refused . init 1 --restore old.rkb # the port is taken, so the node exits
[ -e m1/data/raft.db ] || fail "the interrupted restore has left no data"
refused 'a restore was interrupted' init 1
init 1 --restore old.rkb >/dev/null || fail "the restore"
on m1 snapshot save other.rkb >/dev/null && touch m1/restore-unfinished || fail "no backup"
refused 'already has data' init 1 --restore other.rkb # and the node keeps running
expect_keys m1
expect_restored_backups "$WORK/elsewhere"
expect_higher_fence m1
machine_kill m1

note "a backup with only the encryption key"
install -D -m 600 m1/encryption.keys m4/private/encryption.keys
init 4 --restore old.rkb >said 2>&1 && grep -q 'tokens and policies are not restored' said || fail "init said: $(<said)"
expect_keys m4
machine_kill m4

note "a single node"
single_node_start m5
printf '%s\n' 'max-txn-ops = 77' 'insecure = yes' >>m5/raftkv.conf
must kv put a 1 --addr "$NET.9"
must kv put b 2 --addr "$NET.9"
curl -sf -o /dev/null -X PUT "http://$NET.9:8500/v1/catalog/register" \
    -d '{"Node": "local", "Address": "127.0.0.1", "Service": {"Service": "web"}}' || fail "no registration"
refused 'with --keep-data' init 5
refused 'with single instead of n5' init 5 --keep-data
refused 'no data to keep' init 6 --keep-data
for _ in 1 2; do
    raftkv cluster init "single=$NET.5" --dir m5 --keep-data --timeout 1m >said 2>&1 &&
        grep -q 'node local has a loopback address' said || fail "init said: $(<said)"
done
on m5 service deregister web --node local || fail "the remedy for the loopback address"
RAFTKV_TOKEN='' refused 403 on m5 kv get a
raftkv cluster invite "n6=$NET.6" --dir m5 --timeout 1m | raftkv cluster join --dir m6 >/dev/null || fail "the pipe"
expect_voters m5 "n6 single"
expect_keys m6 --token-file m5/private/management.token
grep -qx 'max-txn-ops = 77' m6/raftkv.conf || fail "the single node's setting is lost"
! grep ^insecure m5/raftkv.conf m6/raftkv.conf || fail "the secured cluster stays insecure"
wait_for 30 "the old data to be encrypted" on m5 encryption status >/dev/null 2>&1
machines_finish
