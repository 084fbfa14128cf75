#!/bin/sh
# elf.sh -- scripts/check-elf accepts a program that needs only the C library, and rejects each kind of dependency on
# the compiler's installation.
set -eu
check=$(cd "$(dirname "$0")/../../scripts" && pwd)/check-elf
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
export HARDEN_LDFLAGS='-pie -Wl,-z,relro -Wl,-z,now'
echo 'int puts(const char *); int main(void) { return puts("assertion failed"); }' >main.c
gcc -fPIE -c main.c

link() { # FLAG...
    # shellcheck disable=SC2086 # a list of flags
    gcc $HARDEN_LDFLAGS -o raftkv main.o "$@"
}

rejects() { # MESSAGE FLAG...
    message=$1
    shift
    link "$@"
    if "$check" 2>output || ! grep -qF "$message" output; then
        echo "elf.sh: check-elf did not report $*" >&2
        exit 1
    fi
}

link
"$check"
rejects 'search path: /compiler/lib' -Wl,-rpath,/compiler/lib,--enable-new-dtags
rejects 'search path: /compiler/lib' -Wl,-rpath,/compiler/lib,--disable-new-dtags
for library in libgcc_s.so.1 libatomic.so.1 libstdc++.so.6 libubsan.so.1; do
    gcc -shared -Wl,-soname,$library -o stub.so -xc /dev/null
    rejects "toolchain: $library" -Wl,--no-as-needed stub.so
done
