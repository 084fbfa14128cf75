#!/bin/bash
# Every node accepts TTL updates, without a log entry for each. A new leader expires only the checks that get no
# updates, which invalidates their sessions. The PROXY protocol can identify the caller.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

registers() { # I ID TTL
    http PUT "$(url "$1")/v1/agent/service/register" \
        -d "{\"Name\": \"web\", \"ID\": \"$2\", \"Check\": {\"TTL\": \"$3\", \"Status\": \"passing\"}}"
    expect_status 200
}

beats() { # I ID STATUS
    http PUT "$(url "$1")/v1/agent/check/pass/service:$2"
    expect_status "$3"
}

answers() { # I PATH CONDITION
    curl -s --noproxy '*' "$(url "$1")$2" | jq -e "$3" >"$WORK/null"
}

cluster_new 3 --trusted-proxies 127.0.0.1
cluster_start
catalog_wait
registers 1 stays 1h
registers 2 goes 1h
before=$(header X-Consul-Index)
for i in 1 2 3 1 2 3; do
    beats "$i" stays 200
    beats "$i" nobody 404
done
beats 1 goes 200
[ "$(header X-Consul-Index)" = "$before" ] || fail "the log grew from $before to $(header X-Consul-Index)"

http PUT "$(url 1)/v1/session/create" -d '{"Checks": [], "ServiceChecks": [{"ID": "service:goes"}]}'
expect_status 200
leader_wait
registers 1 goes 1s
node_kill "$LEADER"
other=$((LEADER % 3 + 1))
wait_for 30 "the silent one to expire" answers "$other" '/v1/health/service/web?passing' \
    '[.[].Service.ID] == ["stays"]' 2>"$WORK/null"
answers "$other" /v1/session/list '. == []' || fail "the session outlived its check"
beats "$other" stays 200

exec {proxy}<>"/dev/tcp/127.0.0.1/${CLIENT[$other]##*:}"
printf '%s\r\n' 'PROXY TCP4 127.0.0.1 127.0.0.1 1 2' 'GET /healthz HTTP/1.0' '' >&"$proxy"
read -r _ status _ <&"$proxy"
[ "$status" = 200 ] || fail "behind a PROXY header the answer is $status"
finish
