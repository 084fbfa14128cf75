#!/bin/bash
# Every node enforces a schema from the moment it is set, also a node that lags. Schemas survive a restart and a restore.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

# cli STATUS TEXT ARGUMENT...: raftkv exits with STATUS and prints TEXT.
cli() {
    local output status=0
    output=$("$RK_BUILD/raftkv" --addr "$(url "$LEADER")" "${@:3}" 2>&1) || status=$?
    [[ $status = "$1" && $output = *"$2"* ]] || fail "raftkv ${*:3}: status $status: $output"
}

cluster_new 3
cluster_start
leader_find
echo '{"type": "integer"}' >"$WORK/integer.json"
echo 'type: string' >"$WORK/string.yaml"
echo '{"tpye": "string"}' >"$WORK/misspelt.json"
put "$LEADER" app/old '"text"'

cli 3 'app/old: line 1, column 1' schema set app/ "$WORK/integer.json" --dry-run
cli 1 'No schema' schema get app/
cli 1 'did you mean "type"' schema set app/ "$WORK/misspelt.json"
echo '{"x-kind": "string"}' >"$WORK/extended.json"
cli 1 'x-kind' schema set app/ "$WORK/extended.json" --strict
cli 0 'has no effect' schema set app/ "$WORK/extended.json" --dry-run
cli 2 'absent.json' schema set app/ "$WORK/absent.json"
cli 0 'Keys checked: 1. Violations: 1.' schema set app/ "$WORK/integer.json"
cli 0 '{"type": "integer"}' schema get app/
cli 0 $'app/\tjson' schema list
cli 3 '"Line":1,"Column":1,"Path":"","Rule":"type"' schema check --json
cli 3 'rule "type"' schema check app/x "$WORK/integer.json"
cli 1 'no schema applies' schema check ap/x "$WORK/integer.json"
cli 0 'found no key that has a schema' schema check ap/
cli 1 'rule "type"' kv put app/x true
echo '[{"key": "app/b", "value": "eA=="}]' >"$WORK/keys"
cli 1 'kv import: nothing was written' kv import "$WORK/keys"
echo '[{"key": "app/a", "flags": 0, "value": "MQ=="}, {"key": "app/b", "flags": 0, "value": "eA=="}]' >"$WORK/keys"
cli 1 'app/b' kv import "$WORK/keys"
mkdir "$WORK/tree" && echo 1 >"$WORK/tree/a" && echo x >"$WORK/tree/b"
cli 1 'app/b' kv sync "$WORK/tree" app --yes
http GET "$(url "$LEADER")/v1/kv/app/a"
expect_status 404

# A reference is relative to the file that contains it, and an error names that file.
mkdir "$WORK/parts"
echo "items: {\$ref: parts/list%20item.yaml}" >"$WORK/list.yaml"
cli 1 'cannot read the referenced file "parts/list item.yaml"' schema set list/ "$WORK/list.yaml"
echo 'type: text' >"$WORK/parts/list item.yaml"
cli 1 'list item.yaml: line 1, column 7' schema set list/ "$WORK/list.yaml"
echo "anyOf: [\$ref: ../integer.json, {type: array, \$ref: ../list.yaml}]" >"$WORK/parts/list item.yaml"
cli 0 'integer.json' schema set list/ "$WORK/list.yaml"
cli 0 '' kv put list/a '[1, [2]]'
cli 1 '/1/0' kv put list/a '[1, ["2"]]'

# The invalid value of this import is in its second transaction.
jq -n '[(range(128) | {key: "app/a\(.)", value: "MQ=="}), {key: "/app/z", value: "eA=="},
    {key: "app/y", keybytes: ("app/y" | @base64), value: "eA=="}]' >"$WORK/keys"
cli 1 'kv import: app/z: line 1' kv import "$WORK/keys"
cli 1 'kv import: app/y: line 1' kv import "$WORK/keys"
http GET "$(url "$LEADER")/v1/kv/app/a0"
expect_status 404

