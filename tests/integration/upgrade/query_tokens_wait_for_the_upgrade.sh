#!/bin/bash
# While one member is too old, a prepared query with a Token is stored without it, as in older versions, and the
# client is warned. After the upgrade, the new fields are stored and survive a backup and restore. A cluster with
# an older member rejects that backup.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

ROOT=5ec2e75e-0000-4000-8000-000000000000

# definition NAME [SERVICE]
definition() {
    echo "{\"Name\": \"$1\", \"Token\": \"$ROOT\", \"Service\": {\"Service\": \"${2:-db}\"},
        \"Template\": {\"Type\": \"name_prefix_match\", \"RemoveEmptyTags\": true}}"
}

# shellcheck disable=SC2317 # wait_for calls it
template_is_accepted() {
    http POST "$(url 2)/v1/query" -H "X-Consul-Token: $ROOT" -d "$(definition new- "\${name.suffix}")"
    [ "$STATUS" = 200 ]
}

cluster_new 3 --acl on
EXTRA[3]='--feature-level-max 5'
cluster_start
as "" 200 PUT 1 'acl/bootstrap?insecure-peers' -d "{\"BootstrapSecret\": \"$ROOT\"}"
as "$ROOT" 200 PUT 1 catalog/register -d '{"Node": "h", "Address": "192.0.2.1", "Service": {"Service": "db"}}'

for i in 1 2 3; do
    as "$ROOT" 200 POST "$i" query -d "$(definition "old$i")" -H "Idempotency-Key: old$i"
    [[ $(header X-Raftkv-Warning) == *'"Token"'*'feature level 6' ]] || fail "node $i sent no warning"
    id=$(jq -r .ID <<<"$BODY")
    as "$ROOT" 200 PUT "$i" "query/$id" -d "$(definition "old$i")"
    as "" 404 GET "$i" "query/old$i/execute"
    as "" 403 POST "$i" query -d "$(definition denied)"
    as "$ROOT" 500 POST "$i" query -d "$(definition new- "\${name.suffix}")"
done

node_stop 3
EXTRA[3]=
node_start 3
cluster_wait
wait_for 20 "the feature level to rise" template_is_accepted
as "$ROOT" 200 PUT 1 "query/$id" -d "$(definition old3)"
[ -z "$(header X-Raftkv-Warning)" ] || fail "the Token is still ignored"

curl -sf --noproxy '*' -H "X-Consul-Token: $ROOT" -o "$WORK/backup" "$(url 1)/v1/snapshot" || fail "no backup"
as "$ROOT" 200 DELETE 1 "query/$id"
as "$ROOT" 200 PUT 1 snapshot --data-binary "@$WORK/backup"
for name in old3 new-db; do
    as "" 200 GET 2 "query/$name/execute"
    [ "$(jq -r '.Nodes[].Node.Node' <<<"$BODY")" = h ] || fail "$name returns $BODY after the restore"
done

nodes_kill 1 2 3
rm -r "$WORK"/d[123]
cluster_new 2 --acl on
EXTRA[2]='--feature-level-max 5'
cluster_start
as "" 200 PUT 1 'acl/bootstrap?insecure-peers' -d "{\"BootstrapSecret\": \"$ROOT\"}"
as "$ROOT" 500 PUT 1 snapshot --data-binary "@$WORK/backup"
[[ $BODY == *'too old'* ]] || fail "the restore failed with: $BODY"
finish
