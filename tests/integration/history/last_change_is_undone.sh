#!/bin/bash
# `kv revert` without --to undoes the last change, and other commands point to it after a mistake.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$RK_BUILD:$PATH
cd "$WORK" || exit 1

exits() { # STATUS ARGUMENT...
    local status=0
    raftkv "${@:2}" >out 2>err </dev/null || status=$?
    [ "$status" = "$1" ] || fail "raftkv ${*:2}: status $status: $(cat out err)"
}
run() { exits 0 "$@"; }
has() { grep -qF -e "$2" "$1" || fail "no '$2' in: $(cat "$1")"; }
lacks() { ! grep -F -e "$1" out err || fail "'$1' was printed"; }
holds() { [ "$(raftkv kv get "$1" --recurse)" = "$2" ] || fail "$1 holds: $(raftkv kv get "$1" --recurse)"; }
last_index() { raftkv kv log "$1" --json | jq '.[0].Index'; }

cluster_new 1
cluster_start
RAFTKV_ADDR=$(url 1)
export RAFTKV_ADDR

note "the last change of a key is shown, and undone only with consent"
for value in first good bad; do run kv put app/a "$value" -m "set $value"; done
run kv put app2/a other
bad=$(last_index app/a)
exits 1 kv revert app/a
has out "Last recorded change: index $bad, put at "
has out "set bad"
[ "$(grep -A2 '^@@' out | tail -n 2)" = $'-good\n+bad' ] || fail "the diff is: $(cat out)"
exits 1 kv revert app/a --json
has err +bad
run kv revert app/a --dry-run --json
[ "$(jq -c '[.To, .Applied]' out)" = "[$((bad - 1)),false]" ] || fail "the dry run printed: $(cat out)"
holds app/ $'app/a\tbad'

note "--to that names the bad write gets the index before it"
run kv revert app/a --to "$bad" --yes
[ "$(<out)" = "Revert to index $bad: 0 to create, 0 to update, 0 to delete." ] || fail "it printed: $(cat out)"
has err "pass --to $((bad - 1))"
run kv revert app/a --to "$(last_index app2/a)" --yes
lacks "pass --to"

run kv revert app/a --yes
holds app $'app/a\tgood\napp2/a\tother'

note "a revert, a creation and a deletion are changes too"
run kv revert app/a --yes
has out ", revert at "
holds app/ $'app/a\tbad'
run kv put app/new 1
run kv revert app --recurse --yes
run kv delete app/a
run kv revert app/a --yes
holds app/ $'app/a\tbad'

note "a final slash names a folder, and a renamed key is not deleted"
run kv put moved/old value
run kv rename moved/old moved/new
exits 1 kv revert moved/new --yes
has err "raftkv kv rename"
run kv revert moved/ --yes
holds moved/ $'moved/old\tvalue'
exits 2 kv put moved/old=6
has err "the value is missing"

note "a sync is one change"
run kv put app/b 1
mkdir files && printf 2 >files/a && printf 3 >files/c
run kv sync files app/ --delete --yes
exits 1 kv revert app --yes
has err "add --recurse"
exits 1 kv revert app/ --to "$bad" --yes
has err "add --recurse"
run kv revert app --recurse --yes
holds app/ $'app/a\tbad\napp/b\t1'

note "a write before the confirmation is not undone"
python3 - <<'END' || fail "the revert overwrote a concurrent write"
import pty, subprocess, sys
keyboard, terminal = pty.openpty()
revert = subprocess.Popen(["raftkv", "kv", "revert", "app", "--recurse"], stdin=terminal, stdout=subprocess.PIPE)
assert any(line.startswith(b"Revert to index") for line in revert.stdout)
subprocess.run(["raftkv", "kv", "put", "app/a", "later"], check=True)
with open(keyboard, "wb", buffering=0) as keys:
    keys.write(b"y\n")
    sys.exit(revert.wait(60) != 1)
END
holds app/ $'app/a\tlater\napp/b\t1'

note "secrets are masked"
run secret add vault/ --yes
for value in hunter1 hunter2; do run kv put vault/db "$value"; done
run kv revert vault/db --dry-run
has out "--- vault/db"
lacks hunter
run kv revert vault/db --dry-run --show-secrets
has out -hunter1

note "what the history lacks is not undone"
run kv put expiring x --ttl 1h
run kv put expiring ''
exits 1 kv revert expiring --yes
run kv forget app/b --yes
exits 1 kv revert app/b --yes
has err "not in the history"
holds app/b $'app/b\t1'
run history configure --max-size 64KiB --yes
for letter in x y; do run kv put large "$(head -c 100000 /dev/zero | tr '\0' "$letter")"; done
exits 1 kv revert large --yes
[ "$(raftkv kv get large | tr -s y)" = y ] || fail "a change was undone although its old value was evicted"
run history disable --yes
exits 1 kv revert app/b --yes
has err disabled

note "other words lead to the command, and the advice for all keys agrees"
for word in undo rollback; do
    exits 2 kv "$word" app/a
    has err "did you mean \`raftkv kv revert\`?"
done
exits 2 kv forget '' --recurse
has err "to select all keys, pass /"
finish
