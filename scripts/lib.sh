# lib.sh -- what the scripts share; sourced, POSIX sh.
# shellcheck shell=sh

say() {
    printf '== %s\n' "$*"
}

die() {
    printf '%s: %s\n' "$(basename "$0")" "$*" >&2
    exit 1
}

# quietly LOG COMMAND...: writes the output of COMMAND to LOG, and prints the relevant parts if it fails.
quietly() {
    log=$1
    shift
    "$@" >"$log" 2>&1 || failure_show "$log" "$@"
}

# with_progress LOG COMMAND...: like quietly, but counts the files that make compiles, and prints the result of each test.
with_progress() {
    log=$1
    shift
    # A POSIX shell reports only the status of a pipeline's last command, so success is passed along as the last line.
    { "$@" 2>&1 && printf '\nsucceeded\n'; } | tee "$log" | (
        compiled=0 last=''
        while IFS= read -r line; do
            last=$line
            case $line in
            '  CC '*)
                compiled=$((compiled + 1))
                [ $((compiled % 100)) -ne 0 ] || echo "   $compiled files compiled"
                ;;
            PASS:* | FAIL:* | ERROR:* | SKIP*) printf '   %s\n' "$line" ;;
            esac
        done
        [ "$last" = succeeded ]
    ) || failure_show "$log" "$@"
}

# failure_show LOG COMMAND...: prints the relevant parts of a failed command's log, and returns 1.
failure_show() {
    log=$1
    shift
    echo "failed: $*"
    # Compiler errors, failed tests and seeds, and the logs that test runners quote after a bar.
    grep -aE '^(FAIL|ERROR|not ok|seed [0-9]|  \| )|error:|undefined reference' "$log" || true
    # Each test of make check has its own log.
    sed -nE 's/^(FAIL|ERROR): ([^ ]*)$/\2.log/p' "$log" | while read -r test_log; do
        [ -f "$test_log" ] || continue
        echo "-- $test_log"
        grep -a -m 3 -A 40 -E '(ERROR|WARNING): [A-Za-z]*Sanitizer|runtime error:' "$test_log" || true
        tail -n 40 "$test_log"
    done
    echo "-- the end of $(realpath "$log")"
    grep -avE '^(PASS|  \| |  (CC|CCLD|AR) )' "$log" | tail -n 60
    return 1
}

cores() {
    nproc 2>/dev/null || echo 1
}

# Which of the Debian packages are not installed.
packages_missing() {
    dpkg-query -W -f '${Package} ${Status}\n' "$@" 2>/dev/null | awk -v wanted="$*" '
        / install ok installed$/ { installed[$1] }
        END {
            count = split(wanted, packages)
            for (i = 1; i <= count; i++) if (!(packages[i] in installed)) printf "%s ", packages[i]
        }'
}

# Prints the directory for what is kept between runs. It may be deleted at any time between them.
cache_directory() {
    realpath -m -- "${RK_CACHE:-${XDG_CACHE_HOME:-${HOME:-$(getent passwd "$(id -u)" | cut -d : -f 6)}/.cache}/raftkv}"
}

# Puts the Python environment and the npm linters that bootstrap.sh installs on PATH. A second call changes nothing, so
# that a directory that was put before them keeps its place.
tools_enable() {
    tools_directory=$(cache_directory)/tools
    case :$PATH: in
    *:"$tools_directory/python/bin":*) ;;
    *) export PATH="$tools_directory/python/bin:$tools_directory/npm/node_modules/.bin:$PATH" ;;
    esac
}

# Makes the compilers run through ccache, if it is installed and the cache is writable. Where the compiler lists
# dependencies (-MD), the depend mode saves a run of the preprocessor, which would make a miss up to 70 % slower.
ccache_enable() {
    ccache_directory=$(cache_directory)/ccache
    if [ -d /usr/lib/ccache ] && mkdir -p "$ccache_directory" 2>/dev/null && [ -w "$ccache_directory" ]; then
        export PATH="/usr/lib/ccache:$PATH" CCACHE_DIR="$ccache_directory" CCACHE_DEPEND=1
    fi
}

# tree_configure DIRECTORY [FLAG...]: configures a build there with the flags and CONFIGURE_FLAGS, unless that has
# been done. Call it from the top directory.
tree_configure() {
    ccache_enable
    mkdir -p "$1"
    if [ ! -x configure ] || [ ! -f Makefile.in ] || [ -n "$(find configure.ac -newer configure)" ]; then
        say "autoreconf"
        quietly "$1/autoreconf.log" autoreconf -fi || return 1
    fi
    (
        cd "$1" || exit 1
        shift
        # shellcheck disable=SC2086 # a list of flags
        set -- "$@" ${CONFIGURE_FLAGS:-}
        if [ ! -f Makefile ] || [ "$*" != "$(cat .configure-flags 2>/dev/null)" ]; then
            say "configure $*"
            ../configure -q "$@" || exit 1
            printf '%s' "$*" >.configure-flags
        fi
    )
}