# A revert must not bring back a value from before the schema.
http PUT "$(url "$LEADER")/v1/kv/app/old" -d 1
fixed=$(header X-Consul-Index)
put "$LEADER" app/old 2
put "$LEADER" app/new 3
cli 1 'kv revert: app/old: line 1, column 1: ' kv revert app --recurse --to $((fixed - 1)) --dry-run
cli 1 '"Applied":false' kv revert app/old --to $((fixed - 1)) --dry-run --json
cli 0 '1 to update, 1 to delete' kv revert app --recurse --to "$fixed" --dry-run
cli 1 'rule "type"' kv revert app/old --to $((fixed - 1)) --yes
cli 0 '' kv revert app/old --to "$fixed" --yes
cli 0 'the plan has no change of the key app/old' kv revert app/old --to "$fixed" --yes

# The end of a session gives its key a new modify index without validating the value.
http PUT "$(url "$LEADER")/v1/session/create"
session=$(jq -r .ID <<<"$BODY")
http PUT "$(url "$LEADER")/v1/kv/held?acquire=$session" -d true
cli 0 'Violations: 1.' schema set held "$WORK/integer.json"
http PUT "$(url "$LEADER")/v1/session/destroy/$session"
http PUT "$(url "$LEADER")/v1/kv/held" -d 1
cli 1 'rule "type"' kv revert held --to $(($(header X-Consul-Index) - 1)) --yes

# Each value is within the work limit of one value, but together they exceed the limit of one write.
jq -n '[range(8) | {key: "large/\(.)", value: ([range(12000)] | tojson | @base64)}]' >"$WORK/large"
jq -n '{allOf: [range(3) | {uniqueItems: true}]}' >"$WORK/unique.json"
cli 0 '' schema set large/ "$WORK/unique.json"
cli 0 '{"Keys":8}' kv import "$WORK/large" --json
http PUT "$(url "$LEADER")/v1/kv/marker" -d 1
imported=$(header X-Consul-Index)
cli 0 '' kv delete large/ --recurse
# A revert validates only values that are older than their schema.
cli 0 '' schema delete large/
cli 0 '' schema set large/ "$WORK/unique.json"
cli 1 'pass --batches' kv revert large --recurse --to "$imported" --yes
cli 0 'Reverted 8 keys' kv revert large --recurse --to "$imported" --yes --batches
# The only invalid value is in the last batch.
cli 0 '' schema delete large/
http PUT "$(url "$LEADER")/v1/kv/large/z" -d '[1, 1]'
invalid=$(header X-Consul-Index)
cli 0 '' kv export large --dir "$WORK/exported"
cli 0 '' kv delete large/ --recurse
cli 0 '' schema set large/ "$WORK/unique.json"
cli 1 'kv revert: large/z: line 1' kv revert large --recurse --to "$invalid" --yes --batches
http GET "$(url "$LEADER")/v1/kv/large/?keys"
expect_status 404
cli 1 'kv sync: large/z: line 1' kv sync "$WORK/exported" large --yes --batches
http GET "$(url "$LEADER")/v1/kv/large/?keys"
expect_status 404

# write_while_lagging SCHEMA VALUE STATUS: a paused follower finds both the write and the new schema when it resumes,
# and usually validates the write against the old schema.
write_while_lagging() {
    leader_find
    local follower=$((LEADER % 3 + 1)) connection line
    exec {connection}<>"/dev/tcp/${CLIENT[$follower]/://}"
    node_pause "$follower"
    cli 0 '' schema set app/ "$WORK/$1"
    printf 'PUT /v1/kv/app/x HTTP/1.1\r\nHost: localhost\r\nIdempotency-Key: k%s\r\nContent-Length: %s\r\n\r\n%s' \
        $((++ROUND)) ${#2} "$2" >&"$connection"
    node_resume "$follower"
    read -r -t 60 line <&"$connection"
    exec {connection}>&-
    [[ $line = *" $3 "* ]] || fail "writing $2 under $1: $line"
}
ROUND=0
for _ in 1 2 3; do
    write_while_lagging string.yaml 1 422
    write_while_lagging integer.json 1 200
    write_while_lagging integer.json 2 200
done

cli 0 '' snapshot save "$WORK/backup"
cli 0 '' schema delete app/
cli 0 '' kv put app/x anything
cli 0 '' snapshot restore "$WORK/backup"
cli 1 'comes from a restored backup' kv diff app/old
for i in 1 2 3; do node_stop "$i"; done
cluster_start
leader_find
for i in 1 2 3; do
    http PUT "$(url "$i")/v1/kv/app/x" -d anything
    expect_status 422
done
finish
