#!/bin/bash
# stages.sh -- the stages of .ci/run, which sources this file.
#
# A stage is a function stage_NAME. It starts in $source, builds below $tmp, and appends lines of the form
# "PASSED FAILED SKIPPED" to the file $counts. It fails if it counts a failure or returns nonzero; `set -e` is not
# in effect.
declare tmp source counts
jobs=$(cores)
sanitized_jobs=6 # integration tests at a time under a sanitizer
configure_flags=(--enable-werror --disable-dependency-tracking CPPFLAGS=-MD) # only ccache needs the dependencies
gcc_flags=CFLAGS=-O2 # generates the same code as the default, -g -O2, in less time

# Unit tests of code that uses threads.
tsan_units=(tests/unit/{cli,http,base,node,whole_node,options,server}_tests
    tests/unit/test_{snap_thread,node_heal})

# Integration tests in which all threads of a node interact.
tsan_runs=(
    leader_killed_under_load follower_killed_under_load all_killed_at_once_under_load
    snapshots_all_the_time_under_kills leader_hands_over_at_sigterm every_node_answers_every_request
    blocking_reads_wake_at_every_node watch_stream_misses_nothing locks_outlive_a_killed_leader
    idle_connections_cost_nobody deposed_leader_under_lease_gives_no_old_value memory_stays_flat
    members_run_checks metrics_follow_the_node tls_comes_without_a_failed_write tokens_guard_a_cluster
    busy_poll_rests app_reads_reflect_writes files_are_encrypted
)

# Integration tests whose code already runs under AddressSanitizer in another test or in the simulator.
asan_omitted_runs=(
    follower_killed_under_load all_killed_at_once_under_load five_nodes_lose_two
    deposed_leader_gives_no_old_value cut_off_leader_gives_no_old_value no_leader_is_said
    suffix_never_committed_is_given_up late_member_is_written_down memory_store_and_dev
    differing_election_timeout_is_refused directory_of_another_is_refused
    snapshots_all_the_time_under_kills memory_stays_flat members_are_replaced
    single_node_keeps_what_it_acknowledged stock_clients_keep_their_recipes
    members_are_upgraded_one_by_one members_grow_and_shrink_under_load moved_member_is_found
    newcomer_at_a_wrong_address removed_members_learn_of_it member_changes_are_refused
    snapshot_goes_on_after_kills wiped_node_is_refused shortened_log_is_refilled
    quorum_lost_is_recovered command_line_fills_a_terminal command_line_closes_a_cluster
    encrypted_files_are_repaired python_client_follows_rollouts rollouts_outlive_killed_leaders
    previous_release_is_upgraded level_8_cluster_is_upgraded rollouts_survive_the_upgrade
)

# ---- Builds. Each function enters its build directory and reuses what an earlier stage built there. ----

# The path of the source is relative, so that ccache sees the same commands in every run.
configure_in() { # DIRECTORY FLAG...
    mkdir -p "$1" && cd "$1" || return 1
    [ -f Makefile ] ||
        quietly configure.log "$(realpath --relative-to=. "$source")/configure" -q "${configure_flags[@]}" "${@:2}"
}

build() { # MAKE_ARGUMENT...
    quietly build.log make -s -j"$jobs" "$@"
}

gcc_build() { # TARGET...
    configure_in "$source/build" "$gcc_flags" && build "$@"
}

# The tests and the fuzzers share this build. libFuzzer gets edge coverage only, because tracing adds a call to
# every comparison that the tests execute.
asan_build() { # MAKE_ARGUMENT...
    configure_in "$tmp/asan" CC=clang CFLAGS='-O1 -g1 -fno-sanitize-coverage=trace-cmp,indirect-calls' \
        --enable-fuzz --enable-test-hooks && build "$@"
}

tsan_build() {
    configure_in "$tmp/tsan" CC=clang CFLAGS='-O1 -g1' --enable-sanitize=thread && build all "${tsan_units[@]}"
}

# ---- Running and counting ----

as_one_test() { # COMMAND...
    if "$@"; then
        echo "1 0 0" >>"$counts"
    else
        echo "0 1 0" >>"$counts"
    fi
}

# make_tests TARGET [MAKE_ARGUMENT...]: for a target that leaves a .trs file for each test.
make_tests() {
    local status=0
    tests_forget .
    quietly "$1.log" make -s -k "$@" || status=1
    grep '^SKIP' "$1.log"
    tests_count . | counts_report $status | counts_in >>"$counts"
}

# make_reporting TARGET [MAKE_ARGUMENT...]: for a target that ends with "N passed, N failed, N skipped".
make_reporting() {
    local status=0
    quietly "$1.log" make -s "$@" || status=1
    grep -iE '^skip|[1-9][0-9]* skipped\)' "$1.log"
    counts_in "$1.log" | tail -n 1 | counts_report $status | counts_in >>"$counts"
}

# ---- Stages ----

