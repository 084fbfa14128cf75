#!/bin/bash
# rollouts_survive_the_upgrade.sh with the servers, `raftkv app run` and Python client of version 0.5.0.
# It runs only if ONLY names it.
OLD_VERSION=0.5.0 exec "$(dirname "$0")/rollouts_survive_the_upgrade.sh" "$@"
