#!/bin/sh
# http.sh 'UNIT_PROGRAM...' 'INTEGRATION_TEST...' -- runs the tests of `make check-http` in the build directory.
# If MHD_LIBDIR is set, the programs must load libmicrohttpd from that directory. They are not recompiled, just as
# after an upgrade of the operating system. Ends with "N passed, N failed, N skipped".
set -eu
# shellcheck source-path=SCRIPTDIR source=../../scripts/lib.sh
. "$(dirname "$0")/../../scripts/lib.sh"
unit_programs=$1 integration_tests=$2

library_of() { # PROGRAM
    ldd "$1" | sed -n 's/^[[:space:]]*libmicrohttpd[^ ]* => \(.*\) (0x.*/\1/p'
}

version_of() { # LIBRARY
    python3 -c 'import ctypes, sys
get_version = ctypes.CDLL(sys.argv[1]).MHD_get_version
get_version.restype = ctypes.c_char_p
print(get_version().decode())' "$1"
}

# The dynamic linker silently falls back to the system's library if the directory has no usable one.
if [ -n "${MHD_LIBDIR:-}" ]; then
    [ -d "$MHD_LIBDIR" ] || die "MHD_LIBDIR: $MHD_LIBDIR is not a directory"
    directory=$(realpath -- "$MHD_LIBDIR")
    export LD_LIBRARY_PATH="$directory${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}"
    for program in ./raftkvd $unit_programs; do
        library=$(library_of "$program")
        [ "${library%/*}" = "$directory" ] ||
            die "$program does not load libmicrohttpd from $directory${library:+; it loads $library}"
    done
fi
library=$(library_of ./raftkvd)
say "libmicrohttpd $(version_of "$library") ($library)"

status=0
tests_forget .
quietly http-unit.log "$MAKE" -s check-programs ONLY="$unit_programs" || status=1
quietly http-integration.log "$MAKE" -s check-integration ONLY="$integration_tests" || status=1
tests_count . | counts_report $status
