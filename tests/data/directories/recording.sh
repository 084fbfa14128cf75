# shellcheck shell=bash
# The requests with which the record-level-N.sh scripts build their apps.
# shellcheck disable=SC2317 # wait_for calls the conditions
# shellcheck source-path=SCRIPTDIR source=../../integration/lib.sh
. "$(dirname "$0")/../../integration/lib.sh"

TOKEN=11ba8095-5c03-5bf5-b00a-d0512eeaaeb7
STEPS='"Steps": ["1", "100%"], "Bake": "168h"'
declare -A SEQUENCE APPLIED

send() { # PATH [BODY [CURL OPTION...]]
    as "$TOKEN" 200 PUT 1 "$1" -d "${2:-}" "${@:3}"
}

change() { # APP DOCUMENT
    send "kv/$1.json" "$2"
    as "$TOKEN" 200 GET 1 "app/$1"
}

# No timer ends while a test has the directory open.
define() { # APP [POLICY FIELDS]
    send "kv/$1.json" '{"pool": 1}'
    send "apps/definition/$1" '{"Layers": [{"Name": "'"$1"'.json"}],
        "Policy": {'"${2:-$STEPS}"', "ReadyTimeout": "168h"}}'
    as "$TOKEN" 200 GET 1 "app/$1"
}

is_offered() { # APP INSTANCE VERSION
    as "$TOKEN" 200 GET 1 "app/$1?instance=$1-$2"
    [ "$(header X-Raftkv-App-Version)" = "$3" ]
}

report() { # APP INSTANCE VERSION [FIELDS], where the last field gets the ID of the version
    wait_for 10 "version $3 for $1-$2" is_offered "$@"
    send "apps/report/$1" "{\"Instance\": \"$1-$2\", ${4:-\"Applied\"}: \"$(header X-Raftkv-App-Version-Id)\"}"
}

join() { # APP INSTANCE VERSION
    send agent/service/register "{\"Name\": \"$1\", \"ID\": \"$1-$2\", \"Check\": {\"TTL\": \"1h\", \"Status\": \"passing\"}}"
    report "$@"
}

beat() { # APP INSTANCE [STATUS [FIELDS [CURL OPTION...]]], which accepts any version that it is offered
    local id=$1-$2
    SEQUENCE[$id]=$((${SEQUENCE[$id]:-0} + 1))
    send "apps/heartbeat/$1?wait=0s" "{\"Instance\": \"$id\", \"Node\": \"box\", \"TTL\": \"24h\",
        \"Incarnation\": 7, \"Sequence\": ${SEQUENCE[$id]}, \"Status\": \"${3:-passing}\",
        \"Received\": \"${APPLIED[$id]:-}\", \"Applied\": \"${APPLIED[$id]:-}\" ${4:+,$4}}" "${@:5}"
    APPLIED[$id]=$(jq -r --arg old "${APPLIED[$id]:-}" '.Version.ID // $old' <<<"$BODY")
}

status_has() { # APP FILTER
    as "$TOKEN" 200 GET 1 "apps/status/$1"
    jq -e "$2" <<<"$BODY" >/dev/null
}

pack() { # NAME
    node_stop 1
    tar --owner=0 --group=0 --numeric-owner --exclude=ballast --exclude=LOCK \
        -czf "$HERE/$1.tar.gz" -C "$WORK/d1" . || fail "cannot pack $1"
}
