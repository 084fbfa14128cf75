#!/bin/bash
# Prometheus watches three nodes with the shipped files, their times shortened. A leader is killed, the
# quorum lost, a disk filled: the right alerts fire, no others, and they end. Needs root.
# shellcheck disable=SC2317 # wait_for calls the functions
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source-path=SCRIPTDIR source=../../metrics/lib.sh
. "$TESTS_DIR/metrics/lib.sh"

command -v prometheus >/dev/null || skip "needs prometheus"
small_disk_mount 32m

cluster_new 3
EXTRA[3]="--data-dir $WORK/disk/data"
cluster_start
put 1 key value
ports_choose 1
prometheus=127.0.0.1:$PORT
helper shorten "$WORK" "${CLIENT[@]}"
prometheus --config.file "$WORK/prometheus.yml" --storage.tsdb.path "$WORK/series" \
    --web.listen-address "$prometheus" >"$WORK/prometheus.log" 2>&1 &
CHILDREN+=($!)

query() {
    http POST "http://$prometheus/api/v1/query" --data-urlencode "query=$1"
    [ "$STATUS" = 200 ]
}

holds() {
    query "$1" && [ "$(jq '.data.result | length' <<<"$BODY")" -gt 0 ]
}

# Some alerts depend on the machine, or on how an election went: they are left to the rules' own tests.
firing_are() {
    query 'ALERTS{alertstate="firing",
        alertname!~"RaftKV(SlowDisk|ThreadBusy|DiskFillingUp|FrequentElections|Restarted)"}' || return 1
    jq -r '.data.result[].metric | .alertname[6:] + " " + (.peer // .service_name // .instance)' <<<"$BODY" | sort >"$WORK/now-firing.log"
    [ "$(cat "$WORK/now-firing.log")" = "$(printf '%s\n' "$@" | sort)" ]
}

# expect_firing AFTER [ALERT...]
expect_firing() {
    wait_for 30 "$1: only these fire: ${*:2}" firing_are "${@:2}"
    note "$1: $(cut -d ' ' -f 1 "$WORK/now-firing.log" | xargs | sed 's/^$/quiet/')"
}

wait_for 30 "all are scraped" holds 'count(count_over_time(raftkv_ready[1m]) > 6) == 3'
expect_firing "healthy"

for service in web drained; do
    http PUT "$(url 1)/v1/agent/service/register" -d "{\"Name\": \"$service\", \"Check\": {\"TTL\": \"1h\"}}"
    expect_status 200
done
http PUT "$(url 1)/v1/agent/service/maintenance/drained?enable=true"
expect_firing "services down" "ServiceDown web"
helper dashboard "$prometheus"
missing=$(sed -n 's/^  expr: \(absent(raftkv_service_health.*\)/\1/p' "$TOP/docs/operations/monitoring.md")
! holds "$missing" || fail "the manual's rule misses a service that exists"
http PUT "$(url 1)/v1/agent/service/deregister/web"
wait_for 30 "the manual's rule finds that the service has gone" holds "$missing"
expect_firing "service gone" "ServiceVanished web"
http PUT "$(url 1)/v1/agent/service/register" -d '{"Name": "web", "Check": {"TTL": "1h", "Status": "passing"}}'
expect_firing "service back"

leader_wait
first=$LEADER
node_kill "$first"
leader_wait
second=$LEADER
last=$((6 - first - second))
expect_firing "leader killed" "NodeDown ${CLIENT[$first]}" "PeerUnreachable n$first" \
    "NoFailureTolerance ${CLIENT[$second]}"
node_kill "$second"
expect_firing "quorum lost" "NodeDown ${CLIENT[$first]}" "NodeDown ${CLIENT[$second]}" \
    "NoLeader ${CLIENT[$last]}" "NotReady ${CLIENT[$last]}"
node_start "$first"
node_start "$second"
cluster_wait
expect_firing "both back"

node_stop "$last"
node_start "$last"
wait_for 30 "a restart is told" holds "ALERTS{alertname=\"RaftKVRestarted\",instance=\"${CLIENT[$last]}\"}"
cluster_wait

# Below the soft limit of 2 MiB, with room for the node to go on.
fallocate -l $(($(df --output=avail -B1 "$WORK/disk" | tail -n 1) - (1 << 20))) "$WORK/disk/filler"
expect_firing "disk filled" "DiskNearlyFull ${CLIENT[3]}"
rm "$WORK/disk/filler"
expect_firing "room made"
wait_for 30 "the restart is forgotten" holds 'absent(ALERTS{alertname="RaftKVRestarted"})'
! grep 'Evaluating rule failed' "$WORK/prometheus.log" || fail "a rule cannot be evaluated"
finish
