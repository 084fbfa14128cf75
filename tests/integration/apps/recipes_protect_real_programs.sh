#!/bin/bash
# With the recipes of docs/guides/programs.md, a bad change harms one copy, and a good one fails no request.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

for program in nginx gunicorn redis-server; do
    command -v $program >/dev/null || skip "$program is not installed"
done

python_run "$HERE/recipes.py"
finish
