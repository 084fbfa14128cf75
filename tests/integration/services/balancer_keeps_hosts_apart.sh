#!/bin/bash
# Behind HAProxy with the manual's configuration, the instances of two hosts stay separate.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$PATH:/usr/sbin
command -v haproxy >/dev/null || skip "haproxy is not installed"

# shellcheck disable=SC2317 # wait_for calls it
registers() {
    http PUT "https://127.0.0.1:$1/v1/agent/service/register" -d '{"Name": "web", "Port": 8080}'
    [ "$STATUS" = 200 ]
}

# shellcheck disable=SC2317 # wait_for calls it
checks_pass() {
    [ "$(curl -s --noproxy '*' "http://127.0.0.1:$((PORT + 2))/;csv" | grep -c L7OK)" = 3 ]
}

cluster_new 1 --trusted-proxies 127.0.0.1
cluster_use_tls
cluster_start
ports_choose 3
# All loopback addresses count as one host, so HAProxy gives the clients of each port another source address.
{
    printf '%s\n' global 'maxconn 100'
    # shellcheck disable=SC2016 # Markdown's backticks
    sed -n '/^```haproxy/,/^```$/p' "$TESTS_DIR/../docs/operations/monitoring.md" |
        sed -E "/^\`/d; s|bind .*|bind 127.0.0.1:$PORT-$((PORT + 1))|; s|(server n[0-9]) [^ ]+|\1 ${CLIENT[1]}|"
    printf '%s\n' "tcp-request connection set-src ipv4(192.0.2.1) if { dst_port $PORT }" \
        "tcp-request connection set-src ipv4(192.0.2.2) unless { dst_port $PORT }" \
        'frontend statistics' 'mode http' 'timeout client 1m' "bind 127.0.0.1:$((PORT + 2))" 'stats uri /'
} >"$WORK/haproxy.cfg"
haproxy -db -f "$WORK/haproxy.cfg" &
CHILDREN+=($!)

wait_for 30 "HAProxy's health checks" checks_pass
wait_for 30 "the first registration" registers "$PORT"
wait_for 30 "the second registration" registers $((PORT + 1))
found=$(fetch 1 /v1/catalog/service/web | jq -r 'map(.Address) | sort | join(" ")')
[ "$found" = '192.0.2.1 192.0.2.2' ] || fail "the instances are at $found"
finish
