#!/bin/bash
# RK_BUILD=DIR record-level-13.sh -- records level-13.tar.gz with the programs in DIR.
# Do not replace that file once a release has feature level 13.
# shellcheck source-path=SCRIPTDIR source=recording.sh
. "$(dirname "$0")/recording.sh"

export RK_LOOPBACK_ONLY=1
python3 "$TESTS_DIR/integration/services/checked.py" >"$WORK/ports" &
CHILDREN+=("$!")
cluster_new 1 --feature-level-max 13 --acl on --acl-default-policy allow
cluster_start
send 'acl/bootstrap?insecure-peers' "{\"BootstrapSecret\": \"$TOKEN\"}"
wait_for 10 "the target's ports" test -s "$WORK/ports"
read -r OPEN _ <"$WORK/ports"

# shellcheck disable=SC2317 # wait_for calls it
answers_503() { # ID
    as "$TOKEN" 200 GET 1 health/checks/db
    jq -e --arg id "$1" 'any(.ServiceID == $id and (.Output | contains(": 503 ")))' <<<"$BODY" >/dev/null
}

# "standby" survives the other role, and "successor" displaces "old", which has its target.
for pair in standby:primary old:replica successor:replica; do
    http PUT "http://127.0.0.1:$OPEN/${pair#*:}/503"
    send agent/service/register "{\"Name\": \"db\", \"ID\": \"${pair%:*}\", \"Port\": 5432,
        \"Check\": {\"HTTP\": \"http://127.0.0.1:$OPEN/${pair#*:}\", \"Interval\": \"1h\"}}"
    wait_for 10 "the answer" answers_503 "${pair%:*}"
done
pack level-13
finish
