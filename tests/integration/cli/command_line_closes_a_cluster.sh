#!/bin/bash
# Sets up three nodes with TLS and ACLs using only raftkv, and checks its messages when access is denied.
# shellcheck disable=SC2317 # conditions are called by name
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$RK_BUILD:$PATH
cd "$WORK" || exit 1

says() { # STATUS PATTERN ARGUMENT...
    local said status
    said=$(raftkv "${@:3}" 2>&1)
    status=$?
    [[ $status == "$1" && $said =~ $2 ]] || fail "raftkv ${*:3}: $status, no '$2' in: $said"
}

succeeds() {
    raftkv "$@" >/dev/null 2>&1
}

# The command waits only a second for each node, which a busy machine can exceed.
addresses_are_shown() {
    local said
    said=$(raftkv status 2>&1) && [[ $said =~ operator:read.*n3\ +require ]]
}

all_are_shown() {
    [ "$(raftkv status | grep -cE '^n. +require +require +require +2')" = 3 ]
}

status_has_hint() {
    [[ $(raftkv app status shop) == *Hint:*'must listen on --port'* ]]
}

sessions_are() {
    [ "$(raftkv session list --json | jq length)" = "$1" ]
}

must tls init
must tls cert n1 n2 n3
must tls cert --client admin
must tls init --dir other
cluster_new 3 --tls-ca ca.pem --peer-tls require --client-tls require --client-certs require --acl on
for i in 1 2 3; do
    EXTRA[$i]="--tls-cert n$i.pem --tls-key n$i-key.pem"
    node_start $i
done
export RAFTKV_ADDR=${CLIENT[1]},${CLIENT[2]},${CLIENT[3]}
export RAFTKV_CA=ca.pem RAFTKV_CERT=admin.pem RAFTKV_KEY=admin-key.pem
for i in 1 2 3; do
    wait_for 30 "n$i is ready" succeeds status --check --addr "${CLIENT[$i]}"
done

says 1 'requires TLS' kv get a --ca= --cert= --key=
says 1 'not from a trusted CA' service run web --port 1 --ca other/ca.pem -- true
says 1 'nothing was written.*requires a client certificate' kv put a b --cert= --key=
says 1 'peer port' kv get a --addr "${PEER[1]}" --cert= --key=
says 1 'use its client port' kv get a --addr "http://${PEER[1]}" --ca= --cert= --key=
says 1 'its matching key' kv get a --key n1-key.pem
says 1 'not valid for this host' kv get a --addr "other.localhost:${CLIENT[1]#*:}"
says 1 'no token was sent' kv get a
wait_for 30 "the status without a token" addresses_are_shown

export RAFTKV_TOKEN_FILE=admin.token
must acl bootstrap >admin.token
says 1 acl-bootstrap-reset acl bootstrap
wait_for 30 "the TLS of all members" all_are_shown
acl=$(curl -sS --noproxy '*' --cacert ca.pem --cert admin.pem --key admin-key.pem \
    "https://${CLIENT[1]}/v1/status/node" | jq -c .acl)
[ "$acl" = '{"enabled":true,"default_policy":"deny"}' ] || fail "n1 says of tokens: $acl"
wait_for 30 "every node knows the token" succeeds reload
says 0 '(reloaded.*){3}' reload
must snapshot save backup

printf '\xef\xbb\xbfkey_prefix "app/" {\r\n  policy = "write"\r\n}' >app.hcl
must acl policy create app app.hcl --description 'the shop'
must acl token create --policy app --expires-in 1h >app.token
must kv put app/a b --token-file app.token
must kv put other b
says 3 'may not read are omitted' kv export --token-file app.token
says 1 'no token was sent' kv export --token=
says 1 'no token was sent' env app --once --token= -- true
says 1 'key:write.*use another token' kv put a b --token-file app.token
{ must acl policy read app && echo 'session_prefix "" { policy = "write" }'; } | must acl policy update app -
says 0 'app.*the shop' acl policy list
accessor=$(must acl token read --token-file app.token --json | jq -r .AccessorID)
must acl token update "$accessor" --description till
says 0 "$accessor.app.2[^ ]*.till" acl token list
must acl token update anonymous --policy app
says 0 '^b$' kv get app/a --token=
must acl token update anonymous --no-policies
says 1 'no token was sent' kv get app/a --token=

# Run an app under the wrong name, and then with a port on which its program does not listen.
must app set shop --layer app/
wait_for 30 "app identities are available" succeeds acl token create --app shop
must acl token create --app shop >shop.token
says 0 'the app shpo does not exist' acl token create --app shop --app shpo
[[ $(raftkv acl token create --app shop 2>&1) != *'does not exist'* ]] || fail "a warning for an existing app"
says 1 "check the app's name" app run shpo --port 0 --token-file shop.token -- true
says 1 'no token was sent' app run shop --port 0 --token= -- true
status_has_hint && fail "an app without instances has a hint"
ports_choose 1
raftkv app run shop --port "$PORT" --check tcp --interval 1s --timeout 30s --token-file shop.token -- tail -f /dev/null &
CHILDREN+=($!)
wait_for 30 "the status explains the refused check" status_has_hint
kill "${CHILDREN[@]}"
wait "${CHILDREN[@]}"
CHILDREN=()

# Revoke the token of a lock holder and a waiter. Both must exit and report why.
for who in holder waiter; do
    timeout 300 raftkv lock app/lock --ttl 10s --token-file app.token -- \
        sh -c 'touch held; exec tail -f /dev/null' 2>$who.err &
    CHILDREN+=($!)
    wait_for 30 "the lock is held" test -e held
done
wait_for 30 "both have a session" sessions_are 2
must acl token delete "$accessor"
wait "${CHILDREN[@]}"
CHILDREN=()
for who in holder waiter; do
    grep -q 'unknown, deleted or expired' $who.err || fail "the $who: $(cat $who.err)"
done

must acl policy delete app
says 1 404 acl policy read app
says 0 restored snapshot restore backup
finish
