#!/bin/bash
# A stalled listing or backup keeps overwritten values in memory. The node aborts it before the memory runs out.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

[ "$SLOW" = 1 ] || skip "a sanitizer cannot run in a limited address space"

# Leaves a default max-state-size of 16 MiB.
cluster_new 1
WRAP[1]="prlimit --as=$((200 << 20)) --stack=$((8 << 20))"
EXTRA[1]="--http-threads 1"
cluster_start

put_random() {
    head -c 500000 /dev/urandom >"$WORK/value"
    put 1 "$1" "@$WORK/value"
}

# More than the socket buffers take.
for ((i = 0; i < 24; i++)); do
    put_random "big/$i"
done

aborted=0
for path in 'kv/big/?recurse' snapshot; do
    exec {reader}<>"/dev/tcp/${CLIENT[1]/://}"
    printf 'GET /v1/%s HTTP/1.1\r\nHost: n1\r\nConnection: close\r\n\r\n' "$path" >&"$reader"
    read -r _ status _ <&"$reader"
    [ "$status" = 200 ] || fail "$path: status $status"
    for ((i = 0; $(grep -c event=response_aborted "$WORK/n1.log") == aborted; i++)); do
        [ "$i" -lt 200 ] || fail "$path was not aborted"
        put_random hot
    done
    aborted=$((aborted + 1))
    [ "$(tail -c 5 <&"$reader" | od -An -tx1)" != ' 30 0d 0a 0d 0a' ] || fail "$path ends like a complete response"
    exec {reader}<&-
done
fetch 1 /v1/snapshot -f -o "$WORK/backup" || fail "no backup afterwards"
finish
