#!/bin/bash
# Repeating `raftkv cluster init` or the pipe gives what the arguments say, keeps the rest, or refuses.
# shellcheck disable=SC2015,SC2317 # `fail` follows any failure, and helpers call the functions
# shellcheck source-path=SCRIPTDIR source=machines.sh
. "$(dirname "$0")/machines.sh"

init() { # [,NAMES [FLAG...]]
    raftkv cluster init "n1=$NET.1${1:-}" --dir m1 --timeout 1m "${@:2}" >/dev/null
}

pipe() { # I [,NAMES [FLAG...]]
    raftkv cluster invite "n$1=$NET.$1${2:-}" --dir m1 --timeout 1m "${@:3}" >"invitation$1" &&
        raftkv cluster join --dir "m$1" --timeout 1m <"invitation$1" >/dev/null
}

has_name() { # I NAME
    curl -s -o /dev/null --noproxy '*' --cacert m1/ca.pem --connect-to "::$NET.$1:" "https://$2:8500/healthz"
}

export CURL_CA_BUNDLE=$WORK/m1/ca.pem
init ,a.test && pipe 2 ,a.test,127.0.0.99 || fail "the set-up"
for i in 1 2; do
    [[ $(node_field $i .tls.expires) > $(date -u -d '3648 days' +%F) ]] || fail "n$i expires before the CA"
done

note "names"
sed -i /^backup-dir/d m[12]/raftkv.conf
init '' --days 825 && has_name 1 a.test || fail "init has dropped a name"
[[ $(node_field 1 .tls.expires) < $(date -u -d '827 days' +%F) ]] || fail "init has ignored --days"
init ,b.test && has_name 1 b.test && ! has_name 1 a.test || fail "init has ignored the new name"
pipe 2 && pipe 2 '' --renew && has_name 2 a.test && has_name 2 127.0.0.99 || fail "the pipe has dropped a name"
pipe 2 ,b.test && has_name 2 b.test && ! has_name 2 a.test || fail "the pipe has ignored the new name"
machine_kill m2
refused "as n2=$NET.2,b.test" pipe 2 '' --renew
pipe 2 ,b.test --renew || fail "the suggested operand"

note "DNS, whose restarts also apply edited settings"
printf '%s\n' 'max-value-size = 64KiB' 'trusted-proxies = 127.0.0.98' | tee -a m[12]/raftkv.conf >/dev/null
echo 'max-txn-ops = many' >>m1/raftkv.conf
refused 'raftkvd rejects' init '' --dns
! is_stopped m1 || fail "init has stopped a node that cannot start again"
sed -i 's/= many/= 77/' m1/raftkv.conf
init '' --dns && pipe 2 || fail "adding DNS"
for i in 1 2; do
    (: <>"/dev/tcp/$NET.$i/8600") || fail "n$i does not serve DNS"
    rm -f "m$i"/backups/*.rkb
    wait_for 30 "a backup of n$i" has_backup "m$i"
done

note "a new member gets the shared settings"
pipe 3 || fail "the pipe for n3"
grep -qx 'max-value-size = 64KiB' m3/raftkv.conf && grep -qx 'trusted-proxies = 127.0.0.98' m3/raftkv.conf &&
    ! grep -qE '^(max-txn-ops|max-key-size|max-connections|max-state-size|feature-level-max)' m3/raftkv.conf || fail "n3 has $(<m3/raftkv.conf)"
accessor=$(on m1 acl token list --json | jq -r '.[] | select(.Description | test("Invitation of n3")).AccessorID')
on m1 acl token delete "$accessor" || fail "no token for n3"
joins_again() {
    raftkv cluster join --dir m3 <invitation3 | input_has 'already a member'
}
wait_for 30 "join with a used invitation" joins_again

note "a wildcard address"
# The node does not restart, because it would take the port of other tests.
sed -i 's/^client-listen = .*/client-listen = 0.0.0.0:8500/' m3/raftkv.conf
pipe 3 && ! grep -F 0.0.0.0 m3/client.env || fail "the renewal"

note "address lists"
lists() { # FOLDER NUMBERS ARGUMENT...
    on "$1" "${@:3}" >/dev/null 2>&1
    [ "$(grep -o '.:8500' "$1/client.env" | cut -c 1 | sort | xargs)" = "$2" ]
}
learns_after_a_day() {
    touch -d '2 days ago' m2/client.env
    lists m2 '1 2 3' kv get k
}
invite 7 >unused || fail "invite"
wait_for 30 "the unused address to go" lists m1 '1 2 3' reload --all
! grep -F "$NET.7:" m1/private/addresses || fail "the private folder keeps the unused address"
wait_for 30 "n2 to learn of n3" learns_after_a_day

note "tokens"
for machine in web1 web2; do
    raftkv cluster invite --app shop --machine $machine --dir m1 >unused 2>said || fail "invite $machine"
done
on m1 acl token delete "$(sed -n 's/.*acl token delete //p' said)" || fail "invite said: $(<said)"
on m1 member remove n2 2>said && grep -q 'certificate of n2' said || fail "remove said: $(<said)"
on m1 acl token list >tokens
grep -q 'web1, which runs shop' tokens && grep -q 'of n7' tokens && ! grep -E 'web2|of n2' tokens || fail "$(<tokens)"
wait_for 30 "the removed address to go" lists m1 '1 3' status

note "a member whose name is the ID of another"
id=$(node_field 1 .id)
raftkv cluster invite "$id=$NET.4" --dir m1 --timeout 1m | raftkv cluster join --dir m4 --timeout 1m >/dev/null || fail "the pipe"
on m1 member remove "$id" 2>said && grep -q "revoked.*Invitation of $id " said && ! grep -w n1 said || fail "remove said: $(<said)"

note "a management token that the cluster does not know"
mv m1/private/management.token kept.token
(umask 077 && echo 99999999-9999-4999-8999-999999999999 >m1/private/management.token)
refused 'does not know the token in .*m1/private/management.token' init
refused 'does not know the token in .*m1/private/management.token' raftkv cluster invite "n9=$NET.9" --dir m1
mv kept.token m1/private/management.token
init || fail "init with the right token"
machines_finish
