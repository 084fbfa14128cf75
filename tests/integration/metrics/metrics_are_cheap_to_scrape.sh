#!/bin/bash
# A scrape of a node with 1,000 services takes at most 200 KB and, in a benchmark, 5 ms of CPU.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source-path=SCRIPTDIR source=../../metrics/lib.sh
. "$TESTS_DIR/metrics/lib.sh"

cluster_new 1
cluster_start
catalog_wait
helper register "${CLIENT[1]}" 1000 3
shows_wait 1 'raftkv_services 1000' 'raftkv_checks{status="passing"} 1000' 'raftkv_services_down 1000'
helper cost "${CLIENT[1]}"
finish
