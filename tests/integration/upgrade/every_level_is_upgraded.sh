#!/bin/bash
# rolling_upgrade_fails_no_request.sh from the other feature levels at which releases have left their clusters.
LEVELS='2 8 9 13 14' exec "$(dirname "$0")/rolling_upgrade_fails_no_request.sh"
