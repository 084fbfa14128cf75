#!/bin/bash
# Metrics reflect a node's activity, are served without a leader, and match the names in the alert rules, the
# dashboard and the manual.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source-path=SCRIPTDIR source=../../metrics/lib.sh
. "$TESTS_DIR/metrics/lib.sh"

cluster_new 3
EXTRA[1]="--data-dir $WORK/alone"
node_start 1
shows_wait 1 'raftkv_raft_has_leader 0' 'raftkv_ready 0' 'raftkv_keys 0'
[[ $(header Content-Type) == 'text/plain; version=0.0.4'* ]] || fail "$HEADERS"
[[ $BODY != *$'\nraftkv_tls_'* ]] || fail "an expiry without a certificate"
helper names "${CLIENT[1]}"
helper alerts
node_stop 1

# One node: no election comes between a request and its count.
EXTRA[1]=
cluster_new 1
cluster_start
catalog_wait
done_at() {
    http "$1" "$(url 1)$2" "${@:3}"
    expect_status 200
}
done_at PUT /v1/session/create
done_at PUT /v1/session/create
done_at PUT "/v1/kv/lock?acquire=$(jq -r .ID <<<"$BODY")"
done_at PUT /v1/kv/secret-a
done_at PUT /v1/kv/secret-b
http GET "$(url 1)/v1/kv/secret-c"
index=$(header X-Consul-Index)
http GET "$(url 1)/secret-path"
shows_wait 1 'raftkv_keys 3' 'raftkv_sessions 2' 'raftkv_locks 1' 'raftkv_raft_is_leader 1' \
    'raftkv_raft_leader_changes_total [1-9]' 'raftkv_disk_free_bytes [1-9].*' \
    'raftkv_stage_duration_seconds_count{stage="write"} 5' \
    'raftkv_http_requests_total{method="PUT",route="/v1/kv/",code="200"} 3' \
    'raftkv_http_requests_total{method="GET",route="/v1/kv/",code="404"} 1' \
    'raftkv_http_requests_total{method="other",route="other",code="404"} 1'
[[ $BODY != *secret* ]] || fail "a client's text is in a label"

done_at GET '/v1/agent/metrics?format=prometheus'
expect_body $'\nraftkv_keys 3\n'
done_at GET /v1/agent/metrics
[ "$(jq '.Gauges[] | select(.Name == "raftkv_keys").Value' <<<"$BODY")" = 3 ] || fail "$BODY"

# Three blocking queries on two HTTP threads, so two of them may share a response.
for _ in 1 2 3; do
    curl -s --noproxy '*' -o /dev/null "$(url 1)/v1/kv/secret-b?index=$index" &
    CHILDREN+=($!)
done
shows_wait 1 'raftkv_watchers 3'
done_at PUT /v1/kv/secret-b -d new
shows_wait 1 'raftkv_watchers 0' 'raftkv_http_requests_total{method="GET",route="/v1/kv/",code="200"} 3'
wait "${CHILDREN[@]}"
CHILDREN=()

# More checks than are counted in one slice.
helper register "${CLIENT[1]}" 40 60
shows_wait 1 'raftkv_hosts 10' 'raftkv_services 40' 'raftkv_checks{status="passing"} 2320'
done_at PUT /v1/catalog/deregister -d '{"Node": "h0", "CheckID": "c0-1"}'
shows_wait 1 'raftkv_checks{status="warning"} 40' 'raftkv_checks{status="critical"} 39'
done_at PUT /v1/agent/check/register -d "{\"Name\": \"own\", \"HTTP\": \"$(url 1)/healthz\", \"Interval\": \"1s\"}"
shows_wait 1 'raftkv_check_probes_total{.*} [1-9].*'

# Only a complete backup counts. Random values make this one larger than the socket buffers.
for i in {1..24}; do
    head -c 500000 /dev/urandom >"$WORK/value"
    done_at PUT "/v1/kv/large/$i" --data-binary "@$WORK/value"
done
curl -s --noproxy '*' "$(url 1)/v1/snapshot" | head -c 1 >/dev/null
shows_wait 1 'raftkv_http_requests_total{method="GET",route="/v1/snapshot",code="200"} 1' \
    'raftkv_http_connections 1' 'raftkv_backup_sent_timestamp_seconds 0'
before=$(date +%s)
"$RK_BUILD/raftkv" --addr "$(url 1)" snapshot save "$WORK/backup.rkb" >/dev/null || fail "no backup"
scrape 1
sent=$(sed -n 's/^raftkv_backup_sent_timestamp_seconds \([0-9]*\).*/\1/p' <<<"$BODY")
((before <= sent && sent <= $(date +%s))) || fail "a backup that began at $before is dated $sent"

kill -USR1 "${PID[1]}"
shows_wait 1 'raftkv_raft_snapshot_index [1-9].*' 'raftkv_log_lines_total{level="error"} 0'
rm "$WORK"/d1/snapshots/*
shows_wait 1 'raftkv_log_lines_total{level="error"} [1-9]'
node_stop 1

# certify DAYS: sets `expiry` to the line that the node must show.
certify() {
    local dir=$WORK/tls$1 end
    { "$RK_BUILD/raftkv" tls init --dir "$dir" &&
        "$RK_BUILD/raftkv" tls cert n1=127.0.0.1 --dir "$dir" --days "$1"; } >/dev/null || fail "no certificate"
    cp -p "$dir"/n1*.pem "$WORK"
    end=$(openssl x509 -in "$WORK/n1.pem" -noout -enddate)
    expiry="raftkv_tls_certificate_expiry_timestamp_seconds $(date -d "${end#*=}" +%s)"
}
certify 2
EXTRA[1]="--data-dir $WORK/secure --client-tls accept --tls-cert $WORK/n1.pem --tls-key $WORK/n1-key.pem"
node_start 1
shows_wait 1 "$expiry"
certify 90
kill -HUP "${PID[1]}"
shows_wait 1 "$expiry"
node_stop 1
finish
