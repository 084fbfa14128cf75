#!/bin/bash
# The history commands of raftkv against a real node: log, diff, --at, revert, forget and the settings.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$RK_BUILD:$PATH

run() {
    raftkv "$@" >"$WORK/out" 2>"$WORK/err" </dev/null || fail "raftkv $*: $(cat "$WORK/err")"
}

prints() { # TEXT ARGUMENT...
    run "${@:2}"
    [ "$(<"$WORK/out")" = "$1" ] || fail "raftkv ${*:2} printed: $(head -n 20 "$WORK/out")"
}

prints_json() { # FILTER TEXT ARGUMENT...
    run "${@:3}" --json
    [ "$(jq -c "$1" "$WORK/out")" = "$2" ] || fail "raftkv ${*:3} printed: $(head -c 2000 "$WORK/out")"
}

refuses() { # MESSAGE ARGUMENT...
    ! raftkv "${@:2}" >"$WORK/out" 2>"$WORK/err" </dev/null || fail "raftkv ${*:2} succeeded"
    grep -q -e "$1" "$WORK/err" || fail "raftkv ${*:2}: $(cat "$WORK/err")"
}

last_index() {
    raftkv kv log / --recurse --limit 1 --json 2>/dev/null | jq '.[0].Index'
}

cluster_new 1
cluster_start
RAFTKV_ADDR=$(url 1)
export RAFTKV_ADDR

run kv put app/a 1 -m first
run kv put app/b 1
run kv put app2/a 1
good=$(last_index)
run kv put app/a 2 -m 'zweite Änderung'
run kv delete app/b
run kv put app/c ''
run kv put app2/a 2
run kv put app/heartbeat x --ttl 1h

prints_json 'map(.Message)' '["zweite Änderung","first"]' kv log app/a
prints_json 'map(.Key)' '["app/c","app/b","app/a"]' kv log app --recurse --since "$good"
prints 1 kv get app/a --at "$good"
prints $'app/a\napp/b' kv list app/ --at "$good"
prints 2 kv get app/a --at "$(raftkv kv log app/a --json | jq -r '.[0].Time')"
refuses "no such key" kv get app/c --at "$good"
prints_json 'map([.Before, .After])' '[["MQ==","Mg=="]]' kv diff app/a
prints_json 'map([.Key, .Action])' '[["app/a","update"],["app/b","delete"],["app/c","create"]]' \
    kv diff app --recurse --since "$good"
prints_json 'map([.Key, .Action])' '[["app/b","delete"]]' kv diff app --recurse --to "$(raftkv kv log app/b --json | jq '.[0].Index')"

note "a revert needs consent, and stays in its folder"
refuses --yes kv revert app --recurse --to "$good" --json
[ "$(jq -c '[.Applied, .Changed]' "$WORK/out")" = '[false,0]' ] || fail "a refused revert printed: $(cat "$WORK/out")"
refuses "the key is empty" kv revert '' --recurse --to "$good" --yes
! raftkv kv revert app --recurse --to "$good" --yes &>/dev/full || fail "a revert succeeded without showing its plan"
prints_json '[.Applied, (.Changes | length)]' '[false,3]' kv revert app --recurse --to "$good" --dry-run
prints 2 kv get app/a
prints_json '[.Applied, .Changed]' '[true,3]' kv revert app --recurse --to "$good" --yes -m undo
prints $'app/a\t1\napp/b\t1\napp/heartbeat\tx\napp2/a\t2' kv get app --recurse
prints_json '.[0] | [.Cause, .Message]' '["revert","undo"]' kv log app/a

note "a revert of a folder needs --recurse, and a name that exists"
refuses "add --recurse" kv revert app --to "$good" --yes
run kv put app/ ''
refuses "is a folder; add --recurse" kv revert app/ --to "$good" --yes
run kv delete app/ --cas "$(raftkv kv get app/ --json | python3 -c 'import json, sys; print(json.load(sys.stdin)[0]["ModifyIndex"])')"
refuses "omit --recurse" kv revert app/a --recurse --to "$good" --yes
run kv revert app/a --to "$good" --yes
run kv revert app --recurse --to "$good" --yes

