#!/bin/bash
# Who gets what: every row of the route table with seven tokens (table.py), then case by case (the other scripts).
# shellcheck source-path=SCRIPTDIR source=../integration/lib.sh
. "$(dirname "$0")/../integration/lib.sh"

cluster_new 1 --acl on --acl-default-policy deny --audit-log "$WORK/audit"
cluster_start
"$RK_BUILD/tests/acl/list_routes" | python3 -B "$HERE/table.py" "${CLIENT[1]}" || fail "the table of routes"
AUDIT=$WORK/audit python3 -B "$HERE/cases.py" "${CLIENT[1]}" || fail "the cases"
AUDIT=$WORK/audit python3 -B "$HERE/roles.py" "${CLIENT[1]}" || fail "the cases for roles"
RK_BUILD=$RK_BUILD AUDIT=$WORK/audit python3 -B "$HERE/history.py" "${CLIENT[1]}" || fail "the cases for key history"
AUDIT=$WORK/audit python3 -B "$HERE/apps.py" "${CLIENT[1]}" || fail "the cases for apps"
node_stop 1
finish
