#!/bin/bash
# previous_release_is_upgraded.sh with version 0.5.0, which must reject data of a higher feature level.
OLD_VERSION=0.5.0 exec "$(dirname "$0")/previous_release_is_upgraded.sh" "$@"
