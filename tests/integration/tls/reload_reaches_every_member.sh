#!/bin/bash
# A reload reaches every member or names it, and the status shows each step of a CA rotation.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

tls_run reloading
finish
