#!/bin/bash
# A client that has confused the two ports learns the right one, and changes nothing.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

cluster_new 1
cluster_start
for request in 'GET /' 'GET /ui' 'GET /healthz' 'GET /v1/kv/a' 'PUT /v1/kv/a' 'POST /v1/query'; do
    http "${request% *}" "http://${PEER[1]}${request#* }"
    [[ $STATUS == 40[45] && $BODY == *"client port is ${CLIENT[1]}"* ]] || fail "$request: $STATUS $BODY"
done
http GET "$(url 1)/v1/kv/a"
expect_status 404
finish
