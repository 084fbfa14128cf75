#!/bin/bash
# One invitation sets up a machine's services and its app. Repeating it leaves no further token, and revokes none that a
# machine holds.
# shellcheck source-path=SCRIPTDIR source=machines.sh
. "$(dirname "$0")/machines.sh"

# write FLAGS: stores a new invitation that `invite` has written to a pipe.
write() {
    local flags
    read -ra flags <<<"$1"
    raftkv cluster invite --dir m1 "${flags[@]}" 2>invited | cat >invitation || fail "invite $1: $(<invited)"
}

# use FOLDER [JOIN_FLAG...]: the proxy of mI listens on PORT + I.
use() {
    local port=()
    ! grep -q '"Grants"' invitation || port=(--port $((PORT + ${1#m})))
    raftkv cluster join --dir "$1" "${port[@]}" "${@:2}" <invitation
}

joins() {
    use "$@" >said 2>&1 || fail "join $*: $(<said)"
}

# pipe FOLDER INVITE_FLAGS [JOIN_FLAG...]
pipe() {
    write "$2"
    joins "$1" "${@:3}"
}

says() {
    grep -qE -- "$1" said || fail "expected '$1' in: $(<said)"
}

# at FILE STATUS METHOD PATH [CURL ARGUMENT...]: with the token in FILE.
at() {
    as "$(<"$1")" "$2" "$3" 1 "$4" --cacert m1/ca.pem "${@:5}"
}

accessor_of() {
    at "$1" 200 GET acl/token/self >&2
    jq -r .AccessorID <<<"$BODY"
}

# tokens_grew_by N: since the last call.
tokens_grew_by() {
    local before=$tokens
    tokens=$(on m1 acl token list --json | jq length)
    [ $((tokens - before)) = "$1" ] || fail "$((tokens - before)) further tokens instead of $1: $(<said)"
}

holds() {
    sort "$1/proxy.token" "$1/apps/shop.token" "$1/proxy.pid" "$1/proxy.env"
}

# shellcheck disable=SC2317 # wait_for calls it
shop_passes() {
    at m2/apps/shop.token 200 GET 'health/service/shop?passing'
    [ "$(jq -r '.[].Node.Node' <<<"$BODY")" = two ]
}

must cluster init "n1=$NET.1" --dir m1 --dns >/dev/null
root=m1/private/management.token
on m1 kv put shop.yaml 'color: blue' || fail "no key"
on m1 app set shop --layer shop.yaml >/dev/null || fail "no app"
at $root 200 PUT acl/policy -d '{"Name": "jobs", "Rules": "key_prefix \"jobs/\" { policy = \"write\" }"}'
ports_choose 12
tokens=$(on m1 acl token list --json | jq length)
all='--service=web --app=shop --local-checks --policy=jobs'

note "services and an app get separate tokens"
pipe m2 "$all" --node two
tokens_grew_by 2
grep -q '^raftkv-invitation 4 ' invitation || fail "an older join would give the app the proxy's token"
says 'answers DNS on 127.0.0.1:8600'
grep -qx RAFTKV_PROXY_DNS_LISTEN=127.0.0.1:8600 m2/proxy.env || fail "no DNS"
! grep -E 'warning|default token' said || fail "a needless warning"
at m2/proxy.token 403 GET app/shop
at m2/proxy.token 403 PUT agent/service/register -d '{"Name": "shop"}'
at m2/proxy.token 200 PUT kv/jobs/a
at m2/apps/shop.token 403 PUT agent/service/register -d '{"Name": "web"}'
at m2/apps/shop.token 403 PUT kv/jobs/a
at m2/apps/shop.token 403 PUT acl/machine -d '{"Node": "free"}'

note "commands need no flags"
on m2 service register web --port 80 >/dev/null || fail "cannot register"
RAFTKV_CLIENT_ENV=m2/client.env raftkv app run shop --port $((PORT + 11)) --check "http://127.0.0.1:$((PORT + 11))/" -- \
    python3 -m http.server --bind 127.0.0.1 $((PORT + 11)) >app.log 2>&1 &
app=$!
RAFTKV_CLIENT_ENV=m2/client.env raftkv lock locks/web/job -- sh -c 'touch locked && exec tail -f /dev/null' &
lock=$!
CHILDREN+=("$app" "$lock")
wait_for 30 "the app's local check" shop_passes
wait_for 30 "the lock" test -e locked
at $root 200 GET kv/locks/web/job
holder=$BODY

note "repeating the pipe or the file changes nothing"
before=$(holds m2)
for flags in "$all" --app=shop '--policy=jobs --service=web'; do
    pipe m2 "$flags"
    says 'Kept the token'
    joins m2
    tokens_grew_by 0
    ! grep -E 'DNS|warning|token delete' said || fail "needless output"
done
says "$(accessor_of m2/proxy.token)"
[ "$(holds m2)" = "$before" ] || fail "the machine has changed"
at $root 200 GET kv/locks/web/job
[ "$BODY" = "$holder" ] || fail "the lock has changed"
kill -0 "$app" "$lock" || fail "a program has exited"
shop_passes || fail "the app's check fails"
kill "$app" "$lock"
wait "$app" "$lock"

note "a discarded invitation changes no other machine"
for flags in "$all" --app=shop; do
    pipe m2 "$flags"
    refused 'discarded by a machine' use m3 --timeout 1m
    [ -z "$(ls -A m3)" ] || fail "the machine has $(ls -A m3)"
done
pipe m2 "$all"
refused 'discarded by a machine' use m2 --node other
refused 'discarded by a machine' use m2 --new-token
[ "$(holds m2)" = "$before" ] || fail "the machine has changed"

note "an invitation that another machine has used stays valid"
pipe m3 "$all" --node three
joins m3
joins m2
says "invitation's token stays valid.*$(accessor_of m3/proxy.token)"
says "invitation's token stays valid.*$(accessor_of m3/apps/shop.token)"
tokens_grew_by 2
pipe m4 --app=shop
joins m5
joins m2
cmp m4/apps/shop.token m5/apps/shop.token || fail "two new machines cannot share an invitation"
at m4/apps/shop.token 200 GET app/shop
tokens_grew_by 1

note "an app's invitation in a file serves old and new machines in any order"
raftkv cluster invite --dir m1 --app=shop >invitation 2>invited || fail "invite: $(<invited)"
joins m2
joins m11
at m11/apps/shop.token 200 GET app/shop
tokens_grew_by 1

note "a clone and its original are invited again"
cp -a m2 m6 && rm m6/proxy.pid && sed -i 's|/m2/|/m6/|' m6/client.env
cp m6/proxy.token cloned.token
pipe m2 "$all"
at m6/proxy.token 200 GET kv/jobs/a
pipe m6 "$all" --node six
says "previous token stays valid.*$(accessor_of m2/proxy.token)"
tokens_grew_by 1
for machine in m2 m6; do
    on $machine lock locks/web/job -- true || fail "$machine cannot lock"
    at $machine/apps/shop.token 200 GET app/shop
done

note "another name, other grants and --new-token each take the new token"
pipe m2 "$all" --node renamed
tokens_grew_by 1
all="$all --service=mail"
pipe m2 "$all"
tokens_grew_by 1
at m2/proxy.token 200 PUT agent/service/register -d '{"Name": "mail"}'
pipe m2 "--service=mail ${all% *}"
tokens_grew_by 0
pipe m2 "$all" --new-token
tokens_grew_by 2
! cmp -s m2/apps/shop.token m6/apps/shop.token || fail "the app has kept its token"
at cloned.token 200 GET kv/jobs/a
pipe m4 '--app=shop --policy=jobs'
tokens_grew_by 1
on m4 kv put jobs/b 1 || fail "the app lacks its policy"
at m5/apps/shop.token 200 GET app/shop

note "a revoked token is replaced, and DNS stays off"
on m1 acl token delete "$(accessor_of m2/proxy.token)" || fail "cannot revoke"
sed -i /DNS_LISTEN/d m2/proxy.env
pipe m2 "$all"
tokens_grew_by 0
on m2 lock locks/web/job -- true || fail "the new token does not work"
! grep DNS m2/proxy.env said || fail "DNS is on again"

note "an app's machine gets services"
pipe m5 '--service=web --app=shop' --node five
tokens_grew_by 1
on m5 lock locks/web/job -- true || fail "the default token is still the app's"
[ "$(on m5 app run shop --job --timeout 1m -- printenv COLOR)" = blue ] || fail "the app does not run"

note "a group's invitation is never discarded"
pipe m7 '--service=web --host-prefix=web-'
pipe m7 '--service=web --host-prefix=web-'
says "Kept the token"
says "invitation's token stays valid"
joins m8
tokens_grew_by 2

note "a member's proxy serves no DNS, and a machine whose proxy does becomes a member"
pipe m1 --service=web --node first
! grep DNS m1/proxy.env said || fail "a member's proxy serves DNS"
invite 3 >invitation
refused 'needs an invitation with --service or --app' use m3 --new-token
joins m3
grep -qx "dns-listen = $NET.3:8600" m3/raftkv.conf || fail "the member may need the proxy's port"

note "an app's machine joins without the cluster"
write --app=shop
machine_kill m1
joins m9
says 'does not respond'
grep -qF "$(<m9/apps/shop.token)" invitation || fail "the machine has no token"
before=$(holds m2)
joins m2
says 'keeps its token'
[ "$(holds m2)" = "$before" ] || fail "a token that may be discarded has replaced one that works"
machines_finish
