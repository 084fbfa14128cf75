#!/bin/bash
# rolling_upgrade_fails_no_request.sh from the other feature level at which the previous release serves.
IS_HELD=yes exec "$(dirname "$0")/rolling_upgrade_fails_no_request.sh"
