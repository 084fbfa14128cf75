#!/bin/bash
# While a member that is down or has a low feature-level-max keeps the cluster below the level at which this version serves, the
# first upgraded node is not ready, and the others serve. The node names that member, or refers to `raftkv doctor`, which does.
# The remedies that it suggests work.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source-path=SCRIPTDIR source=versions.sh
. "$HERE/versions.sh"

CHECKS=40 # so many that every member has some

# shellcheck disable=SC2317 # wait_for calls it
obstacle_is_named() { # UPGRADED_NODE OBSTACLE_NODE
    readyz_says "$1" "member \"n$2\" is refused" && return
    readyz_says "$1" 'raftkv doctor' &&
        [[ $("${CLI[new]}" --addr "$(url "$1")" doctor 2>&1 | tr -s ' \n' ' ') == *"instead of $OLD_LEVEL, because n$2 "* ]]
}

expect_obstacle() { # UPGRADED_NODE OBSTACLE_NODE
    wait_for 20 "node $1 to name node $2" obstacle_is_named "$1" "$2"
    http GET "$(url "$1")/readyz"
    expect_status 503
    expect_body 'feature level'
    REASON=$BODY
    note "$REASON"

    http PUT "$(url "$1")/v1/kv/held" -d 1
    expect_status 500
    [ "$(node_field "$1" .leader)" = "" ] || expect_body 'No cluster leader: this node accepts no writes'
    [ "$(header X-Raftkv-Outcome)" = not-done ] || fail "the outcome is '$(header X-Raftkv-Outcome)'"
    put "$LEADER" meanwhile "$1"
    as '' 404 GET "$LEADER" kv/held
    ! node_is_ready "$1" || fail "node $1 is ready at feature level $LOW_LEVEL"
    level_is "$LOW_LEVEL" "$LEADER" || fail "the cluster has left feature level $LOW_LEVEL"
}

# shellcheck disable=SC2317 # wait_for calls it
checks_are() { # STATUS
    as '' 200 GET "$LEADER" health/checks/web
    jq -e "length == $CHECKS and all(.Status == \"$1\")" <<<"$BODY" >/dev/null
}

# An unready node must go on with its share of the health checks, and must not let its clients' sessions and instances expire.
expect_upkeep() { # UPGRADED_NODE
    local i session target
    python3 "$HERE/../services/checked.py" >"$WORK/ports" &
    CHILDREN+=("$!")
    wait_for 10 "the target's ports" test -s "$WORK/ports"
    target=http://127.0.0.1:$(cut -d ' ' -f 1 "$WORK/ports")
    for ((i = 0; i < CHECKS; i++)); do
        as '' 200 PUT "$LEADER" agent/service/register \
            -d "{\"Name\": \"web\", \"ID\": \"web$i\", \"Check\": {\"HTTP\": \"$target/web\", \"Interval\": \"1s\"}}"
    done
    wait_for 30 "all checks to pass" checks_are passing
    http PUT "$target/web/500"
    wait_for 30 "all checks to fail" checks_are critical

    as '' 200 PUT "$LEADER" session/create -d '{"TTL": "1h", "Checks": []}'
    session=$(jq -r .ID <<<"$BODY")
    as '' 200 PUT "$1" "session/renew/$session"
    as '' 200 PUT "$LEADER" agent/service/register -d '{"Name": "job", "Check": {"TTL": "1h"}}'
    as '' 200 GET "$1" health/checks/job
    as '' 200 PUT "$1" agent/check/pass/service:job
    ! node_is_ready "$1" || fail "node $1 is ready at feature level $LOW_LEVEL"
}

expect_service() { # UPGRADED_NODE
    cluster_wait
    level_wait "$OLD_LEVEL"
    expect_get "$1" meanwhile "$1"
    put "$1" after "$1"
}

# Node 5 is down. Five members keep their quorum, and thus their leader, while another one restarts.
old_cluster_start 5 "$LOW_LEVEL"
all_stop
for i in 1 2 3 4; do
    version_start old "$i"
done
cluster_wait
follower_find
upgraded=$FOLLOWER
version_change new "$upgraded"
expect_obstacle "$upgraded" 5
[[ $REASON == *"raftkv leader transfer n$upgraded"* ]] || fail "the reason names no way out: $REASON"
expect_get "$upgraded" meanwhile "$upgraded"
expect_upkeep "$upgraded"
"${CLI[new]}" --addr "$(url "$upgraded")" leader transfer "n$upgraded" || fail "cannot transfer the leadership"
expect_service "$upgraded"
version_start old 5
cluster_wait
expect_get 5 after "$upgraded"
level_wait "$OLD_LEVEL"

# One member still has feature-level-max. It is first a follower, and then the leader.
for role in follower leader; do
    old_cluster_start 3 "$LOW_LEVEL"
    leader_wait
    upgraded=$((LEADER % 3 + 1)) other=$(((LEADER + 1) % 3 + 1)) limited=$LEADER
    if [ $role = follower ]; then
        limited=$other other=$LEADER
    fi
    version_change old "$other"
    cluster_wait
    if [ "$LEADER" = "$upgraded" ] || { [ $role = follower ] && [ "$LEADER" = "$limited" ]; }; then
        "${CLI[old]}" --addr "$(url "$other")" leader transfer "n$other" || fail "cannot transfer the leadership"
        cluster_wait
    fi
    version_change new "$upgraded"
    expect_obstacle "$upgraded" "$limited"
    # A node that refuses its leader cannot learn which entries are committed.
    [ $role = leader ] || expect_get "$upgraded" before "$LOW_LEVEL" stale
    version_change old "$limited"
    expect_service "$upgraded"
done
expect_no_repair
finish