stage_check() {
    local status=0
    CONFIGURE_FLAGS="${configure_flags[*]} $gcc_flags" \
        scripts/check.sh >"$tmp/check.log" 2>&1 || status=1
    sed 's/^/  /' "$tmp/check.log"
    counts_in "$tmp/check.log" | tail -n 1 >>"$counts"
    return $status
}

# Adds a program that Debian lacks to the stage's PATH, if it can be installed from conda-forge.
conda_provide() { # PROGRAM PACKAGE
    PATH=$PATH:$RK_CACHE/$1/bin
    if ! command -v "$1" >/dev/null && command -v micromamba >/dev/null; then
        quietly "$tmp/$1.log" timeout 300 micromamba create -y -p "$RK_CACHE/$1" --override-channels -c conda-forge "$2"
    fi
}

workflows_lint() {
    conda_provide actionlint actionlint=1.7.12
    if command -v actionlint >/dev/null; then
        as_one_test actionlint "$source"/.github/workflows/*.yml
    else
        echo "SKIP: checking the hosted workflow needs actionlint"
        echo "0 0 1" >>"$counts"
    fi
}

stage_lint() {
    workflows_lint
    configure_in "$tmp/lint" && as_one_test "$source/scripts/check-lint"
}

stage_faults() {
    gcc_build all || return 1
    make_reporting check-faults
    make_reporting check-power
}

stage_fleet() {
    gcc_build all || return 1
    make_reporting check-fleet
}

stage_programs() {
    gcc_build all || return 1
    make_reporting check-clients-discovery
    make_reporting check-libraries
    make_reporting check-metrics
    make_reporting check-openapi
    make_reporting check-ui
    make_reporting check-portable-client
    conda_provide helm kubernetes-helm=4.2.0
    make_reporting check-chart
}

stage_debian12() {
    configure_in "$tmp/debian12" && make_reporting check-debian12
}

stage_debian13() {
    configure_in "$tmp/debian13" && make_reporting check-debian13
}

stage_clang() {
    as_one_test asan_build check TESTS=
    as_one_test tsan_build
}

# The repository checks do not depend on the build, and one small world runs all the code of the search.
# Sorting starts the simulators, which take longest, before the unit tests.
stage_asan() {
    asan_build check TESTS= || return 1
    RK_WORLDS=1 make_tests check -j$((2 * jobs)) \
        TESTS="\$(sort \$(check_PROGRAMS) \$(filter tests/%,\$(dist_check_SCRIPTS)))"
    make_tests check-integration JOBS=$sanitized_jobs \
        ONLY="\$(filter-out ${asan_omitted_runs[*]},\$(basename \$(notdir \$(INTEGRATION_RUNS))))"
}

stage_tsan() {
    tsan_build || return 1
    make_tests check-programs -j$((2 * jobs)) ONLY="${tsan_units[*]}"
    make_tests check-integration JOBS=$sanitized_jobs ONLY="${tsan_runs[*]}"
}

stage_fuzz() {
    asan_build all && make_reporting check-fuzz FUZZ_SECONDS="${FUZZ_SECONDS:-4}" SEED="${SEED:-1}"
}

simulator_hashes() {
    local seed
    for seed in {1..40}; do
        tests/sim/raftkv-sim --seed "$seed" --hash || return 1
    done
    (set -o pipefail && tests/sim/node/raftkv-sim-node --seed 1 --runs 20 --hash | grep -xE '[0-9]+ [0-9a-f]{16}') &&
        (set -o pipefail && tests/sim/node/raftkv-sim-node --apps --seed 1 --runs 10 --hash | grep -xE '[0-9]+ [0-9a-f]{16}')
}

# Runs fresh seeds, and verifies that a seed gives the same run with gcc and with clang.
stage_sim() {
    local simulators=(tests/sim/raftkv-sim tests/sim/node/raftkv-sim-node)
    asan_build "${simulators[@]}" && quietly "$tmp/clang.hashes" simulator_hashes || return 1
    gcc_build "${simulators[@]}" && quietly "$tmp/gcc.hashes" simulator_hashes || return 1
    as_one_test diff -u "$tmp/gcc.hashes" "$tmp/clang.hashes"
    as_one_test quietly sim.log make -s check-sim RUNS=2000
}

tarball_is_complete() {
    tar -tf raftkv-*.tar.xz | cut -d / -f 2- >distributed
    ! grep -vE '^\.(ci/|git)' "$tmp/committed" | grep -vxFf distributed | sed 's/^/not in the tarball: /' | grep .
}

# The debian12 stage builds and tests the tarball.
stage_tarball() {
    configure_in "$tmp/dist" && build dist XZ_OPT=-0 && as_one_test tarball_is_complete
}

# For use between commits: the checks that would otherwise fail late in a full run. The generated pages and the
# layering rules are checked against programs and objects, which need no optimization.
stage_quick() {
    stage_tarball && configure_in "$tmp/quick" CFLAGS=-O0 || return 1
    make_tests check -j"$jobs" check_PROGRAMS= \
        TESTS="\$(filter scripts/%,\$(dist_check_SCRIPTS)) tests/mutants/check tests/unit/check-listed"
    stage_lint
}
