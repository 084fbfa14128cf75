#!/bin/bash
# A cluster from the three commands runs for nine years of a shifted clock with nothing but restarts. Then the third
# machine's backup restores it, and doctor's remedies run as printed.
# shellcheck disable=SC2015,SC2317 # `fail` follows any failure, and helpers call the functions
# shellcheck source-path=SCRIPTDIR source=machines.sh
. "$(dirname "$0")/machines.sh"

shim=$(dirname "$(command -v raftkv)")/tests/integration/faults/shim.so
[ "$SLOW" = 1 ] && [ -f "$shim" ] || skip "the shim cannot be loaded"
# Low limits are reached within the test.
export RAFTKV_BACKUP_KEEP=2 RAFTKV_AUDIT_LOG_MAX_SIZE=1KiB RAFTKV_SNAPSHOT_ENTRIES=20 RAFTKV_TRAILING_ENTRIES=10
head -c 128K /dev/urandom >bulk
head -c 88 /dev/zero >clock

# day_set DAYS: sets how far the wall clock is ahead; see faults/shim.h.
day_set() {
    python3 -c 'import ctypes, mmap, os, sys
ctypes.c_int64.from_buffer(mmap.mmap(os.open("clock", os.O_RDWR), 0), 8).value = int(sys.argv[1]) * 86400 * 10**6' "$1"
}

raftkv() {
    LD_PRELOAD=$shim RK_SHIM=$WORK/clock command raftkv "$@"
}

pipe() {
    raftkv cluster invite "n$1=$NET.$1" --dir n1 --timeout 1m "${@:2}" | raftkv cluster join --dir "n$1" --timeout 1m >/dev/null ||
        fail "the pipe for n$1"
}

restart() {
    machine_kill "$1"
    LD_PRELOAD=$shim RK_SHIM=$WORK/clock setsid -f raftkvd --config "$(realpath "$1")/raftkv.conf" >>"$1/raftkvd.log" 2>&1
}

# Other tests may slow down the disk.
is_healthy() {
    on n1 doctor --json >report
    jq -e '.complete and all(.findings[]; .severity == "notice" or .kind == "slow-disk")' report >/dev/null
}

newest_backup() {
    printf '%s\n' "$1"/backups/*.rkb | tail -n 1
}

has_backup_of() {
    raftkv kv grep "$2" --from-snapshot "$(newest_backup "$1")" --encryption-key-file n1/private/encryption.keys >/dev/null 2>&1
}

has_applied() {
    [ "$(on n1 kv get k3 --stale --addr "$NET.$1")" = "$2" ]
}

# Adds 3 MiB to the log. The condition fails, so the key history, whose own limit is 32 MiB, does not grow.
log_fill() {
    curl -skf --fail-early -H "X-Consul-Token: $(<n1/private/management.token)" -X PUT --data-binary @bulk \
        "https://$NET.1:8500/v1/kv/bulk[1-24]?cas=1" >/dev/null
}

is_bounded() {
    [ "$(du -sm --apparent-size --exclude ballast "$1/data" | cut -f 1)" -lt 24 ] || return 1
    [ "$(find "$1/backups" -type f | wc -l)" = 2 ] && [ -z "$(find "$1"/{audit.log*,raftkvd.log} -size +1024k)" ]
}

finds() {
    on n1 doctor --json >report
    jq -er --arg kind "$1" 'first(.findings[] | select(.kind == $kind) | .remedy | select(contains("`")))' report >remedy
}

# follow KIND: runs the commands of the first such finding.
follow() {
    wait_for 30 "the finding $1" finds "$1"
    eval "$(jq -Rr '[scan("`([^`]*)`")[]] | join(" && ")' remedy)" >/dev/null || fail "the remedy: $(<remedy)"
}

raftkv cluster init "n1=$NET.1" --dir n1 --timeout 1m >/dev/null || fail "init"
pipe 2
pipe 3
[ ! -e n1/backup.env ] && ! on n1 acl token list | grep -i backup || fail "there is a token for backups"
truncate -s 16M n3/{raftkvd,audit}.log
for year in 1 2 3 4 5 6 7 8 9; do
    note "year $year"
    wait_for 30 "large writes" log_fill
    for i in 1 2 3; do
        wait_for 30 "a write" on n1 kv put "k$i" "year-$year" --addr "$NET.$i"
    done
    for i in 1 2 3; do # each member takes only one backup after the jump
        wait_for 30 "n$i to apply the writes" has_applied "$i" "year-$year"
    done
    day_set $((year * 365))
    for i in 1 2 3; do
        wait_for 30 "the backup of n$i" has_backup_of "n$i" "year-$year"
    done
    [ $((year % 3)) != 0 ] || restart "n$((year / 3))"
    wait_for 30 "a healthy cluster" is_healthy
done
for i in 1 2 3; do
    wait_for 30 "the files of n$i to be within their limits" is_bounded "n$i"
done

note "only the third machine's backup and the private folder are left"
cp -a n1/private kept
cp "$(newest_backup n3)" last.rkb
for i in 1 2 3; do
    machine_kill "n$i"
    rm -r "n$i"
done
raftkv cluster init "n1=$NET.1" --restore last.rkb --private kept --dns --dir n1 --timeout 1m >/dev/null || fail "the restore"
pipe 2
pipe 3 --days 8
[ "$(on n1 kv get k1 --addr "$NET.3")" = year-9 ] || fail "the data was not restored"
wait_for 30 "a healthy cluster" is_healthy

note "remedies"
day_set $((9 * 365 + 7))
wait_for 30 "the warning" finds certificate-expiring
day_set $((9 * 365 + 9))
is_unready() {
    curl -s "http://$NET.3:8500/readyz" | input_has 'certificate for clients has expired'
}
wait_for 30 "n3 to be unready" is_unready
follow certificate-expired
wait_for 30 "a healthy cluster" is_healthy
machine_kill n2
follow unreachable
wait_for 30 "a healthy cluster" is_healthy
echo 00000000-1111-2222-3333-444444444444 >n2/dns.token
follow dns-token-invalid
wait_for 30 "a healthy cluster" is_healthy
raftkv encryption rotate n1/encryption.keys >/dev/null 2>&1 || fail "the rotation"
tee n[23]/encryption.keys <n1/encryption.keys >/dev/null
on n1 reload --all >/dev/null || fail "the reload"
follow private-keys
wait_for 30 "a healthy cluster" is_healthy
day_set 3600
wait_for 30 "the warning about the CA" grep -q 'event=certificate_expires_soon.*setting=tls-ca' n1/raftkvd.log
warns_without_a_token() {
    on n2 doctor --json | jq -s -e 'any(.[].findings[]; .kind == "certificate-expiring")' >report
    grep -q true report
}
wait_for 30 "the warning without a token" warns_without_a_token
curl -s -k -H "X-Consul-Token: $(<kept/management.token)" "https://$NET.1:8500/metrics" >metrics
[ "$(awk '/^raftkv_tls_certificate_expiry/ { end = $2 } /^raftkv_tls_certificate_renewal/ { print (end - $2) / 86400 }' metrics)" = 90 ] ||
    fail "$(grep ^raftkv_tls metrics)"
machines_finish
