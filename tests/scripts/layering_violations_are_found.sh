#!/bin/sh
# check-includes, check-calls and check-pure accept a small valid project, and reject each kind of violation in it.
set -eu
scripts=$(cd "${srcdir:-.}/scripts" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

# rejects MESSAGE COMMAND...: the command fails, and prints MESSAGE.
rejects() {
    message=$1
    shift
    if "$@" >output 2>&1 || ! grep -qF "$message" output; then
        echo "expected '$*' to fail with: $message"
        cat output
        exit 1
    fi
}

# -- check-includes: app/high may include app/low, and all of app may include base --

mkdir -p scripts src/base src/other src/app/high src/app/low/deep
echo stdint.h >scripts/headers-everywhere
printf 'base\n<zlib.h> zip.c\n' >src/app/.may_include
echo app/low >src/app/high/.may_include
touch src/base/.may_include src/app/low/.may_include src/app/low/deep/.may_include
printf '#include %s\n' '<stdint.h>' '<zlib.h>' '"app/high/zip.h"' '"app/low/a.h"' '"base/os/b.h"' \
    >src/app/high/zip.c
"$scripts/check-includes" .

# rejects_include FOLDER HEADER
rejects_include() {
    echo "#include $2" >"src/$1/bad.c"
    rejects "src/$1/bad.c:1: may not include $2" "$scripts/check-includes" .
    rm "src/$1/bad.c"
}
rejects_include app/low '"app/high/zip.h"'
rejects_include app/low '"app/top.h"'
rejects_include app/low/deep '"other/c.h"'
rejects_include app/high '"app/low/deep/d.h"'
rejects_include app/high '"base/../other/c.h"'
rejects_include app/high '<zlib.h>'
rejects_include base '"app/low/a.h"'

echo app/high >src/app/low/.may_include
echo '#include "app/high/zip.h"' >src/app/low/a.h
"$scripts/check-includes" .
echo no-cycles >>src/app/.may_include
rejects 'folders include each other' "$scripts/check-includes" .
rm src/app/low/a.h
"$scripts/check-includes" .

echo >src/other/c.c
rejects 'src/other/.may_include is missing' "$scripts/check-includes" .

# -- check-calls --

# add_function NAME CALLEE: puts NAME.o into the archive.
add_function() {
    echo "void $2(void); void $1(void) { $2(); }" >"$1.c"
    ${CC:-cc} -c "$1.c"
    ${AR:-ar} rc calls.a "$1.o"
}
add_function high middle
add_function middle low
add_function low external
"$scripts/check-calls" calls.a

add_function low high
rejects 'call each other' "$scripts/check-calls" calls.a

${AR:-ar} rc empty.a
rejects 'has no symbols' "$scripts/check-calls" empty.a

# -- check-pure: an object for link-time optimization has a second symbol table, which omits built-in functions --

echo 'void *malloc(unsigned long); void *get(void) { return malloc(1); }' >impure.c
${CC:-cc} -Werror -O2 -flto -ffat-lto-objects -c impure.c 2>/dev/null || ${CC:-cc} -w -c impure.c
${AR:-ar} rc impure.a impure.o
rejects 'forbidden symbols: malloc' "$scripts/check-pure" impure.a

echo 'extern char __start_section[] __attribute__((weak)); char *get(void) { return __start_section; }' >pure.c
${CC:-cc} -w -c pure.c
${AR:-ar} rc pure.a pure.o
"$scripts/check-pure" pure.a

# -- check-pure: deterministic code may append to a buffer, but not with rk_buf_printf --

rm calls.a
add_function append rk_buf_append_text
"$scripts/check-pure" calls.a

add_function format rk_buf_printf
rejects 'forbidden symbols: rk_buf_printf' "$scripts/check-pure" calls.a
