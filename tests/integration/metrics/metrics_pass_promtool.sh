#!/bin/bash
# promtool finds no fault in the configuration, the rules, or the metrics of leader and followers.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source-path=SCRIPTDIR source=../../metrics/lib.sh
. "$TESTS_DIR/metrics/lib.sh"

command -v promtool >/dev/null || skip "needs promtool, of the package prometheus"
promtool check config "$TOP/deploy/prometheus/prometheus.yml" >"$WORK/said" || fail "$(cat "$WORK/said")"
promtool test rules "$TOP"/deploy/prometheus/*.test.yml >"$WORK/said" || fail "the rules' tests"
helper label_pods "$WORK"
promtool test rules "$WORK"/*.test.yml >"$WORK/said" || fail "the rules' tests with a label for each pod"
cluster_new 3
cluster_start
catalog_wait
http PUT "$(url 1)/v1/catalog/register" -d '{"Node": "h", "Address": "127.0.0.1", "Service": {"Service": "a\"b\\c\u00e9"},
    "Check": {"Name": "c", "Status": "critical"}}'
expect_status 200
for i in 1 2 3; do
    put $i key value
    shows_wait $i 'raftkv_service_down{service_name="a.*"} 1' 'raftkv_service_health{.*,status="critical"} 1' \
        'raftkv_service_health{.*,status="passing"} 0'
    scrape $i
    expect_status 200
    promtool check metrics <<<"$BODY" || fail "the metrics of node $i"
done
finish
