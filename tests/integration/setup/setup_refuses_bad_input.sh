#!/bin/bash
# `raftkv cluster` refuses a node with data, a terminal and bad invitations, and changes nothing when it does.
# shellcheck disable=SC2015,SC2317 # `fail` follows any failure, and helpers call the functions
# shellcheck source-path=SCRIPTDIR source=machines.sh
. "$(dirname "$0")/machines.sh"

join_with() { # FILE FOLDER [FLAG...]
    raftkv cluster join --dir "${@:2}" <"$1"
}

for operand in n1 n1= "=$NET.1" "../n=$NET.1" "n1=$NET.1:8500" n1=0.0.0.0 'n1=a b' "n1=$NET.1,"; do
    refused 'expected NAME=HOST' raftkv cluster init "$operand" --dir m1
done
[ ! -e m1 ] || fail "an invalid operand created the folder"

note "a running, unused node is set aside"
single_node_start m1
printf '%s\n' RAFTKV_TOKEN=only-copy BACKUP_KEEP=90 | tee own.env >m1/backup.env
mkdir -m 755 m1/private
must cluster init "n1=$NET.1" --dir m1 >/dev/null
cmp own.env m1/backup.env || fail "the settings of the backup timer have changed"
[ "$(stat -c %a m1/private)" = 700 ] || fail "the private folder is open to other users"
for app in ../shop shop/.hidden shop//prod "$(printf %0129d 0)"; do
    refused 'expected the name of an app' raftkv cluster invite --app "$app" --dir m1
done
invite 2 >superseded 2>/dev/null || fail "invite"
must inspect --data-dir m1/data/before-setup >/dev/null
invite 2 >good 2>/dev/null || fail "invite"

note "a node with data"
key_deleted() {
    raftkv kv put k v && raftkv kv delete k
}
for write in key_deleted 'raftkv service register web --port 80' 'raftkv history disable --yes'; do
    rm -rf used
    single_node_start used
    pid=$(node_pids used)
    RAFTKV_ADDR=$NET.9 $write >/dev/null || fail "$write"
    refused 'snapshot save' raftkv cluster init "n2=$NET.2" --dir used
    refused 'clients have written' join_with good used
    [ "$(node_pids used)" = "$pid" ] || fail "the refusal stopped the node"
    machine_kill used
    before=$(find used -type f ! -name ballast -exec cksum {} +)
    refused 'clients have written' join_with good used
    [ "$(find used -type f ! -name ballast -exec cksum {} +)" = "$before" ] || fail "the refusal changed files"
done
echo junk >used/data/raft.db
refused 'cannot be read' join_with good used
ln -sf "$WORK/good" used/data/raft.db
refused 'link or special file' join_with good used

note "the way to keep the data"
single_node_start kept
must kv put old 1 --addr "$NET.9"
must snapshot save old.rkb --addr "$NET.9" >/dev/null
machine_kill kept
mv kept/data kept.data
must cluster init "n4=$NET.4" --dir kept >/dev/null
on kept snapshot restore old.rkb --keep-tokens >/dev/null 2>&1 && [ "$(on kept kv get old)" = 1 ] || fail "restore"
machine_kill kept

note "terminals"
on_terminal() {
    python3 -c 'import os, pty, sys; sys.exit(os.waitstatus_to_exitcode(pty.spawn(sys.argv[1:])))' "$@" </dev/null >&2
}
refused 'not printed to a terminal' on_terminal raftkv cluster invite "n2=$NET.2" --dir m1
refused 'not printed to a terminal' on_terminal raftkv cluster invite --app shop --dir m1
refused 'expected an invitation' on_terminal raftkv cluster join --dir m2

