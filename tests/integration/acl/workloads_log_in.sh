#!/bin/bash
# Auth methods, binding rules, login and logout on three nodes. logins.py has the cases and the JWKS server.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

cases=$HERE/logins.py
PATH=$RK_BUILD:$PATH
cd "$WORK" || exit 1
export no_proxy='*'

cluster_new 3 --acl on
for i in 1 2 3; do
    EXTRA[$i]="--audit-log $WORK/audit$i.log"
    node_start $i
done
export RAFTKV_ADDR=${CLIENT[1]},${CLIENT[2]},${CLIENT[3]}
for i in 1 2 3; do
    wait_for 30 "n$i is ready" node_is_ready $i
done
RAFTKV_TOKEN=$(raftkv acl bootstrap --insecure-peers) || fail "bootstrap"
export RAFTKV_TOKEN

N3_PID=${PID[3]} python3 -B "$cases" || fail "a case failed"
node_wait 3
[ "$ENDED" -eq 0 ] || fail "n3 ended with $ENDED while a login was pending"

for line in 'route=/v1/acl/login status=200 outcome=done .*what=acl-login name=' \
    'route=/v1/acl/login status=403 outcome=denied' 'route=/v1/acl/logout status=200 outcome=done' \
    'route=/v1/acl/login status=200 .* subject=dana@example.com ' 'subject=dana@example.com what=put name=shop/a' \
    'subject="a\\"b\\\\?c" what=put' 'outcome=denied .* subject=web what=put name=db/a' \
    'route=/v1/acl/auth-method status=200' 'route=/v1/acl/binding-rule status=200'; do
    wait_for 30 "the audit log has $line" grep -q "$line" audit1.log audit2.log audit3.log
done
! grep -q eyJ ./*.log || fail "a JWT was logged"
node_stop 1
node_stop 2
finish
