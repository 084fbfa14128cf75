#!/bin/bash
# raftkv never treats a lost permission as a deletion: long-running commands keep their state, name the missing
# right and resume, and listings that may show nothing fail. They also follow rotated tokens and certificates.
# shellcheck disable=SC2317 # conditions are called by name
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$RK_BUILD:$PATH
cd "$WORK" || exit 1

# grant KEY_PREFIXES SERVICES NODE_PREFIXES: lists of words, of which "." is the empty name.
grant() {
    local name
    {
        for name in $1; do echo "key_prefix \"${name#.}\" { policy = \"read\" }"; done
        for name in $2; do echo "service \"$name\" { policy = \"read\" }"; done
        for name in $3; do echo "node_prefix \"${name#.}\" { policy = \"read\" }"; done
    } | must acl policy update app -
}

# follow NAME ARGUMENT...: its output goes to NAME.out and NAME.err.
follow() {
    RAFTKV_TOKEN_FILE=app.token RAFTKV_CERT=app.pem RAFTKV_KEY=app-key.pem \
        raftkv "${@:2}" >"$1.out" 2>"$1.err" &
    CHILDREN+=($!)
}

has() { # COUNT PATTERN FILE
    [ "$(grep -cE "$2" "$3")" -ge "$1" ]
}

shows() { # COUNT PATTERN FILE...
    local file
    for file in "${@:3}"; do
        wait_for 10 "'$2' in $file" has "$1" "$2" "$file"
    done
}

fails() { # PATTERN ARGUMENT...
    local said status
    said=$(raftkv --token-file app.token "${@:2}" 2>&1)
    status=$?
    [[ $status == 1 && $said =~ $1 ]] || fail "raftkv ${*:2}: $status, no '$1' in: $said"
}

acl_set() {
    node_stop 1
    FLAGS[1]=$1
    node_start 1
    wait_for 30 "the node is ready" raftkv status --check 2>/dev/null
}

cluster_new 1 --acl on --client-certs require
cluster_use_tls
must tls cert --client admin app
must tls init --dir other
must tls cert --dir other --client app
export RAFTKV_ADDR=${CLIENT[1]} RAFTKV_CERT=admin.pem RAFTKV_KEY=admin-key.pem
node_start 1
wait_for 30 "the node is ready" raftkv status --check 2>/dev/null
raftkv acl bootstrap >admin.token || fail "bootstrap"
export RAFTKV_TOKEN_FILE=admin.token
must acl policy create app - <<<'operator = "read"'
raftkv acl token create --policy app >app.token || fail "no token"

fails "'key:read' on \"app/\"" kv export app/
fails "'key:read' on \"app/\"" kv get --recurse app/
fails "'key:read' on any name" kv list
fails "'key:read' on \"app/\"" env app -- true
fails "'key:read' on \"app/\"" kv watch app/
fails "'service:read' on any name" service list
fails "'service:read' on \"web\"" service instances web
fails "'service:read' on \"web\"" service watch web
fails "'session:read' on any name" session list

must kv put app/a 1
must kv put app/b 1
must service register web --id web1 --node h1 --address 127.0.0.1
must service register web --id web2 --node h2 --address 127.0.0.1
grant app/ web .
must kv export app/empty/ --token-file app.token
# shellcheck disable=SC2016 # the command's shell expands them
follow env env app --no-require-keys --debounce 1ms -- sh -c 'echo "a=${a-} b=${b-} c=${c-}"; exec tail -f /dev/null'
follow handler kv watch app/ --no-require-keys --debounce 1ms -- jq -c 'map(.Key)'
# shellcheck disable=SC2016
follow strict env app --debounce 1ms -- sh -c 'echo "c=$c"; exec tail -f /dev/null'
follow stream kv watch app/
follow service service watch web
shows 1 . strict.out env.out handler.out stream.out
shows 1 listed service.out

note "all is lost, and a change made meanwhile arrives afterwards"
grant ppa/ bew .
shows 1 "lacks permission 'key:read' on \"app/\"" env.err handler.err stream.err
shows 1 "lacks permission 'service:read' on \"web\"" service.err
must kv put app/c 1
grant app/ web .
shows 1 'c=1|app/c' env.out handler.out stream.out
shows 1 resuming service.err

note "a part is lost"
grant 'app/a app/c' web h1
shows 1 "lacks permission 'key:read' on \"app/b\"" env.err handler.err
shows 1 "lacks permission 'key:read' on part of \"app/\"" stream.err strict.err
shows 1 "lacks permission 'node:read' on \"h2\"" service.err
follow partial kv watch app/
shows 1 start partial.out
must kv put app/c 2
shows 1 app/c partial.out
grant app/a web h1
shows 1 "lacks permission 'key:read' on \"app/c\"" partial.err

note "with partial rights that cover what was seen, deletions count"
must kv delete app/b
grant 'app/a app/b app/c' web 'h1 h2'
shows 1 'a=1 b= c=2' env.out
shows 1 '\["app/a","app/c"\]' handler.out
shows 1 resuming partial.err
shows 2 resuming service.err
must service deregister web2 --node h2
shows 1 delete.web2 service.out
! grep -E 'a= |b= c=1?$' env.out || fail "env lost a variable"
! grep -Fx -e '[]' -e '["app/a"]' handler.out || fail "the handler lost a key"
! grep c=2 strict.out || fail "env restarted its command with partial rights"
! has 2 reset service.out || fail "service watch listed again: $(cat service.out)"

note "the token is rotated"
old=$(raftkv acl token read --token-file app.token --json | jq -r .AccessorID)
raftkv acl token create --policy app >next.token || fail "no token"
mv next.token app.token
must acl token delete "$old"
must kv put app/c rotated
shows 1 rotated env.out partial.out
! grep 'ACL not found' ./*.err || fail "the old token was reported"

note "the certificate is read again"
cp other/app.pem other/app-key.pem .
must kv put app/c next
shows 1 certificate env.err
cp admin.pem app.pem
cp admin-key.pem app-key.pem
shows 1 c=next env.out

note "ACLs are turned on under running streams"
must service register web --id web2 --node h2 --address 127.0.0.1
grant app/a web h1
acl_set off
follow open-keys kv watch app/
follow open-service service watch web
shows 1 'start|listed' open-keys.out open-service.out
acl_set on
shows 1 "lacks permission 'key:read' on part of \"app/\"" open-keys.err
shows 1 "lacks permission 'node:read' on \"h2\"" open-service.err
finish
