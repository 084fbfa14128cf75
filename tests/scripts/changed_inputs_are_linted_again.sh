#!/bin/bash
# lint_cache.py reuses a pass, also in a moved tree, but reports a finding that any changed input causes.
# shellcheck disable=SC2016 # the text of other scripts
set -eu
script=$(realpath "${srcdir:-.}/scripts/lint_cache.py")
command -v shellcheck >/dev/null || { echo "needs shellcheck"; exit 77; }
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir -p "$work"/tree/{src/deep,system,build,bin}
cd "$work/tree"
cache=$work/cache

# expect STATUS REUSED: lints the files.
expect() {
    local status=0
    printf '%s\n' "${files[@]}" | "$script" "$cache" "${linter[@]}" >"$work/output" 2>&1 || status=$?
    if [ $status != "$1" ] || ! grep -q "of which $2 had passed" "$work/output"; then
        echo "lines ${BASH_LINENO[*]}: expected status $1 and $2 reused passes, but got status $status"
        cat "$work/output"
        exit 1
    fi
}

# fails_with FILE TEXT REUSED: with this text in the file, every run fails. The earlier passes stay valid.
fails_with() {
    [ ! -e "$1" ] || mv "$1" "$work/saved"
    printf '%b\n' "$2" >"$1"
    expect 1 "$3"
    expect 1 1
    rm "$1"
    [ ! -e "$work/saved" ] || mv "$work/saved" "$1"
    expect 0 2
}

linter=(shellcheck -x) files=(src/main.sh src/other.sh)
printf '%s\n' '#!/bin/sh' '. "$(dirname "$0")/deep/lib.sh"' 'echo "$first $second"' >src/main.sh
printf '%s\n' '#!/bin/sh' true >src/other.sh
printf '%s\n' first=1 '# shellcheck source=system/inner.sh' '. "$1"' >src/deep/lib.sh
echo second=2 >system/inner.sh
expect 0 0
expect 0 2
fails_with src/other.sh '#!/bin/sh\necho $1' 1
fails_with src/deep/lib.sh second=2 1
fails_with system/inner.sh true 1
cache=/dev/null/unwritable expect 0 0
linter=(shellcheck) # a pass counts only for the same options
expect 1 0
linter=(shellcheck -x)

# Another program of the same version starts afresh. This one also edits an input while it runs.
printf '#!/bin/sh\ncase $* in *main.sh) echo second=2 >system/inner.sh ;; esac\nexec %s "$@"\n' \
    "$(command -v shellcheck)" >bin/shellcheck
chmod +x bin/shellcheck
for reused in 0 1; do
    echo true >system/inner.sh
    PATH=$PWD/bin:$PATH expect 0 $reused
done

# Only CI installs clang-tidy.
command -v clang-tidy-22 >/dev/null || exit 0
linter=(clang-tidy "$PWD/build") files=(src/other.c src/deep/main.c)
flags='-Isrc\n-isystem\nsystem\n-include\nconfig.h'
printf '%b\n' "$flags" -DFLAG=1 >compile_flags.txt
echo '{Checks: "-*,misc-unused-parameters", WarningsAsErrors: "*"}' >.clang-tidy
echo '#define CONFIG 1' >build/config.h
echo '#define SYSTEM 1' >system/library.h
printf '#ifdef __clang_analyzer__\n#include <library.h>\n#endif\n' >src/own.h
printf '#include "own.h"\n_Static_assert(CONFIG && SYSTEM && FLAG, "");\nint g(void) { return 77; }\n' >src/deep/main.c
echo 'int f(int unused) { return 0; } // NOLINT' >src/other.c
expect 0 0
mv "$work/tree" "$work/moved"
cd "$work/moved"
linter=(clang-tidy "$PWD/build")
expect 0 2
fails_with src/other.c 'int f(int unused) { return 0; }' 1
fails_with src/own.h '#include "missing.h"' 1
fails_with system/library.h '#define SYSTEM 0' 1
fails_with src/library.h '#define SYSTEM 0' 1 # a new header hides the system's
fails_with build/config.h '#define CONFIG 0' 0
fails_with compile_flags.txt "$flags\n-DFLAG=0" 0
fails_with .clang-tidy '{Checks: "-*,readability-magic-numbers", WarningsAsErrors: "*"}' 0
fails_with src/deep/.clang-tidy '{Checks: "-*,readability-magic-numbers", WarningsAsErrors: "*"}' 1

# A pass without a check does not count for a run with it.
echo 'int f(int unused) { return 0; }' >src/other.c
linter=(clang-tidy "$PWD/build" '--checks=-misc-unused-parameters,misc-static-assert')
expect 0 0
linter=(clang-tidy "$PWD/build")
expect 1 1
