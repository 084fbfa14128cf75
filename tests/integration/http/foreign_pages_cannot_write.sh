#!/bin/bash
# Writes from foreign web pages are rejected on both ports, unless allowed-origins, allowed-hosts or a token
# admits them. tests/unit/api/test_api_browser.c covers the rules in detail.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

ROOT=5ec2e75e-0000-4000-8000-000000000000

# from_page ORIGIN HOST STATUS PATH [CURL ARGUMENT...]
from_page() {
    http PUT "$(url 1)/v1/$4" -H "Origin: http://$1" -H "Host: $2" "${@:5}"
    expect_status "$3"
}

cluster_new 1 --acl on --acl-default-policy allow --allowed-origins http://admin.test --allowed-hosts kv.test
cluster_start
from_page other.test "${CLIENT[1]}" 403 kv/a
from_page admin.test "${CLIENT[1]}" 200 kv/a
from_page other.test other.test 403 kv/a
from_page kv.test kv.test 200 kv/a

# Bootstrap ignores tokens, so a made-up one must not count.
from_page other.test other.test 403 'acl/bootstrap?insecure-peers' -H "X-Consul-Token: $ROOT"
from_page kv.test kv.test 200 'acl/bootstrap?insecure-peers' -d "{\"BootstrapSecret\": \"$ROOT\"}"
from_page other.test other.test 200 kv/a -H "X-Consul-Token: $ROOT"
from_page other.test "${CLIENT[1]}" 403 kv/a -H "X-Consul-Token: $ROOT"

# A token also admits a read under a foreign name.
http GET "$(url 1)/v1/kv/a" -H 'Host: other.test' -H 'Accept-Language: en'
expect_status 403
http GET "$(url 1)/v1/kv/a" -H 'Host: other.test' -H 'Accept-Language: en' -H "X-Consul-Token: $ROOT"
expect_status 200

for header in "Origin: http://${PEER[1]}" 'Sec-Fetch-Site: cross-site'; do
    http POST "http://${PEER[1]}/raft/identity" -H "$header" -d '{}'
    expect_status 403
    expect_body 'the peer port does not accept requests from browsers'
done
finish
