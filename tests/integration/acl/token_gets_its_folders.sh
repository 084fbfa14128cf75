#!/bin/bash
# `acl token create --read FOLDER --write FOLDER` grants these folders and nothing else.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$RK_BUILD:$PATH
cd "$WORK" || exit 1

exits() { # STATUS TOKEN ARGUMENT...
    local status=0
    raftkv --token-file "$2.token" "${@:3}" >out 2>err </dev/null || status=$?
    [ "$status" = "$1" ] || fail "as $2, raftkv ${*:3}: status $status: $(cat out err)"
}
may() { exits 0 "$@"; }
may_not() {
    exits 1 "$@"
    grep -qi permission err || fail "as $1, raftkv ${*:2}: $(cat err)"
}
create() { # TOKEN FLAG...
    may admin acl token create "${@:2}"
    cp out "$1.token"
}
policies() { raftkv --token-file admin.token acl policy list --json | jq length; }
own() { raftkv --token-file "$1.token" acl token read --json | jq -r "$2"; }

cluster_new 1 --acl on
cluster_start
RAFTKV_ADDR=$(url 1)
export RAFTKV_ADDR
raftkv acl bootstrap --insecure-peers >admin.token 2>err || fail "bootstrap: $(cat err)"
for key in {prod,staging}/shop{/a,-admin/a,} docs/a; do may admin kv put "$key" 1; done

note "the token does its chores in its folders, and nothing outside"
create ci --read prod/shop --read /docs/ --write staging/shop
! grep -v '^made the token' err || fail "there was a warning"
may ci kv get docs/a
may ci kv list prod/shop/
may ci kv export prod/shop/ --dir files
may ci kv put staging/shop/b 2
may ci kv sync files staging/shop/ --delete --yes
may ci kv log staging/shop --recurse
may ci kv diff staging/shop --recurse
may ci kv revert staging/shop --recurse --yes
may ci kv get staging/shop/b
echo '[{"KV": {"Verb": "set", "Key": "staging/shop/c", "Value": "MQ=="}}]' >txn.json
may ci txn txn.json
may ci kv delete staging/shop/ --recurse
may_not ci kv put prod/shop/a 2
for key in {prod,staging}/shop{-admin/a,}; do may_not ci kv get "$key"; done

note "an empty folder is refused before anything is created"
count=$(policies)
for folder in '' / $'\xff' $'shop\r'; do
    exits 2 admin acl token create --read new --write "$folder"
    exits 2 admin acl token create --read "$folder"
done
exits 2 admin acl token create --read=f{1..33}
may_not ci acl token create --write prod/shop

note "repeating the command adds no policy"
create again --write staging/shop/ --read docs --read docs/ --read prod/shop/
[ "$(policies)" = "$count" ] || fail "there are $(policies) policies instead of $count"
pids=()
for i in 1 2 3 4; do
    raftkv --token-file admin.token acl token create --write parallel >"parallel$i.token" 2>&1 &
    pids+=($!)
done
for pid in "${pids[@]}"; do wait "$pid" || fail "a concurrent command failed: $(cat parallel*)"; done
[ "$(policies)" = $((count + 1)) ] || fail "concurrent commands made several policies"

note "an edited policy is not reused"
create first --read docs
echo 'key_prefix "" { policy = "write" }' >wide.hcl
may admin acl policy update "$(own first '.Policies[0].Name')" wide.hcl
for _ in 1 2; do
    create second --read docs
    grep -q "was edited" err || fail "no notice: $(cat err)"
    may second kv get docs/a
    may_not second kv put docs/a 2
done
[ "$(policies)" = $((count + 2)) ] || fail "the edited policy was replaced more than once"

note "a name is only text"
# shellcheck disable=SC1003,SC2016
for folder in 'x" { policy = "write" } key_prefix "' 'a\u0062\' '${x}' 'größe' "$(printf 'x%.0s' {1..400})"; do
    create odd --write "$folder"
    may odd kv put "$folder/a" 1
    may_not odd kv put ab/a 1
done

note "a secret prefix must be named"
may admin secret add staging/shop/secrets/ --yes
may admin kv put staging/shop/secrets/db hunter2
create plain --write staging/shop
grep -q "secret prefix staging/shop/secrets/" err || fail "no warning: $(cat err)"
may_not plain kv get staging/shop/secrets/db
may plain kv sync files staging/shop/ --delete --yes --no-protect-hotfixes
may_not plain kv revert staging/shop --recurse --yes
may_not plain kv delete staging/shop/ --recurse
create full --write staging/shop --write staging/shop/secrets
! grep warning err || fail "there was a warning"
may full kv get staging/shop/secrets/db
may full kv revert staging/shop --recurse --yes

note "an update replaces the folders of one token, and keeps its other policies"
echo 'key_prefix "other/" { policy = "write" }' >other.hcl
may admin acl policy create other other.hcl
# The policies of an invited machine begin with "raftkv-", like those of folders.
echo 'key_prefix "machine/" { policy = "write" }' >machine.hcl
may admin acl policy create raftkv-machine-m machine.hcl
create mixed --policy other --policy raftkv-machine-m --write staging/shop
may admin acl token update "$(own mixed .AccessorID)" --read prod/shop
may mixed kv put other/a 1
may mixed kv put machine/a 1
may mixed kv get prod/shop/a
may_not mixed kv put staging/shop/a 1
may admin acl token delete "$(own full .AccessorID)"
may plain kv put staging/shop/a 1
finish
