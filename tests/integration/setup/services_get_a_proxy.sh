#!/bin/bash
# `cluster invite --service` starts a proxy whose token suffices for Consul's clients, and for nothing more.
# shellcheck source-path=SCRIPTDIR source=machines.sh
. "$(dirname "$0")/machines.sh"

# pipe FOLDER INVITE_FLAGS [JOIN_FLAG...]
pipe() {
    local flags
    read -ra flags <<<"$2"
    raftkv cluster invite --dir m1 "${flags[@]}" >invitation && raftkv cluster join --dir "$1" "${@:3}" <invitation
}

# gets STATUS METHOD PATH [CURL ARGUMENT...]: through the proxy at PORT, without a token.
gets() {
    http "$2" "http://127.0.0.1:$PORT/v1/$3" "${@:4}"
    [ "$STATUS" = "$1" ]
}

expect() {
    gets "$@" || fail "$*: got $STATUS $BODY"
}

must cluster init "n1=$NET.1" --dir m1 >/dev/null
readable=(config/web/a 'config/web,prod/a' config/application/a 'config/application,prod/a' web/a)
for key in "${readable[@]}" config/web-admin/a config/mail/a; do
    on m1 kv put "$key" 1 || fail "cannot write $key"
done
on m1 service register db --port 5432 --address 127.0.0.9 >/dev/null || fail "cannot register db"
as "$(cat m1/private/management.token)" 200 PUT 1 acl/policy --cacert m1/ca.pem \
    -d '{"Name": "jobs", "Rules": "key_prefix \"jobs/\" { policy = \"write\" }"}'

note "bad flags"
refused 'repeat the flag' pipe m2 --service=web,mail
refused 'sage' pipe m2 '--service=web --app=shop --app=mail'
refused 'sage' invite 2 --policy=jobs
refused 'sage' pipe m2 '--app=shop --local-checks'
refused 'missing' pipe m2 '--service=web --policy=missing'
refused 'needs an invitation with --service' pipe m3 --app=shop --port 1

note "one service"
ports_choose 2
pipe m2 --service=web --port "$PORT" || fail "cannot join"
pid=$(cat m2/proxy.pid)
[ "$(stat -c %a m2/proxy.token)" = 600 ] || fail "others can read the token"
expect 200 PUT agent/service/register -d '{"Name": "web", "Port": 80, "Check": {"TTL": "1h"}}'
expect 200 PUT agent/check/pass/service:web
for service in web db; do
    expect 200 GET "health/service/$service?passing"
    [ "$(jq length <<<"$BODY")" = 1 ] || fail "$service is not found"
done
for key in "${readable[@]}"; do
    expect 200 GET "kv/${key%a}?recurse"
done
expect 403 GET kv/config/web-admin/a
expect 403 PUT kv/web/a -d 2
expect 403 PUT agent/service/register -d '{"Name": "mail"}'

note "commands know that the proxy adds a token"
raftkv kv export web/ --addr "127.0.0.1:$PORT" >/dev/null 2>warning || fail "cannot export"
! grep . warning || fail "a warning about a complete listing"
raftkv kv export config/ --addr "127.0.0.1:$PORT" >/dev/null 2>warning
grep -q 'that the token may not read' warning || fail "no warning about an incomplete listing"
refused 'the proxy added its default token' raftkv kv put web/a 2 --addr "127.0.0.1:$PORT"
raftkv service maintenance --host on --node absent --addr "127.0.0.1:$PORT" 2>warning
grep -q 403 warning || fail "the request did not reach the cluster: $(cat warning)"
token=$(cat m2/proxy.token)
echo anonymous >m2/proxy.token
wait_for 20 "the anonymous token" gets 403 GET kv/web/a
refused 'no token was sent' raftkv kv export web/ --addr "127.0.0.1:$PORT"
echo "$token" >m2/proxy.token
wait_for 20 "the machine's token" gets 200 GET kv/web/a

note "the machine's name, and its locks"
expect 200 GET agent/self
[ "$(jq -c '[.Config.NodeName, .DebugConfig, .Stats]' <<<"$BODY")" = "[\"$(uname -n)\",{},{}]" ] || fail "self: $BODY"
expect 403 GET agent/monitor
expect 403 GET agent/metrics
expect 200 PUT session/create
session=$(jq -r .ID <<<"$BODY")
expect 200 PUT "kv/locks/web/leader?acquire=$session"
expect 403 PUT "kv/locks/mail/leader?acquire=$session"
# shellcheck disable=SC2016 # the inner shell expands it
on m1 lock locks/web/job -- sh -c 'curl -s "$0"' "127.0.0.1:$PORT/v1/locks" >holders
jq -e '.[] | select(.Key == "locks/web/job") | .SessionName' holders >/dev/null || fail "no holder is named: $(cat holders)"
on m2 lock locks/web/job -- true || fail "cannot lock at a member"
refused 'another machine has the name' pipe m2 --service=web --node 192.0.2.1

