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
for i in 1 2 3; do
    put $i key value
    scrape $i
    expect_status 200
    promtool check metrics <<<"$BODY" || fail "the metrics of node $i"
done
finish