note "malformed invitations"
bad() { # PATTERN, with the invitation on standard input
    refused "$1" raftkv cluster join --dir m2
    [ ! -e m2 ] || fail "a malformed invitation created the folder"
}
# Changes the invitation with a jq filter, and corrects its checksum.
edited() {
    tail -n 1 good | jq -c "$1" | python3 -c '
import sys
body, crc = sys.stdin.read().strip(), 0xffffffff
for byte in body.encode():
    crc ^= byte
    for _ in range(8):
        crc = crc >> 1 ^ 0x82f63b78 * (crc & 1)
print("raftkv-invitation 1 %08x\n%s" % (crc ^ 0xffffffff, body))'
}
bad 'is empty' </dev/null
bad 'not an invitation' <<<'Welcome to Debian'
bad 'UTF-8' < <(printf 'raftkv\xff\xfe')
bad 'larger than' < <(yes)
for size in 19 29 30 700 $(($(stat -c %s good) - 2)); do
    bad 'truncated or corrupt' < <(head -c "$size" good)
done
bad 'truncated or corrupt' < <(sed 's/"n2"/"n3"/' good)
bad 'truncated or corrupt' < <(cat good good)
bad 'newer format' < <(sed '1s/ 1 / 2 /' good)
bad 'field Name' < <(edited '.Name = "n2\nacl = off"')
bad 'field Join' < <(edited 'del(.Join)')
bad 'field CA' < <(edited '.CA = "junk"')
bad 'field App' < <(edited '.App = "../../x"')
bad 'not for this node' < <(edited ".Host = \"$NET.3\"")
bad 'lacks its key' < <(edited '.Certificate |= split("-----BEGIN PRIVATE")[0]')

note "invitations that do not fit"
edited '.Token = "11111111-2222-3333-4444-555555555555"' >expired
refused 'has expired' join_with expired m2
refused 'superseded' join_with superseded m2
# Only an attempt to bind is made with this documentation address.
raftkv cluster invite n3=192.0.2.3 --dir m1 >elsewhere 2>/dev/null || fail "invite"
refused 'n3=192.0.2.3 is not this machine' join_with elsewhere m2
invite 1 >renewal 2>/dev/null || fail "invite n1"
refused 'only renews' join_with renewal m2
[ -z "$(ls -A m2)" ] || fail "a refusal left $(ls -A m2)"
refused "is for n1 at $NET.1" join_with good m1
refused 'still responds' raftkv cluster invite "n1=$NET.2" --dir m1
refused 'n1 has the address' raftkv cluster invite "n2=$NET.1" --dir m1
cp -a m1/private stale
rm stale/encryption.keys
must encryption init stale/encryption.keys 2>/dev/null
refused 'lacks the key' invite 2 --private stale
refused 'use TLS' invite 2 --addr "http://$NET.1:8500"
expect_voters m1 n1

note "another cluster"
must cluster init "n2=$NET.2" --dir other >/dev/null
refused 'another cluster' join_with good other
raftkv cluster invite --app shop --dir m1 >app || fail "invite an app"
refused 'another cluster' join_with app other
refused 'certificate' invite 3 --addr "$NET.2" --timeout 1ms
# client.env offers its token only to its own nodes.
refused 403 on m1 kv put k v --addr "$NET.2" --ca other/ca.pem
! grep -q 'ACL not found' <(on m1 kv put k v --addr "$NET.2" --ca other/ca.pem 2>&1) || fail "the token was sent"
on m1 kv put k v --addr "$NET.1" || fail "no token for a listed node"
# A script that failed to obtain its own token must not get the management token.
RAFTKV_TOKEN='' refused 403 on m1 kv put k v
RAFTKV_TOKEN_FILE='' refused 403 on m1 kv put k v
# A user who may not read the default token is told to use sudo, but only where that token would apply.
without_sudo() { # ARGUMENT...
    RAFTKV_CLIENT_ENV=$WORK/m1/client.env "$RK_BUILD/raftkv" "$@"
}
chmod 000 m1/private
refused 'no token was sent: use sudo' without_sudo kv put k v
refused 'no token was sent: give one' without_sudo kv put k v --addr "$NET.2" --ca other/ca.pem
RAFTKV_TOKEN='' refused 'no token was sent: give one' without_sudo kv put k v
chmod 700 m1/private
mv m1/private m1/moved
refused 'm1/private/.* does not exist; check RAFTKV_TOKEN_FILE in .*client.env' on m1 kv put k v
RAFTKV_TOKEN='' refused 'no token was sent: give one' on m1 kv put k v
mv m1/moved m1/private
RAFTKV_CLIENT_ENV=/dev/null refused 403 raftkv kv put k v --addr "$NET.1" --ca m1/ca.pem
! grep CLIENT_ENV <(RAFTKV_CLIENT_ENV=m1/client.env raftkvd --check-config --config m1/raftkv.conf 2>&1) ||
    fail "raftkvd warns about a variable of raftkv"
