#!/bin/bash
# The script behind raftkv-backup.timer, run with the unit's settings, keeps the newest backups. It deletes
# nothing after a failure, and never a file that it did not name.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

deploy=$TESTS_DIR/../deploy
store="$WORK/back ups"
read -ra defaults < <(sed -n 's/^Environment=\(BACKUP_.*\)/\1/p' "$deploy/raftkv-backup.service")

backup() { # VARIABLE=VALUE...
    env "${defaults[@]}" PATH="$RK_BUILD:$PATH" RAFTKV_ADDR="$(url 1)" BACKUP_DIR="$store" "$@" \
        "$deploy/raftkv-backup" >"$WORK/out" 2>&1
}

fails_and_keeps_all() { # MESSAGE VARIABLE=VALUE...
    local before
    before=$(ls "$store")
    ! backup "${@:2}" || fail "succeeded with ${*:2}"
    grep -q "$1" "$WORK/out" || fail "$(cat "$WORK/out")"
    [ "$(ls "$store")" = "$before" ] || fail "a failed run changed the directory: $(ls "$store")"
}

cluster_new 1
cluster_start
put 1 a 1
mkdir "$store"
touch "$store"/raftkv-202001{01..20}T000000Z.rkb "$store/raftkv-before-upgrade.rkb"
touch -d '3 days ago' "$store/raftkv-20200101T000000Z.rkb.part-1"

for keep in 0 -1 010 two ''; do
    fails_and_keeps_all "BACKUP_KEEP must be" BACKUP_KEEP=$keep
done
fails_and_keeps_all "BACKUP_DIR must" BACKUP_DIR="$WORK/missing"

backup || fail "$(cat "$WORK/out")"
kept=("$store"/raftkv-2*)
[ ${#kept[@]} -eq 14 ] || fail "kept ${kept[*]}"
[ "${kept[0]}" = "$store/raftkv-20200108T000000Z.rkb" ] || fail "the oldest backup is ${kept[0]}"
[ -e "$store/raftkv-before-upgrade.rkb" ] || fail "a renamed backup was deleted"
[ "$(stat -c %a "${kept[13]}")" = 600 ] || fail "others can read the backup"
put 1 a 2
"$RK_BUILD/raftkv" --addr "$(url 1)" snapshot restore "${kept[13]}" >/dev/null || fail "restore"
expect_get 1 a 1

note "after the clock was set back, the new backup survives"
touch "$store/raftkv-29990101T000000Z.rkb"
backup BACKUP_KEEP=1 || fail "$(cat "$WORK/out")"
kept=("$store"/raftkv-2*)
[ ${#kept[@]} -eq 1 ] || fail "kept ${kept[*]}"
"$RK_BUILD/raftkv" snapshot verify "${kept[0]}" >/dev/null || fail "the new backup was deleted"

touch "$store"/raftkv-202001{01..03}T000000Z.rkb
node_stop 1
fails_and_keeps_all "no old backups were deleted" BACKUP_KEEP=1
finish
