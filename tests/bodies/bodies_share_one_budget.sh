#!/bin/bash
# Every row of the route table gets bodies that together exceed the memory of the node.
# shellcheck source-path=SCRIPTDIR source=../integration/lib.sh
. "$(dirname "$0")/../integration/lib.sh"

cluster_new 1 --acl on --acl-default-policy deny
# A sanitizer cannot run in a limited address space. The cap leaves the smallest budget, 16 MiB.
[ "$SLOW" != 1 ] || WRAP[1]="prlimit --as=$((220 << 20)) --stack=$((8 << 20))"
cluster_start
"$RK_BUILD/tests/acl/list_routes" | python3 -B "$HERE/bodies.py" "${CLIENT[1]}" "$RAFTKVD" || fail "bodies.py"
node_stop 1
finish
