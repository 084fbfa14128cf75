#!/bin/bash
# A lost cluster is deployed anew and restored later. Until the restore, `raftkv env` and the watch commands keep
# their data, whether the new cluster is empty or rejects their token. Afterwards they follow the new cluster.
# shellcheck disable=SC2317 # conditions are called by name
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$RK_BUILD:$PATH
cd "$WORK" || exit 1

# follow NAME ARGUMENT...: its output goes to NAME.out and NAME.err.
follow() {
    raftkv "${@:2}" >"$1.out" 2>"$1.err" &
    CHILDREN+=($!)
}

shows() { # PATTERN FILE...
    local file
    for file in "${@:2}"; do
        wait_for 30 "'$1' in $file" grep -qE "$1" "$file"
    done
}

node_begin() { # FLAGS
    EXTRA[1]=$1
    node_start 1
    wait_for 30 "the node is ready" raftkv status --check 2>/dev/null
}

# shellcheck disable=SC2016 # the inner shell expands the variable
PROGRAM=(sh -c 'echo "DB=$DB"; exec tail -f /dev/null')
WATCHERS=(env late keys instances key_stream instance_stream)

cluster_new 1
export RAFTKV_ADDR=${CLIENT[1]}
node_begin "--acl on"
RAFTKV_TOKEN=$(raftkv acl bootstrap --insecure-peers) || fail "bootstrap"
export RAFTKV_TOKEN
must kv put shop/DB db1
must service register web --id web-1 --port 8081
must snapshot save backup.rkb
must env shop --cache late.cache --once -- true

follow env env shop --no-require-keys --debounce 10ms --cache env.cache -- "${PROGRAM[@]}"
follow keys kv watch shop/ --debounce 10ms -- cat
follow instances service watch web --debounce 10ms -- cat
follow key_stream kv watch shop/
follow instance_stream service watch web
shows . {env,keys,instances,key_stream,instance_stream}.out

note "the new cluster rejects the token"
node_stop 1
rm -r d1
node_begin "--acl on"
follow late env shop --no-require-keys --debounce 10ms --cache late.cache -- "${PROGRAM[@]}"
shows "different cluster.*denies access" "${WATCHERS[@]/%/.err}"

note "the new cluster is empty"
node_stop 1
node_begin "--acl off"
shows "different cluster.*none of the data" {env,late,keys,instances}.err
grep -q shop/DB env.cache || fail "the cache lost the key"

note "the backup is restored"
must snapshot restore backup.rkb
must kv put shop/DB db2
must service register web --id web-2 --port 8082
shows "DB=db2" {env,late}.out
shows ZGIy keys.out
shows db2 key_stream.out
shows web-2 {instances,instance_stream}.out
! grep -xE 'DB=|\[\]' ./*.out || fail "a command ran without its data"

note "a deletion in the new cluster takes effect"
must kv delete shop/DB
shows '^DB=$' {env,late}.out
shows '^\[\]$' keys.out
finish