note "an erased key does not block the revert or the comparison of its folder"
for key in a password z; do run kv put "shop/$key" good; done
opened=$(last_index)
for key in a password z; do run kv put "shop/$key" bad; done
run kv forget shop/password --yes
run kv put shop/password rotated
refuses "was erased" kv get shop/ --recurse --at "$opened"
prints_json 'map(.Key)' '["shop/a","shop/z"]' kv diff shop --recurse --from "$opened"
grep -q "erased: shop/password" "$WORK/err" || fail "kv diff did not name the erased key"
run kv revert shop --recurse --to "$opened" --yes
grep -qx "skip   shop/password (history erased)" "$WORK/out" || fail "the plan did not list the erased key"
prints $'shop/a\tgood\nshop/password\trotated\nshop/z\tgood' kv get shop/ --recurse

note "a write between the plan and the confirmation fails the revert"
python3 - "$good" <<'END' || fail "the revert overwrote a concurrent write"
import pty, subprocess, sys
keyboard, terminal = pty.openpty()
revert = subprocess.Popen(["raftkv", "kv", "revert", "app2/a", "--to", sys.argv[1]],
                          stdin=terminal, stdout=subprocess.PIPE)
assert revert.stdout.readline() == b"update app2/a\n"
subprocess.run(["raftkv", "kv", "put", "app2/a", "3"], check=True)
with open(keyboard, "wb", buffering=0) as keys:
    keys.write(b"y\n")
    sys.exit(revert.wait(60) != 1)
END
prints 3 kv get app2/a

note "a revert above the limit needs --batches"
good=$(last_index)
jq -n '[range(16500) | {key: "big/\(.)", value: "eA=="}]' >"$WORK/big.json"
run kv import "$WORK/big.json"
refuses --batches kv revert big --recurse --to "$good" --yes
# The history has room for the creations, but not for the deletions too. Each batch therefore evicts versions.
run history configure --max-size 4MiB --yes
prints_json .Changed 16500 kv revert big --recurse --to "$good" --yes --batches
refuses 410 kv revert big --recurse --to "$good" --dry-run
prints_json '.[0].Cause' '"revert"' kv log big --recurse --limit 1
run history configure --max-size 32MiB --yes
good=$(last_index)
prints '' kv list big/
run kv put big/one 1
run kv revert big/one --to "$good" --yes --batches
! grep limit "$WORK/err" || fail "--batches caused a warning for a single key"

note "forget, and the settings"
refuses "requires --from" kv diff app/a --to 1h
refuses "add --recurse" kv forget app --yes
refuses "add --recurse" kv forget app/ --yes
refuses "omit --recurse" kv forget app/a --recurse --yes
run kv forget unknown --yes
run kv put leaked secret
run kv rename leaked moved
raftkv kv forget moved --yes 2>"$WORK/err"
[ $? = 3 ] || fail "forget did not exit with 3"
grep -q 'earlier name "leaked"' "$WORK/err" || fail "forget did not name the key's earlier name"
refuses --yes kv forget app --recurse
refuses "the key is empty" kv forget '' --recurse --yes
run kv forget app --recurse --yes
refuses 410 kv diff app --recurse --since 1
refuses --yes history configure --exclude app2/
refuses usage history configure --yes
prints_json length 3 kv log app2/a
run history configure --max-versions 5 --max-age 2d --include-ttl on
run history configure --exclude tmp/ --yes
prints_json '[.MaxVersions, .MaxAge, .Exclude, .IncludeTTL]' '[5,"48h0m0s",["tmp/"],true]' history status
run history disable --yes
refuses "raftkv history enable" kv log app2/a
run history enable
prints_json '[.Enabled, .MaxVersions]' '[true,5]' history status
finish
