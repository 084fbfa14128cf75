#!/bin/bash
# If a running node's files are removed, replaced, moved or hidden by a mount, it exits with status 3 and names
# the file. Otherwise it would acknowledge writes that a restart could not find.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

cluster_new 1
anew() {
    rm -rf "$WORK/d1"
    : >"$WORK/n1.log"
    node_start 1
    wait_for 10 "node 1 ready" node_is_ready 1
    put 1 kept yes
}

# ends_after FILE COMMAND...: the node must exit after the command removes FILE.
ends_after() {
    local file=$1 lines
    shift
    "$@" || fail "cannot do: $*"
    node_wait 1 2
    [ "$ENDED" -eq 3 ] || fail "$*: status $ENDED"
    lines=$(grep -c 'level=error' "$WORK/n1.log")
    [ "$lines" -eq 1 ] || fail "$*: $lines lines say why"
    log_comes_to_say 1 "event=files_gone .*file=[^ ]*/d1/$file "
}
# shellcheck disable=SC2317 # ends_after calls it
replace() {
    cp -a "$WORK/d1/$1" "$WORK/other" && mv "$WORK/other" "$WORK/d1/$1"
}

anew
ends_after '.*' rm -rf "$WORK/d1"
anew
ends_after raft.db mv "$WORK/d1" "$WORK/elsewhere"
for file in raft.db raft.db-wal high-water; do
    anew
    ends_after "$file" rm "$WORK/d1/$file"
    anew
    ends_after "$file" replace "$file"
done
anew
if mount -t tmpfs raftkv-it "$WORK/d1" 2>/dev/null; then
    MOUNTS+=("$WORK/d1")
    ends_after raft.db true
fi
finish
