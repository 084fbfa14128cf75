#!/bin/bash
# Every field of src/registry/fields.h appears in every view and filter, whether it comes from a request, a
# definition file or a migration. The cases are in catalog_fields.py.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

cluster_new 1
cluster_start
python3 -B "$HERE/catalog_fields.py" "$RK_BUILD/raftkv" "${CLIENT[1]}" "$WORK" || fail "catalog_fields.py"
finish
