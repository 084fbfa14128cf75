#!/bin/bash
# Backups can be written to and read from pipes, devices and standard streams. Symbolic links and other special
# files are never replaced by regular files.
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
# Use a private equivalent of /dev/stdout, so that a bug cannot replace the real link.
ln -s /proc/self/fd/1 "$WORK/stdout"
"$raftkv" snapshot save "$WORK/stdout" | cat >"$WORK/written"
[ -L "$WORK/stdout" ] || fail "the link to standard output is a file now"
verify "$WORK/written"
[ -e ./- ] && fail "a file is called -"
"$raftkv" snapshot save "$WORK/store" 2>"$WORK/err" && fail "a directory holds no backup"
grep -q "Is a directory" "$WORK/err" || fail "$(cat "$WORK/err")"

"$raftkv" snapshot verify - <"$WORK/dash" >/dev/null || fail "verify standard input"
# shellcheck disable=SC2002 # a pipe is what is tried
cat "$WORK/dash" | "$raftkv" snapshot inspect /dev/stdin | input_has '^keys  *1$' || fail "inspect a pipe"
"$raftkv" kv put a 2 || fail "put"
# shellcheck disable=SC2002
cat "$WORK/dash" | "$raftkv" snapshot restore - >/dev/null || fail "restore from a pipe"
[ "$("$raftkv" kv get a)" = 1 ] || fail "the backup is not back"

# A private equivalent of /dev/full. The error must name the cause.
if mknod "$WORK/full" c 1 7 2>/dev/null && { true >"$WORK/full"; } 2>/dev/null; then
    "$raftkv" snapshot save "$WORK/full" 2>"$WORK/err" && fail "a full device holds no backup"
    grep -q "No space left on device" "$WORK/err" || fail "$(cat "$WORK/err")"
    [ -c "$WORK/full" ] || fail "the device is a file now"
fi
finish
