#!/bin/bash
# A cluster whose release is older than the previous one is upgraded by stopping all members. Two of three then serve. The
# third is refused with a reason and is never ready, until it is upgraded too. A rolling upgrade, which is not supported, loses
# no write. The previous release with a low feature-level-max stands in for the older ones.
# shellcheck disable=SC2317 # wait_for calls the conditions
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source-path=SCRIPTDIR source=versions.sh
. "$HERE/versions.sh"

# Fails the test if node 3 is ever ready while a condition is awaited.
while_unready() { # CONDITION...
    ! node_is_ready 3 || fail "the member that is too old reports that it is ready"
    "$@"
}

leader_shows_the_reason() {
    [[ $(member_list 1 '.[] | select(.name == "n3").failure') == *'too old'* ]]
}

has_passed() { # TIME_MS
    [ "$(now_ms)" -ge "$1" ]
}

old_cluster_start 3 "$LOW_LEVEL"
all_stop
version_start new 1
version_start new 2
cluster_wait
level_wait "$OLD_LEVEL"
expect_get 2 before "$LOW_LEVEL"
put 1 after "$LOW_LEVEL"

version_start old 3 "$LOW_LEVEL"
wait_for 20 "the leader's log" while_unready log_says "$LEADER" 'event=member_too_old member=n3'
wait_for 20 "the leader's status" while_unready leader_shows_the_reason
wait_for 20 "the refused member's log" while_unready log_says 3 'too old'
wait_for 20 "two election timeouts" while_unready has_passed $(($(now_ms) + 2 * ELECTION_MS))
[ "$(node_field 3 .feature_level)" -le "$LOW_LEVEL" ] || fail "the refused member has received entries"
put 2 after "$LOW_LEVEL"

version_change new 3
cluster_wait
expect_get 3 after "$LOW_LEVEL" stale
level_wait "$NEW_LEVEL"

put 2 before new
as '' 200 GET 3 'kv/before?history'
[ "$(jq -r 'map(.Value | @base64d) | join(" ")' <<<"$BODY")" = "new $LOW_LEVEL" ] || fail "the history is $BODY"

old_cluster_start 3 "$LOW_LEVEL"

# At this level, a restore replaces the instances, and today's command must not promise otherwise.
"${CLI[new]}" --addr "$(url 1)" snapshot save "$WORK/low.rkb" || fail "cannot save a backup"
preview=$("${CLI[new]}" --addr "$(url 1)" snapshot restore "$WORK/low.rkb" --dry-run --json) || fail "no preview"
jq -e '.keeps_services == false' <<<"$preview" >/dev/null || fail "the preview is $preview"

writers_start "from-$LOW_LEVEL" 4 10
leader_wait
for i in $((LEADER % 3 + 1)) $(((LEADER + 1) % 3 + 1)) "$LEADER"; do
    version_change new "$i"
    wait_for 20 "node $i to run" answers_health "$i"
    writers_advance "from-$LOW_LEVEL" 20
done
level_wait "$NEW_LEVEL"
writers_stop "from-$LOW_LEVEL"
load_verify_all "from-$LOW_LEVEL"
note "rolling upgrade from a release of feature level $LOW_LEVEL: $LOAD"
expect_no_repair
finish
