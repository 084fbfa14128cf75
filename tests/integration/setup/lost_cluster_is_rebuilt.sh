#!/bin/bash
# A cluster that has lost every member is rebuilt from a backup and its private folder, and takes a new member.
# shellcheck source-path=SCRIPTDIR source=machines.sh
. "$(dirname "$0")/machines.sh"

raftkv cluster init "n1=$NET.1" --dir m1 --timeout 1m >/dev/null || fail "init"
on m1 kv put kept v || fail "no write"
on m1 snapshot save backup.rkb >/dev/null || fail "no backup"
on m1 kv put later v || fail "no write after the backup"
machine_kill m1
mv m1/private private
rm -r m1

raftkv cluster init "n1=$NET.1" --restore backup.rkb --private private --dir m1 --timeout 1m >/dev/null || fail "the rebuild"
invite 2 --timeout 1m | raftkv cluster join --dir m2 --timeout 1m >/dev/null || fail "the join"
keys=$(RAFTKV_ADDR=https://$NET.2:8500 on m1 kv list)
[ "$keys" = kept ] || fail "the new member has the keys '$keys'"
machines_finish