# Configures build-asan for scripts/asan.sh and for CI. Nothing in the objects depends on the tree's path, so each
# finds the other's objects in ccache.
asan_configure() {
    export CCACHE_NOHASHDIR=1
    tree_configure build-asan CC=clang-22 CFLAGS='-O1 -g1 -fdebug-compilation-dir=.' --enable-werror \
        --enable-sanitize=address,undefined --enable-test-hooks
}

# tree_build DIRECTORY: configures with tree_configure, and builds everything.
tree_build() {
    tree_configure "$1"
    say "build"
    (cd "$1" && with_progress build.log make -s -j"$(cores)" all)
}

# Prints "PASSED FAILED SKIPPED" from the results of `make check`. A test with a NAME.log.tap file counts once per
# case, and any other test counts once, from its NAME.trs file.
tests_count() {
    find "$1" -name '*.trs' -print | while read -r trs; do
        result=$(sed -n 's/^:global-test-result: //p' "$trs" | head -n 1)
        tap=${trs%.trs}.log.tap
        passed=0 failed=0 skipped=0
        if [ -s "$tap" ]; then
            skipped=$(grep -c '^ok.*# SKIP' "$tap" || true)
            passed=$(($(grep -c '^ok' "$tap" || true) - skipped))
            failed=$(grep -c '^not ok' "$tap" || true)
        fi
        case $result in
        PASS) [ $((passed + failed)) -gt 0 ] || passed=1 ;;
        SKIP) skipped=1 ;;
        *) [ "$failed" -gt 0 ] || failed=1 ;; # a crash leaves no line of its own
        esac
        echo "$passed $failed $skipped"
    done | awk '{ p += $1; f += $2; s += $3 } END { print p + 0, f + 0, s + 0 }'
}

# Prints "NAME: REASON" for each test or case that tests_count counts as skipped.
tests_skips() {
    find "$1" -name '*.trs' -print | sort | while read -r trs; do
        if grep -q '^:global-test-result: SKIP' "$trs"; then
            grep -asi -m 1 skip "${trs%.trs}.log" || echo "no reason given"
        else
            grep -as '^ok.*# SKIP' "${trs%.trs}.log.tap"
        fi | sed "s/^/$(basename "$trs" .trs): /"
    done
}

# Prints "SECONDS NAME" for each result on standard input that ends with a time, such as "PASS: NAME (1.5 s)" or
# "ok NAME, 2 s".
times_in() {
    sed -nE 's/^(PASS|FAIL|FAILED|TIME|ok):? +(.*[^ ,(])[ ,(]+([0-9.]+) s\)?( \(.*\))?$/\3 \2/p'
}

# Prints "SECONDS NAME" for each test of `make check` that has run, from the line that tests/timed adds to its log.
tests_times() {
    find "$1" -name '*.trs' | sed 's/trs$/log/' | xargs -r grep -ahs '^TIME: ' | times_in
}

# Prints the ten slowest of the lines "SECONDS NAME" on standard input.
times_report() {
    LC_ALL=C sort -rn | awk '
        NR == 1 { print "slowest tests:" }
        NR <= 10 { printf "%6.0f s  %.100s\n", $1, substr($0, length($1) + 2) }'
}

# Deletes earlier results, so that tests_count sees only this run.
tests_forget() {
    find "$1" \( -name '*.trs' -o -name '*.log.tap' \) -exec rm -f {} +
}

# counts_in [FILE...]: prints "PASSED FAILED SKIPPED" for each summary line.
counts_in() {
    sed -n 's/^\([0-9]*\) passed, \([0-9]*\) failed, \([0-9]*\) skipped$/\1 \2 \3/p' "$@"
}

# counts_report STATUS: adds up the lines "PASSED FAILED SKIPPED" on standard input and prints a summary line.
# A nonzero STATUS counts as a failure if no test failed, as after a build error. Fails if anything failed.
counts_report() {
    awk -v status="$1" '
        { passed += $1; failed += $2; skipped += $3 }
        END {
            if (status != 0 && failed == 0) failed = 1
            printf "%d passed, %d failed, %d skipped\n", passed, failed, skipped
            exit (failed > 0)
        }'
}
