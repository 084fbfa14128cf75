#!/bin/bash
# RK_BUILD=DIR record-old-rules.sh [NAME...] -- records rules-NAME.tar.gz with release 0.9.0, which it holds at the feature level
# that NAME begins with. Each log gives another state if a later level's rules are applied to it. old_rules.py sends the requests.
# shellcheck source-path=SCRIPTDIR source=recording.sh
. "$(dirname "$0")/recording.sh"
OLD_VERSION=0.9.0
# shellcheck source-path=SCRIPTDIR source=../../integration/upgrade/release.sh
. "$TESTS_DIR/integration/upgrade/release.sh"
RAFTKVD=$OLD_RAFTKVD

requests_send() { # FUNCTION
    python3 "$HERE/old_rules.py" "${CLIENT[1]}" "$TOKEN" "$1" || fail "old_rules.py $1"
}

# shellcheck disable=SC2317 # wait_for calls it
has_no_sessions() {
    [ "$(fetch 1 /v1/session/list)" = '[]' ]
}

[ $# -gt 0 ] || set -- 5-locks 7-eviction 8-keys 8-forget 9-apps 9-forget 9-random 10-apps 10-random 11-freezes 12-roles
for name in "$@"; do
    [ ! -e "$HERE/rules-$name.tar.gz" ] || fail "rules-$name.tar.gz exists, and golden files are never replaced"
    rm -rf "$WORK"/d? "$WORK"/n?.log
    count=1
    [ "$name" != 5-locks ] || count=3
    cluster_new $count --feature-level-max "${name%-*}" --acl on --acl-default-policy allow
    cluster_start
    send 'acl/bootstrap?insecure-peers' "{\"BootstrapSecret\": \"$TOKEN\"}"
    case $name in
    5-locks)
        catalog_wait
        requests_send locks
        node_kill 3
        wait_for 30 "the end of the failed member's sessions" has_no_sessions
        node_kill 2
        ;;
    *-forget)
        # An erasure compacts the log, but the next one waits for five seconds. Its command is still in the log until then.
        requests_send before_forget
        as "$TOKEN" 200 DELETE 1 history/kv/first
        log_comes_to_say 1 event=erased
        as "$TOKEN" 200 DELETE 1 history/kv/forgot/password
        ;;
    *-apps) requests_send "apps_${name%-*}" ;;
    *) requests_send "${name#*-}" ;;
    esac
    pack "rules-$name"
done
finish
