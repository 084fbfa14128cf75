#!/bin/bash
# A backup is written to a pipe, a device or standard output as to a file, and read from there; a link stays a
# link. Nothing that is no plain file is ever replaced by one.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

raftkv=$RK_BUILD/raftkv

verify() { # FILE
    "$raftkv" snapshot verify "$1" >/dev/null || fail "$1 is no backup"
}

cluster_new 1
cluster_start
put 1 a 1
RAFTKV_ADDR=$(url 1)
export RAFTKV_ADDR

mkfifo "$WORK/pipe"
cat "$WORK/pipe" >"$WORK/piped" &
reader=$!
"$raftkv" snapshot save "$WORK/pipe" || fail "save to a pipe"
wait $reader
[ -p "$WORK/pipe" ] || fail "the pipe is no pipe any more"
verify "$WORK/piped"

mkdir "$WORK/store"
echo old >"$WORK/store/today"
ln -s store/today "$WORK/latest"
"$raftkv" snapshot save "$WORK/latest" >/dev/null || fail "save through a link"
[ -L "$WORK/latest" ] || fail "the link is no link any more"
verify "$WORK/store/today"

"$raftkv" snapshot save - >"$WORK/dash" || fail "save to standard output"
verify "$WORK/dash"
# As /dev/stdout is one: that itself is not put at risk here.
ln -s /proc/self/fd/1 "$WORK/stdout"
"$raftkv" snapshot save "$WORK/stdout" | cat >"$WORK/written"
[ -L "$WORK/stdout" ] || fail "the link to standard output is a file now"
verify "$WORK/written"
[ -e ./- ] && fail "a file is called -"
"$raftkv" snapshot save "$WORK/store" 2>"$WORK/err" && fail "a directory holds no backup"
grep -q "Is a directory" "$WORK/err" || fail "$(cat "$WORK/err")"

"$raftkv" snapshot verify - <"$WORK/dash" >/dev/null || fail "verify standard input"
# shellcheck disable=SC2002 # a pipe is what is tried
cat "$WORK/dash" | "$raftkv" snapshot inspect /dev/stdin | grep -q '^keys  *1$' || fail "inspect a pipe"
"$raftkv" kv put a 2 || fail "put"
# shellcheck disable=SC2002
cat "$WORK/dash" | "$raftkv" snapshot restore - >/dev/null || fail "restore from a pipe"
[ "$("$raftkv" kv get a)" = 1 ] || fail "the backup is not back"

# A device that is always full, as /dev/full; who is to blame is said.
if mknod "$WORK/full" c 1 7 2>/dev/null && { true >"$WORK/full"; } 2>/dev/null; then
    "$raftkv" snapshot save "$WORK/full" 2>"$WORK/err" && fail "a full device holds no backup"
    grep -q "No space left on device" "$WORK/err" || fail "$(cat "$WORK/err")"
    [ -c "$WORK/full" ] || fail "the device is a file now"
fi
finish