note "a second service keeps the first, and the proxy"
refused 'lacks --service=web' pipe m2 --service=web-admin
expect 200 PUT agent/check/pass/service:web
all='--service=mail --service=web --policy=jobs'
pipe m2 "$all" || fail "cannot add a service"
[ "$(cat m2/proxy.pid)" = "$pid" ] || fail "the proxy was restarted"
wait_for 20 "the new token" gets 200 PUT agent/service/register -d '{"Name": "mail"}'
expect 200 PUT agent/check/pass/service:web
expect 200 PUT kv/jobs/a -d 1
refused 'lacks --policy=jobs' pipe m2 '--service=mail --service=web'

note "the pipe starts a dead proxy again"
kill -KILL "$pid"
wait_for 20 "the proxy to exit" port_is_free "$PORT"
pipe m2 "$all" || fail "cannot repeat the pipe"
expect 200 GET kv/config/mail/a
expect 200 PUT "session/renew/$session"

note "local checks restart the proxy once, and stay on"
pipe m2 "$all --local-checks" || fail "cannot add local checks"
grep -q '^raftkv-invitation 3 ' invitation || fail "an older join would ignore the flag"
wait_for 20 "local checks" grep -q "running this machine's checks" m2/proxy.log
pid=$(cat m2/proxy.pid)
for flags in "$all --local-checks" "$all"; do
    pipe m2 "$flags" >said || fail "cannot repeat the pipe"
    grep -q "runs this machine's health checks" said || fail "local checks have ended"
    [ "$(cat m2/proxy.pid)" = "$pid" ] || fail "the proxy was restarted"
done

note "a proxy without a name gets one only on request"
sed -i /RAFTKV_PROXY_NODE/d m2/proxy.env
pipe m2 "$all" || fail "cannot repeat the pipe"
! grep RAFTKV_PROXY_NODE m2/proxy.env || fail "the proxy was named"
pipe m2 "$all" --node renamed || fail "cannot name the proxy"
wait_for 20 "the instance under the new name" gets 200 PUT agent/check/pass/service:web

note "commands use the machine's name"
for addr in "$NET.1" "127.0.0.1:$PORT"; do
    on m2 service register web --id "at-$addr" --port 80 --addr "$addr" || fail "cannot register"
    expect 200 GET "agent/service/at-$addr?node=renamed"
    for state in on off; do
        on m2 service maintenance --host "$state" --addr "$addr" || fail "no maintenance at $addr"
    done
done
! grep RAFTKV_PROXY_NODE= m2/proxy.log || fail "a needless warning"
RAFTKV_PROXY_NODE=$(uname -n) on m2 service register mail --port 25 --addr "127.0.0.1:$PORT"
grep -q RAFTKV_PROXY_NODE=renamed m2/proxy.log || fail "no warning about the host name"

note "renaming says what remains under the old name"
pipe m2 "$all" --node third 2>warning || fail "cannot rename the proxy"
grep -q 'deregister ID --node renamed' warning || fail "no warning about the old name"
on m2 service deregister "at-$NET.1" --node renamed || fail "the advice does not work"

note "a port that is taken"
refused 'cannot listen on' pipe m7 --service=web --port "$PORT"
[ ! -e m7/client.env ] || fail "client.env names a token that was not installed"

note "a member keeps its management token to itself"
refused 'cannot listen on' pipe m1 --service=config --port "$PORT"
PORT=$((PORT + 1))
pipe m1 --service=config --port "$PORT" || fail "a member cannot join"
expect 403 GET kv/config/web/a
on m1 kv put other 1 || fail "the default token has changed"

note "an app finds services"
pipe m3 '--app=shop --policy=jobs' || fail "an app cannot join"
as "$(cat m3/apps/shop.token)" 200 GET 1 health/service/db --cacert m1/ca.pem
[[ $BODY == *5432* ]] || fail "the app does not find db"
on m3 kv put jobs/b 1 || fail "the app lacks its policy"
refused 403 on m3 kv get web/a
machines_finish
