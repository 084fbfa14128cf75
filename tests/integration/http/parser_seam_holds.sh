#!/bin/bash
# Sends a real node the ambiguous HTTP requests that libmicrohttpd accepts, and hostile keys (see seam.py). The
# node must keep working.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

cluster_new 1
cluster_start
put 1 kept yes
out=$(python3 "$HERE/../seam.py" "${CLIENT[1]}" "$DEADLINE_FACTOR" 2>&1) || fail "$out"
note "$out"

head -c 524288 /dev/urandom >"$WORK/limit"
{ cat "$WORK/limit"; echo -n x; } >"$WORK/over"
for chunked in '' 'Transfer-Encoding: chunked'; do
    http PUT "$(url 1)/v1/kv/limit" -T "$WORK/limit" ${chunked:+-H "$chunked"}
    [ "$STATUS $BODY" = '200 true' ] || fail "524288 bytes $chunked: $STATUS $BODY"
    curl -s --noproxy '*' -o "$WORK/back" "$(url 1)/v1/kv/limit?raw"
    cmp -s "$WORK/limit" "$WORK/back" || fail "524288 bytes come back changed"
    http PUT "$(url 1)/v1/kv/over" -T "$WORK/over" ${chunked:+-H "$chunked"}
    expect_status 413
    [ "$(header X-Raftkv-Outcome)" = not-done ] || fail "outcome: $HEADERS"
    http GET "$(url 1)/v1/kv/over"
    expect_status 404
done
# A body over max-request-size is rejected before it is read. Clients must still get the response.
head -c 9000000 /dev/zero >"$WORK/huge"
for chunked in '' 'Transfer-Encoding: chunked'; do
    http PUT "$(url 1)/v1/kv/huge" -T "$WORK/huge" -H 'Expect:' ${chunked:+-H "$chunked"}
    expect_status 413
done
python3 -c '
import http.client, sys
link = http.client.HTTPConnection(sys.argv[1], timeout=20)
link.request("PUT", "/v1/kv/huge", b"x" * 30_000_000)
sys.exit(link.getresponse().status != 413)' "${CLIENT[1]}" || fail "http.client does not hear why it is refused"
http GET "$(url 1)/v1/kv/?keys"
[ "$BODY" = '["abs","escaped/key","kept","limit"]' ] || fail "keys that should not be there: $BODY"
expect_get 1 kept yes
finish
