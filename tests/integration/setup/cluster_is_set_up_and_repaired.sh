#!/bin/bash
# `raftkv cluster` creates a secured cluster, grows it to five, replaces the first machine from an early copy of the
# private folder, and renews certificates. No acknowledged write is lost.
# shellcheck disable=SC2015,SC2317 # `fail` follows any failure, and helpers call the functions
# shellcheck source-path=SCRIPTDIR source=machines.sh
. "$(dirname "$0")/machines.sh"

umask 0 # the modes must not depend on it
must cluster init "n1=$NET.1" --dir m1 --dns >init.out
grep -q "Keep a copy of .*/m1/private" init.out || fail "no advice to copy the private folder"
cp -a m1/private copy
export CURL_CA_BUNDLE=$WORK/copy/ca.pem
admin=$(<copy/management.token)

# The load has no token.
http PUT "$(url 1)/v1/kv/load/x" -d x
expect_status 403
echo 'key_prefix "load" { policy = "write" }' | on m1 acl policy create load - >/dev/null || fail "no policy"
on m1 acl token update anonymous --policy load || fail "no anonymous access"
COUNT=5
writers_start load 2 20

for group in 2 '3 4' 5; do # n3 and n4 join at the same time
    joins=()
    for i in $group; do
        invite "$i" >invitation || fail "invite n$i"
        text=$(<invitation)
        raftkv cluster join --dir "m$i" <<<"$text" >"join$i.out" &
        joins+=($!)
    done
    wait "${joins[@]}"
    for i in $group; do
        grep -qx "n$i is a voter." "join$i.out" || fail "join said: $(<"join$i.out")"
    done
    writers_advance load 5
done
expect_voters m1 "n1 n2 n3 n4 n5"

note "defaults"
wait_for 15 "a member that joined later" on m2 kv put load/x y --addr "$NET.5"
mkdir shell
sed "s/^RAFTKV_ADDR=.*/RAFTKV_ADDR=$NET.1/; s/^R/export R/" m1/client.env >shell/client.env
wait_for 15 "the refreshed addresses" eval "on shell member list >/dev/null && grep -q '^export .*$NET.5' shell/client.env"
sed -i /^export.RAFTKV_ADDR/d shell/client.env
on shell acl policy list --addr "https://$NET.1:8500" >/dev/null || fail "a file without an address is ignored"

note "secrets"
for secret in "$admin" "$(sed -n 2p copy/ca-key.pem)"; do
    ! grep -rqF -- "$secret" invitation m[2-5] m1/{*.token,*.env,*.pem,*.conf} || fail "a secret has left the folder"
done
[ "$(stat -c %a invitation m1/private/* m[12]/{node.pem,encryption.keys,dns.token} | sort -u)" = 600 ] &&
    [ "$(stat -c %a m1/private)" = 700 ] || fail "modes: $(ls -lR invitation m1 m2)"
token=$(tail -n 1 invitation | jq -r .Token)
as "$token" 403 GET 1 kv/other
as "$token" 403 GET 1 snapshot
as "$token" 403 PUT 1 acl/token -d '{}'
for i in 1 5; do
    [ "$(node_field $i '[.tls.client, .tls.peer, .acl.default_policy, .encryption.key] | join(" ")')" = \
        "require require deny 1" ] || fail "n$i is not secured: $(node_field $i .)"
    as "$(<m$i/dns.token)" 200 GET $i catalog/nodes
    expect_body '"n1"'
    grep -qx "dns-listen = $NET.$i:8600" m$i/raftkv.conf || fail "n$i has no DNS address"
    (: <>"/dev/tcp/$NET.$i/8600") || fail "n$i does not serve DNS"
done
grep -q load m1/audit.log || fail "no audit log"

