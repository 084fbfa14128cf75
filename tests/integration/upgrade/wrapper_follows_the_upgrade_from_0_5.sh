#!/bin/bash
# wrapper_follows_the_upgrade.sh with a server of version 0.5.0. It runs only if ONLY names it.
OLD_VERSION=0.5.0 exec "$(dirname "$0")/wrapper_follows_the_upgrade.sh" "$@"
