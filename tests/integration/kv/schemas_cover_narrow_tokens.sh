#!/bin/bash
# A token that may write only a part of a schema's prefix finds the schema in the list, so commands that need several
# transactions validate all values first. The token cannot read the schema itself.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$RK_BUILD:$PATH
cd "$WORK" || exit 1

# refused TEXT ARGUMENT...: with the narrow token, raftkv fails, prints TEXT and writes no key.
refused() {
    local output status=0
    output=$(raftkv --token-file web.token "${@:2}" 2>&1) || status=$?
    [[ $status = 1 && $output = *"$1"* ]] || fail "raftkv ${*:2}: status $status: $output"
    [[ -z $(raftkv kv list app/) ]] || fail "raftkv ${*:2} wrote keys"
}

# listed JSON: the narrow token gets this list of schemas.
listed() {
    local output
    output=$(raftkv --token-file web.token schema list --json | jq -c 'map([.Prefix, .Format, has("ModifyIndex")])')
    [[ $output = "$1" ]] || fail "schema list: $output"
}

cluster_new 1 --acl on
export RAFTKV_ADDR=${CLIENT[1]}
node_start 1
wait_for 30 "the node is ready" raftkv status --check 2>/dev/null
raftkv acl bootstrap --insecure-peers >admin.token || fail "bootstrap"
export RAFTKV_TOKEN_FILE=admin.token
must acl policy create web - <<<'key_prefix "app/web/" { policy = "write" }'
raftkv acl token create --policy web >web.token || fail "no token"

# The valid values take too much work for one transaction, and the invalid value comes last.
jq -n '[(range(8) | {key: "app/web/\(.)", value: ([range(12000)] | tojson | @base64)}),
    {key: "app/web/z", value: ("[1, 1]" | @base64)}]' >keys
must kv import keys
must kv export app/web --dir tree
http PUT "$(url 1)/v1/kv/marker" -d 1 -H "X-Consul-Token: $(<admin.token)"
imported=$(header X-Consul-Index)
must kv delete app/web/ --recurse
jq -n '{allOf: [range(3) | {uniqueItems: true}]}' >unique.json
for prefix in app/ app/db/ other/; do must schema set "$prefix" unique.json; done

refused 'kv import: app/web/z: line 1' kv import keys
refused 'kv sync: app/web/z: line 1' kv sync tree app/web --yes --batches
refused 'kv revert: app/web/z: line 1' kv revert app/web/ --recurse --to "$imported" --yes --batches
refused 'Permission denied' schema get app/
listed '[["app/","json",false]]'
[[ $(raftkv --token-file web.token schema list) = *$'app/\tjson\t-' ]] || fail "the table shows an index"

# Violations now name the longer prefix first, so the list hides the shorter one. Both schemas are still checked.
must schema set app/web/ - <<<'{}'
listed '[["app/web/","json",true]]'
refused 'kv import: app/web/z: line 1' kv import keys
finish
