#!/bin/sh
# arm64.sh -- cross-compiles the tree for arm64 in build-arm64/ and runs the unit tests, which include the golden
# data files, under qemu-user. `make check-arm64` runs it in a chroot that has the toolchain and the libraries.
# The emulator is called explicitly, so no binfmt_misc registration is needed.
set -eu
cd "$(dirname "$0")/../.."
. scripts/lib.sh

[ -x configure ] || autoreconf -fi
mkdir -p build-arm64
cd build-arm64
# Debian's cross GCC is too old.
# shellcheck disable=SC2086 # a list of flags
../configure -q --build="$(uname -m)-linux-gnu" --host=aarch64-linux-gnu CC='clang-22 --target=aarch64-linux-gnu' \
    --enable-werror CFLAGS=-O2 ${CONFIGURE_FLAGS:-}

# The default CPU has pointer authentication, which is very slow to emulate.
export QEMU_CPU=neoverse-n1
export CK_EXCLUDE_TAGS=native # qemu-user lacks seccomp, memory limits, TCP_INFO and sequential consistency
status=0
tests_forget .
# shellcheck disable=SC2016 # make expands it
quietly check.log make -s -k -j"$(cores)" check-programs ONLY='$(unit_programs)' LOG_COMPILER=qemu-aarch64 ||
    status=1
tests_count . | counts_report $status