note "a machine for programs"
on m1 kv put shop.yaml 'color: blue' && on m1 app set shop/prod --layer shop.yaml >/dev/null || fail "no app"
raftkv cluster invite --app shop/prod --dir m1 | raftkv cluster join --dir m7 >/dev/null || fail "the app's machine"
[ "$(on m7 app run shop/prod --job --timeout 1m -- printenv COLOR)" = blue ] || fail "the app does not run"
refused 403 on m7 kv put shop.yaml x
[ "$(cd m7 && find . -type f -printf '%p %m\n' | sort | xargs)" = \
    "./apps/shop/prod.token 600 ./ca.pem 644 ./client.env 644" ] || fail "the app's machine has $(find m7)"
raftkv cluster invite --app shop/prod --dir m1 2>said | raftkv cluster join --dir m7 >again.out &&
    ! grep -E 'warning|default token' said again.out || fail "a needless warning"
raftkv cluster invite --app shop/prdo --dir m1 2>said | raftkv cluster join --dir m7 >again.out &&
    grep -q 'shop/prdo does not exist' said && grep -q -- "--token-file '.*/prdo.token'" again.out ||
    fail "a second app, which does not exist: $(cat said again.out)"

note "the first machine is lost"
machine_kill m1
mv m1 lost
mkdir m1
cp -a copy m1/private
refused 'belongs to an existing cluster' raftkv cluster init "n1=$NET.1" --dir m1
refused 'pass --addr' raftkv cluster invite "n1=$NET.1" --private copy --timeout 1ms
raftkv cluster invite "n1=$NET.1" --private copy --addr "$NET.3" --timeout 1m | raftkv cluster join --dir m1 >/dev/null ||
    fail "replacing n1"
expect_voters m1 "n1 n2 n3 n4 n5"
wait_for 15 "a backup" has_backup m1
writers_advance load 5

note "a dead member moves to another address"
machine_kill m5
raftkv cluster invite "n5=$NET.6" --private copy | raftkv cluster join --dir m6 >/dev/null || fail "replacing n5"
CLIENT[5]=${CLIENT[6]}
expect_voters m1 "n1 n2 n3 n4 n5"

! grep level=error m?/raftkvd.log || fail "an ordinary join logged an error"

note "a node that is too old"
invite 7 >invitation7 || fail "invite n7"
previous_level=$(awk '!/^#/ { print $3; exit }' "$TESTS_DIR/releases.txt")
RAFTKV_FEATURE_LEVEL_MAX=$previous_level refused 'n7: it is too old' raftkv cluster join --dir m7 --timeout "$(scaled 10)s" <invitation7
on m1 member remove n7 || fail "remove n7"
machine_kill m7

note "renewals"
members=$(on m1 member list --json | jq -c 'map(.id)')
pid=$(node_pids m2)
for i in 2 3; do
    before=$(node_field $i .tls.expires)
    [ $i = 2 ] || machine_kill m3 # silent, but it still has its data
    invite $i --days 30 >invitation$i || fail "invite n$i again"
    must cluster join --dir m$i <invitation$i >/dev/null
    [[ $(node_field $i .tls.expires) < $before ]] || fail "n$i has its old certificate"
done
[ "$(tail -n 1 invitation2 | jq -c keys)" = '["Addresses","CA","Certificate","DNSToken","Host","Name"]' ] ||
    fail "a renewal holds too much"
grep -q "$NET.6:8500" m2/client.env && ! grep -q "$NET.5:8500" m2/client.env || fail "n2 has old addresses"
[ "$(node_pids m2)" = "$pid" ] || fail "the renewal restarted n2"
[ "$(on m1 member list --json | jq -c 'map(.id)')" = "$members" ] || fail "a renewal changed the members"

writers_stop load
load_verify load 1
has_all() {
    "$KVLOAD" verify --node "$(url "$1")" --in load.acks --stale >/dev/null 2>&1
}
for i in 1 2 3 4 5; do
    wait_for 10 "n$i has every write" has_all $i
done
on m1 status >/dev/null || fail "status without variables"
machines_finish
