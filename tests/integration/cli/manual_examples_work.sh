#!/bin/bash
# The shell examples of the README, the guides and the API reference succeed and print what the page shows.
# manual_examples.py describes how a page is read. Arguments, if any, are the pages to run.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

top=$TESTS_DIR/..
[ $# -gt 0 ] || set -- "$top/README.md" "$top"/docs/guides/*.md "$top/docs/operations/on-call.md" \
    "$top"/docs/reference/{schemas,services}.md "$top"/docs/reference/api/*.md

ranges=
for _ in client peer dns service; do
    ports_choose 20
    ranges+=${ranges:+,}$PORT
done

# Compiling Go's standard library can take longer than an example may.
if command -v go >/dev/null; then
    GOCACHE=$(go env GOCACHE)
    export GOCACHE GOPROXY=off
    go build net/http
fi

mkdir "$WORK/build"
ln -s "$(realpath "$RAFTKVD")" "$WORK/build/raftkvd"
ln -s "$(realpath "$RK_BUILD/raftkv")" "$WORK/build/raftkv"
"$UNPRIVILEGED" python3 -B "$HERE/manual_examples.py" "$WORK" "$ranges" $((10 * DEADLINE_FACTOR)) "$@" ||
    fail "an example does not work as shown"
finish
