#!/bin/sh
# The embedded web UI must not exceed 325 KB. Run from the build directory.
set -eu
size=$(awk '$1 == "0}," { sum += $2 } END { print sum + 0 }' ui_files.c)
echo "the page has $size bytes"
[ "$size" -gt 0 ] && [ "$size" -le 325000 ]