wait_for 15 "a backup" has_backup other
machine_kill other
preview_with() { # KEY_FILE
    on m1 snapshot restore other/backups/*.rkb --dry-run --encryption-key-file "$1"
}
grep -q 'only if their numbers differ' <(preview_with other/encryption.keys) || fail "the dry run of another cluster"

note "join names what it waits for, and init refuses a member"
must cluster join --dir m2 <good >/dev/null
refused 'already joined' raftkv cluster init "n2=$NET.2" --dir m2
invite 3 >third 2>/dev/null || fail "invite n3"
on m1 member add absent "$NET.7:8300" --timeout 1ms >/dev/null 2>&1
# On a busy machine, the time can run out at an earlier step.
for seconds in 3 10 30; do
    ! join_with third m3 --timeout "$(scaled "$seconds")s" >/dev/null 2>said || fail "join did not wait"
    ! grep -q 'timed out waiting for .*"absent" is catching up' said || break
    [ "$seconds" -lt 30 ] || fail "join said: $(<said)"
done
on m1 member remove absent || fail "remove"
on m1 member add n3 "$NET.7:8300" --timeout 1ms >/dev/null 2>&1 # at a wrong address, which join corrects
join_with third m3 >/dev/null || fail "join after a timeout"

note "the first machine loses only its data"
machine_kill m1
mv m1/data lost
raftkv cluster invite "n1=$NET.1" --dir m1 --timeout 1m | raftkv cluster join --dir m1 >/dev/null || fail "replacing n1"
expect_voters m1 "n1 n2 n3"
[ "$(on m1 kv get k)" = v ] || fail "n1 has formed another cluster"

note "a removed member keeps its data"
on m1 member remove n3 || fail "remove"
refused 'was revoked|removed or replaced' join_with third m3
invite 3 >third 2>/dev/null || fail "invite n3"
refused 'removed or replaced' join_with third m3
[ ! -s refused.out ] || ! grep 'new certificate' refused.out || fail "a refusal reports a renewal"
refused "$NET.3:8500 is already in use" join_with third m4
[ -z "$(ls -A m4)" ] || fail "a refusal left $(ls -A m4)"

note "an invitation from before a key rotation"
machine_kill m3
must encryption rotate m1/encryption.keys >/dev/null 2>&1
cp m1/encryption.keys m2/
cp m1/encryption.keys m1/private/
on m1 reload --all --addr "$NET.1,$NET.2" >/dev/null || fail "reload"
tail -qn 1 other/encryption.keys m1/encryption.keys >both.keys
preview_with both.keys >/dev/null || fail "a dry run with the keys of two clusters"
refused 'lacks the encryption key' join_with third m4
[ -z "$(ls -A m4)" ] || fail "a refusal left $(ls -A m4)"
rm -r m3/data
invite 3 | raftkv cluster join --dir m3 >/dev/null 2>said && grep -q 'm3/encryption.keys lacks the key' said ||
    fail "no warning about the old key: $(<said)"
on m1 member remove n3 || fail "remove"

note "a renewal needs no quorum"
machine_kill m2
invite 1 --renew --days 9 | raftkv cluster join --dir m1 | input_has 'new certificate' || fail "--renew"
invite 1 --renew --days 3650 | raftkv cluster join --dir m1 --timeout "$(scaled 20)s" | input_has 'new certificate' ||
    fail "a certificate that would outlive the CA"
before=$(cksum m1/node.pem)
refused 'older than the certificate' join_with renewal m1
[ "$(cksum m1/node.pem)" = "$before" ] || fail "an old invitation replaced the key"
machines_finish
