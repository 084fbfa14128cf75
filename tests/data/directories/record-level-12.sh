#!/bin/bash
# RK_BUILD=DIR record-level-12.sh -- records level-12.tar.gz with the programs in DIR.
# Do not replace that file once a release has feature level 12.
# shellcheck source-path=SCRIPTDIR source=recording.sh
. "$(dirname "$0")/recording.sh"

cluster_new 1 --feature-level-max 12 --acl on --acl-default-policy allow --idempotency-window 24h
cluster_start
send 'acl/bootstrap?insecure-peers' "{\"BootstrapSecret\": \"$TOKEN\"}"

use_level_12() { # NAME
    send "kv/token-$1?cas=0" 1 -H "Idempotency-Key: $1"
    http PUT "$(url 1)/v1/kv/address-$1?cas=0" -d 1 -H "Idempotency-Key: $1"
    expect_status 200
    send agent/service/register "{\"Name\": \"$1\"}"
    send "agent/service/maintenance/$1?enable=true&keep"
    send "agent/service/deregister/$1"
    send "schema/$1/?format=properties" '{"required": ["pool"]}'
    send "kv/$1/data" pool=1
    send "apps/definition/$1" "{\"Layers\": [{\"Name\": \"$1/data\", \"Format\": \"properties\"}]}"
}

# An erasure takes a snapshot.
send kv/forgot 1
use_level_12 in-snapshot
as "$TOKEN" 200 DELETE 1 history/kv/forgot
log_comes_to_say 1 event=erased
use_level_12 in-log
pack level-12
finish
