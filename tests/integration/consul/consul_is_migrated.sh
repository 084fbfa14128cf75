#!/bin/bash
# raftkv migrate consul copies a real Consul's snapshot and a mock of a running Consul. The cases are in
# migration.py. Each group of cases gets a cluster of its own.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

run_group() { # GROUP FLAG...
    rm -rf "$WORK/d1"
    cluster_new 1 "${@:2}"
    cluster_start
    python3 -B "$HERE/migration.py" "$RK_BUILD/raftkv" "${CLIENT[1]}" "$WORK" "$1" ||
        fail "the $1 cases"
    node_stop 1
}

run_group snapshot --acl on --acl-default-policy deny
run_group live --acl on --acl-default-policy deny --max-txn-ops 100
run_group open --acl on --acl-default-policy allow
run_group follow
finish
