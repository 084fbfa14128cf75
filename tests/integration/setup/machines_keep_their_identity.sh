#!/bin/bash
# Copies of a machine get their own names, and the token of an invitation never gains rights on a member.
export RK_CAPABILITIES=setfcap # root needs it to create the user namespaces of the machines
# shellcheck source-path=SCRIPTDIR source=machines.sh
. "$(dirname "$0")/machines.sh"

# named HOST_NAME COMMAND...
named() {
    # shellcheck disable=SC2016
    unshare -ru sh -c 'hostname "$0" && exec "$@"' "$1" "$UNPRIVILEGED" "${@:2}"
}
named probe true 2>/dev/null || skip "each machine needs a namespace for its host name"

# pipe FOLDER HOST_NAME INVITE_FLAGS [JOIN_FLAG...]: the proxy of mI listens on PORT + I.
pipe() {
    local flags
    read -ra flags <<<"$3"
    raftkv cluster invite --dir m1 --service=web "${flags[@]}" >"$1.invitation" &&
        named "$2" raftkv cluster join --dir "$1" --port $((PORT + ${1#m})) "${@:4}" <"$1.invitation"
}

# copy FROM TO
copy() {
    cp -a "$1" "$2" && rm "$2/proxy.pid" && sed -i "s|/$1/|/$2/|" "$2/client.env"
}

# via I STATUS METHOD PATH [CURL ARGUMENT...]: through the proxy of mI.
via() {
    http "$3" "http://127.0.0.1:$((PORT + $1))/v1/$4" "${@:5}"
    [ "$STATUS" = "$2" ] || fail "$*: got $STATUS $BODY"
}

# at TOKEN STATUS METHOD PATH [CURL ARGUMENT...]: at the first member.
at() {
    as "$1" "$2" "$3" 1 "$4" --cacert m1/ca.pem "${@:5}"
}

id() {
    jq -r .ID <<<"$BODY"
}

# has_check NODE [ID]
# shellcheck disable=SC2317
has_check() {
    fetch 1 "/v1/health/node/$1" --cacert m1/ca.pem -H "X-Consul-Token: $root" | input_has "${2:-_raftkv_proxy}"
}

# check_put NAME: registers or renews the check of a proxy on another machine.
check_put() {
    local options=(--cacert m1/ca.pem -H "X-Consul-Token: $root" -X PUT)
    fetch 1 "/v1/agent/check/register?node=$1" "${options[@]}" \
        -d '{"Name": "_raftkv_proxy", "TTL": "1h", "Status": "passing", "Notes": "a via b, boot 1, network 2."}'
    fetch 1 "/v1/agent/check/pass/_raftkv_proxy?node=$1" "${options[@]}"
}

check_keep() {
    while [ -d "$WORK" ] && check_put "$1"; do
        pause 1
    done
}

# container_joins_again FOLDER NAME JOIN_FLAG...: a container's commands see another boot ID than its sandboxed proxy.
container_joins_again() {
    cat /proc/sys/kernel/random/uuid >boot_id
    raftkv cluster invite --dir m1 --service=web |
        unshare -rm sh -c 'mount --bind boot_id /proc/sys/kernel/random/boot_id && exec "$@"' sh \
            raftkv cluster join --dir "$1" "${@:3}" >"$1.said" 2>&1 || fail "the container cannot join again: $(cat "$1.said")"
    grep -qx "RAFTKV_PROXY_NODE=$2" "$1/proxy.env" || fail "the container has lost its name: $(cat "$1.said")"
}

must cluster init "n1=$NET.1" --dir m1 >/dev/null
root=$(cat m1/private/management.token)
ports_choose 14

note "a copy of a live machine, and a machine that has just rebooted, join again"
for machine in m3:original m4:rebooted; do
    pipe "${machine%:*}" "${machine#*:}" '' >/dev/null || fail "cannot join $machine"
    wait_for 20 "the proxy's check" has_check "${machine#*:}"
done
mapfile -d '' proxy_command <"/proc/$(cat m3/proxy.pid)/cmdline"
kill -KILL "$(cat m3/proxy.pid)" "$(cat m4/proxy.pid)"
check_put original
check_put rebooted
check_keep original &
keeper=$!
CHILDREN+=("$keeper")
copy m3 m5
copy m3 m11
copy m3 m12
sed -i "s/^PROXY_PORT=.*/PROXY_PORT=$((PORT + 11))/" m11/proxy.env
pipe m11 stopped '' >m11.said 2>&1 & # its proxy is not running
stopped_join=$!
wait_for 20 "the proxy to exit" port_is_free $((PORT + 3))
setsid -f sh -c 'echo $$ >m3/proxy.pid && exec "$@"' sh "${proxy_command[@]}" >m3/proxy.log 2>&1
wait_for 20 "the copy's proxy to yield" grep -q 'has the name' m3/proxy.log
pipe m3 copy '' >m3.said 2>&1 &
copy_join=$!
pipe m4 other '' >m4.said 2>&1 &
reboot_join=$!
pipe m5 chosen '' --node chosen >m5.said 2>&1 || fail "cannot name a copy: $(cat m5.said)"

note "a copy whose proxy has yet to decide on its name joins again"
# The proxy cannot decide, because its member is a mock that has no list of checks.
mkdir -p mock/v1/status mock/v1/agent
echo '{"ready": true, "leader": "n1", "cluster_id": "mock"}' >mock/v1/status/node
echo '{"Config": {"NodeName": "original"}}' >mock/v1/agent/self
python3 -m http.server --bind 127.0.0.1 --directory mock $((PORT + 13)) >/dev/null 2>&1 &
CHILDREN+=($!)
sed -i "s/^PROXY_PORT=.*/PROXY_PORT=$((PORT + 12))/" m12/proxy.env
setsid -f sh -c 'echo $$ >m12/proxy.pid && exec "$@"' sh raftkv proxy --default-token-file "$(realpath m12)/proxy.token" \
    --listen "127.0.0.1:$((PORT + 12))" --addr "http://127.0.0.1:$((PORT + 13))" --node original >m12/proxy.log 2>&1
# shellcheck disable=SC2317 # wait_for calls it
is_deciding() {
    http GET "http://127.0.0.1:$((PORT + 12))/v1/agent/self"
    [[ $STATUS = 200 && $(header X-Raftkv-Name-Pending) = original ]]
}
wait_for 20 "the undecided proxy" is_deciding
pipe m12 undecided '' >m12.said 2>&1 &
undecided_join=$!

note "a system container joins again"
pipe m2 n2 '' >/dev/null || fail "cannot join"
wait_for 20 "the proxy's check" has_check n2
container_joins_again m2 n2 --port $((PORT + 10))
container_joins_again m2 n2 --port $((PORT + 2)) --node n2

note "a copy whose proxy still runs under another name joins again"
pipe m10 earlier '' >/dev/null || fail "cannot join"
sed -i s/=earlier/=original/ m10/proxy.env
pipe m10 edited '' >m10.said 2>&1 &
edited_join=$!

note "a machine becomes a member"
via 2 200 PUT session/create
tied=$(id)
via 2 200 PUT "kv/locks/web/a?acquire=$tied"
via 2 200 PUT session/create -d '{"TTL": "1h"}'
timed=$(id)
at "$root" 200 PUT session/create -d '{"TTL": "1h", "Checks": []}' -H 'X-Raftkv-Node: n2'
foreign=("$(id)")
invite 2 | raftkv cluster join --dir m2 >/dev/null || fail "the machine cannot become a member"
wait_for 20 "the member in the catalog" has_check n2 serfHealth
as "$root" 200 PUT 2 session/create --cacert m1/ca.pem -d '{"Node": "n2"}'
foreign+=("$(id)")
for session in "${foreign[@]}"; do
    via 2 403 PUT "session/destroy/$session"
    via 2 403 PUT "session/renew/$session"
    via 2 200 GET "session/info/$session"
    [ "$BODY" = '[]' ] || fail "the machine reads another's session: $BODY"
done
via 2 200 GET session/node/n2
[ "$(jq length <<<"$BODY")" = 2 ] || fail "expected the machine's earlier sessions: $BODY"
for session in "$tied" "$timed"; do
    via 2 200 PUT "session/renew/$session"
done
for body in '{}' '{"TTL": "1h"}' '{"Node": "n2"}'; do
    via 2 200 PUT session/create -d "$body"
    session=$(id)
    via 2 200 PUT "session/renew/$session"
    [ "$(jq -r '.[0].Node' <<<"$BODY")" = proxy/n2 ] || fail "the session's node: $BODY"
    via 2 200 PUT "session/destroy/$session"
done
on m2 lock locks/web/job --token-file m2/proxy.token -- true || fail "the member's machine cannot lock"
http PUT "http://127.0.0.1:$((PORT + 2))/v1/catalog/deregister" -d '{"Node": "n2"}'
at "$root" 200 PUT "session/renew/${foreign[1]}"

note "a group shares one invitation and one policy"
refused 'host-prefix' pipe m6 builder --host-prefix=
refused 'host-prefix' pipe m6 builder --host-prefix=10.
refused 'sage' invite 3 --host-prefix=n
refused 'does not apply' pipe m6 builder --host-prefix=n --node n6
pipe m6 builder --host-prefix=n | input_has 'such as this one' || fail "cannot prepare the image"
via 6 403 PUT session/create
at "$root" 200 GET acl/policies
policy=$(jq -r '.[] | select(.Name | startswith("raftkv-machines-")) | .ID' <<<"$BODY")
[ "$(wc -w <<<"$policy")" = 1 ] || fail "the policies of two invitations: $policy"
for i in 7 8; do
    copy m6 "m$i"
    RAFTKV_CLIENT_ENV=m$i/client.env named "n$i" setsid -f raftkv proxy --default-token-file "$(realpath "m$i")/proxy.token" \
        --listen "127.0.0.1:$((PORT + i))" --members-file "m$i/proxy.members" >"m$i/proxy.log" 2>&1
    wait_for 20 "the machine's own name" has_check "n$i"
    via "$i" 200 PUT session/create
    via "$i" 200 PUT "session/renew/$(id)"
    [ "$(jq -r '.[0].Node' <<<"$BODY")" = "n$i" ] || fail "the session's node: $BODY"
    RAFTKV_CLIENT_ENV=m$i/client.env named "n$i" raftkv lock locks/web/job -- true || fail "n$i cannot lock"
done
RAFTKV_CLIENT_ENV=m6/client.env refused 'does not begin with n' named builder raftkv lock locks/web/job -- true

note "a group's token covers no member"
group=$(cat m6/proxy.token)
via 2 200 PUT session/create
for session in "${foreign[@]}" "$timed" "$(id)"; do
    at "$group" 403 PUT "session/destroy/$session"
done
at "$group" 200 GET session/list
[ "$(jq -c 'map(.Node) | sort' <<<"$BODY")" = '["n7","n8"]' ] || fail "the group's sessions: $BODY"
for node in n1 n2; do
    at "$group" 403 PUT session/create -d "{\"Node\": \"$node\"}"
    at "$group" 403 PUT "agent/maintenance?enable=true&node=$node"
    at "$group" 403 PUT catalog/deregister -d "{\"Node\": \"$node\"}"
    at "$group" 403 PUT txn -d "[{\"Node\": {\"Verb\": \"delete\", \"Node\": {\"Node\": \"$node\"}}}]"
done
at "$group" 200 PUT "agent/maintenance?enable=true&node=n7"
at "$root" 409 PUT acl/machine -d "{\"Node\": \"n2\", \"PreviousToken\": \"$group\"}"

note "another policy of the token still covers members"
at "$root" 200 PUT acl/policy -d '{"Name": "all", "Rules": "session_prefix \"\" { policy = \"write\" }"}'
at "$root" 200 PUT acl/token -d "{\"Policies\": [{\"Name\": \"all\"}, {\"ID\": \"$policy\"}]}"
at "$(jq -r .SecretID <<<"$BODY")" 200 PUT "session/destroy/${foreign[0]}"

note "a machine leaves its group, and an edited policy is not used again"
pipe m6 builder '' | input_has 'is builder in the catalog' || fail "the machine has not got its host name"
at "$root" 200 GET "acl/policy/$policy"
at "$root" 200 PUT "acl/policy/$policy" -d "$(jq '{Name, Rules: ""}' <<<"$BODY")"
refused 'has been changed' pipe m9 builder --host-prefix=n

note "doctor warns before the policies run out"
! on m1 doctor | grep 'policies are running short' || fail "a needless warning"
address=$(url 1)
for ((i = 0; i < 2457; i++)); do
    printf 'next\nurl = "%s"\nrequest = PUT\ncacert = m1/ca.pem\nheader = "X-Consul-Token: %s"\ndata = {"Name":"p%d"}\n' \
        "$address/v1/acl/policy" "$root" "$i"
done | tail -n +2 | no_proxy='*' curl -sZ --parallel-max 16 -K - >/dev/null 2>&1
on m1 doctor >doctor.said
grep -q 'policies are running short' doctor.said || fail "no warning: $(cat doctor.said)"

note "only the copies have got new names"
wait "$copy_join" || fail "the copy cannot join: $(cat m3.said)"
wait "$stopped_join" || fail "the copy without a proxy cannot join: $(cat m11.said)"
wait "$reboot_join" || fail "the rebooted machine cannot join: $(cat m4.said)"
wait "$edited_join" || fail "the edited copy cannot join: $(cat m10.said)"
wait "$undecided_join" || fail "the copy with an undecided proxy cannot join: $(cat m12.said)"
kill "$keeper"
for machine in m3:copy m4:rebooted m5:chosen m10:edited m11:stopped m12:undecided; do
    grep -qx "RAFTKV_PROXY_NODE=${machine#*:}" "${machine%:*}/proxy.env" || fail "$machine: $(cat "${machine%:*}.said")"
done
! grep deregister m3.said m5.said m10.said m11.said m12.said || fail "a copy is told to remove the original's instances"
machines_finish
