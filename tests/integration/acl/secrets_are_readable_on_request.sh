#!/bin/bash
# The setting ReadableSecrets, for tokens and prepared queries.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

ROOT=5ec2e75e-0000-4000-8000-000000000000
METHOD='{"Name": "ci", "Type": "jwt", "Config": {"OIDCDiscoveryURL": "http://127.0.0.1:1"}}'
declare -A SECRET ACCESSOR QUERY

admin() { RAFTKV_ADDR=${CLIENT[1]} RAFTKV_TOKEN=$ROOT "$RK_BUILD/raftkv" "$@"; }
setting() { admin acl readable-secrets "$@"; }

# create NAME [PATH] -- a token that has acl:read, and a query with that token
create() {
    local body='{"Policies": [{"Name": "auditor"}]}'
    [ $# = 1 ] || body='{}'
    as "$ROOT" 200 PUT 1 "${2:-acl/token}" -d "$body"
    SECRET[$1]=$(jq -r .SecretID <<<"$BODY")
    ACCESSOR[$1]=$(jq -r .AccessorID <<<"$BODY")
    as "$ROOT" 200 POST 1 query -d "{\"Name\": \"$1\", \"Token\": \"${SECRET[$1]}\", \"Service\": {\"Service\": \"a\"}}"
    QUERY[$1]=$(jq -r .ID <<<"$BODY")
}

warns() { [[ $(header X-Raftkv-Warning) == *ReadableSecrets* ]]; }

# expect shown|hidden NAME CALLER
expect() {
    local path found
    for path in "acl/token/${ACCESSOR[$2]}"{,?expanded} "query/${QUERY[$2]}" "query/$2/explain" query acl/tokens; do
        as "$3" 200 GET 2 "$path"
        [[ $BODY == *"${SECRET[$2]}"* ]] && found=shown || found=hidden
        [ "$found" = "$1" ] || fail "the secret of $2 is $found in $path"
        case $1:$path in
        *:acl/tokens | shown:query) ;;
        hidden:*) warns || fail "$path has no warning" ;;
        *) ! warns || fail "$path has a warning" ;;
        esac
    done
}

# expect_no_secret SUBCOMMAND... -- of `raftkv acl token`, whose output must describe the token "new"
expect_no_secret() {
    local text
    text=$(admin acl token "$@" --json)
    [[ $text == *"${ACCESSOR[new]}"* && $text != *"${SECRET[new]}"* && $text != *"${SECRET[clone]}"* ]] ||
        fail "acl token $1 printed $text"
}

cluster_new 3 --acl on
cluster_start
as "" 200 PUT 1 'acl/bootstrap?insecure-peers' -d "{\"BootstrapSecret\": \"$ROOT\"}"
as "$ROOT" 200 PUT 1 acl/policy -d '{"Name": "auditor", "Rules": "acl = \"read\" query_prefix \"\" {policy = \"read\"}"}'
create old
[ "$(setting)" = off ] || fail "the setting is not off by default"
expect hidden old "$ROOT"
warns || fail "the list of tokens has no warning"
as "$ROOT" 400 PUT 1 acl/config -d '{}'
as "${SECRET[old]}" 403 PUT 1 acl/config -d '{"ReadableSecrets": true}'

setting on || fail "cannot turn the setting on"
as "$ROOT" 200 PUT 1 acl/auth-method -d "$METHOD"
[[ $(admin login typo - <<<jwt 2>&1) == *"auth-method list"* ]] || fail "wrong advice for an unknown auth method"
create new
create clone "acl/token/${ACCESSOR[old]}/clone"
as "$ROOT" 200 PUT 1 "acl/token/${ACCESSOR[new]}" -d '{"Description": "changed", "SecretID": "<hidden>"}'
expect_no_secret list
expect_no_secret read "${ACCESSOR[new]}"
expect_no_secret update "${ACCESSOR[new]}" --description again
expect shown new "$ROOT"
expect shown clone "$ROOT"
expect hidden new "${SECRET[old]}"
expect hidden old "$ROOT"
curl -sf --noproxy '*' -H "X-Consul-Token: $ROOT" -o "$WORK/backup" "$(url 1)/v1/snapshot" || fail "no backup"

setting off || fail "cannot turn the setting off"
expect hidden new "$ROOT"
create late
as "$ROOT" 200 PUT 1 "acl/token/${ACCESSOR[clone]}" -d '{}'
setting on || fail "cannot turn the setting on again"
expect hidden clone "$ROOT"
! grep -rqe "${SECRET[old]}" -e "${SECRET[late]}" "$WORK"/d[123] || fail "a secret was stored while the setting was off"

as "$ROOT" 200 PUT 1 'snapshot?keep-tokens=false' --data-binary "@$WORK/backup"
expect shown clone "$ROOT"
finish
