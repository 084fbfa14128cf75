#!/bin/bash
# stages.sh -- the stages of .ci/run, which sources this file.
#
# A stage is a function stage_NAME. It starts in $source, builds below $tmp, and appends lines of the form
# "PASSED FAILED SKIPPED" to the file $counts, "SECONDS TEST" to the file $times, and the reason for each skipped test
# to the file $skips. It fails if it counts a failure or returns nonzero; `set -e` is not in effect.
declare commit stage tmp source counts times skips
jobs=$(cores)
sanitized_jobs=6 # integration tests at a time under a sanitizer
configure_flags=(--enable-werror)

# Slow integration tests that run without a sanitizer only in `.ci/run full`. Those in the last line run under
# AddressSanitizer for every change.
slow_runs=(
    every_level_is_upgraded older_clusters_are_upgraded upgraded_node_names_its_obstacle
    rollouts_outlive_killed_leaders recipes_protect_real_programs programs_are_supervised secured_cluster_changes_versions
    doctor_checks_a_secured_cluster sessions_are_shared tls_comes_without_a_failed_write
    traffic_reveals_bad_changes consul_is_migrated data_of_every_release_opens
)

# The tests of `make check` that belong to the stage `lint`.
linters=(scripts/check-format scripts/check-shell)

# ---- What runs under the sanitizers ----

# Integration tests that every change must pass under AddressSanitizer: one or two for each topic. The longest come
# first. Any other test, including a new one, runs under it only in `.ci/run full`.
asan_runs=(
    contract_cases_hold consul_is_migrated                              # consul
    replica_that_differs_is_repaired node_away_too_long_gets_a_snapshot # snapshots
    heartbeats_drive_instances settings_are_written_to_files            # apps
    command_line_keeps_its_word directories_are_synced                  # cli
    proxy_outlasts_its_nodes proxy_keeps_its_rules                      # proxy
    services_are_found_by_dns                                           # dns
    files_are_encrypted                                                 # storage
    backup_comes_back                                                   # backup
    tokens_guard_a_cluster workloads_log_in                             # acl
    data_of_every_release_opens                                         # upgrade
    watch_stream_misses_nothing locks_outlive_a_killed_leader           # kv
    patches_and_conditions_are_atomic                                   # kv
    members_are_replaced                                                # membership
    leader_killed_under_load                                            # raft
    log_tells_what_happened                                             # history
    members_run_checks                                                  # services
    tls_serves_every_request                                            # tls
    every_node_answers_every_request cached_responses_are_current       # http
    bad_change_is_rolled_back                                           # history
    metrics_follow_the_node                                             # metrics
    stop_answers_whoever_asks                                           # server
)

# So must the integration tests that send malformed requests or give the programs malformed files.
asan_malformed_runs=(
    traffic_reveals_bad_changes damaged_snapshot_is_not_served schemas_are_enforced responses_match_consul
    people_sign_on parser_seam_holds hostile_peer_bodies_do_no_harm ignored_input_is_reported tls_faults_are_named
    definition_files_are_registered backups_in_consuls_archive directory_is_inspected wrong_start_changes_nothing
    errors_have_codes proxy_answers_dns
)

# Integration tests that even `.ci/run full` does not repeat under AddressSanitizer, because their code already runs
# under it in another test or in the simulator.
asan_omitted_runs=(
    follower_killed_under_load all_killed_at_once_under_load five_nodes_lose_two
    deposed_leader_gives_no_old_value cut_off_leader_gives_no_old_value no_leader_is_said
    suffix_never_committed_is_given_up late_member_is_written_down memory_store_and_dev
    differing_election_timeout_is_refused directory_of_another_is_refused
    snapshots_all_the_time_under_kills
    single_node_keeps_what_it_acknowledged stock_clients_keep_their_recipes
    members_grow_and_shrink_under_load moved_member_is_found
    newcomer_at_a_wrong_address removed_members_learn_of_it member_changes_are_refused cluster_survives_its_operators
    snapshot_goes_on_after_kills wiped_node_is_refused shortened_log_is_refilled
    quorum_lost_is_recovered command_line_fills_a_terminal command_line_closes_a_cluster
    encrypted_files_are_repaired python_client_follows_rollouts rollouts_outlive_killed_leaders
    previous_release_is_upgraded every_level_is_upgraded rollouts_survive_the_upgrade
)

# The programs of `make check` that run under AddressSanitizer only in `.ci/run full`.
simulators=(tests/sim/{node/raftkv-sim-node,raftkv-small-worlds,raftkv-sim,rollouts/raftkv-sim-rollouts})

# Integration tests in which all threads of a node interact, for ThreadSanitizer. Every change must pass the first
# list, and `.ci/run full` adds the second.
tsan_runs=(
    leader_killed_under_load blocking_reads_wake_at_every_node members_run_checks tokens_guard_a_cluster
    app_reads_reflect_writes every_node_answers_every_request
)
tsan_rest_runs=(
    follower_killed_under_load all_killed_at_once_under_load snapshots_all_the_time_under_kills
    leader_hands_over_at_sigterm watch_stream_misses_nothing locks_outlive_a_killed_leader
    idle_connections_cost_nobody deposed_leader_under_lease_gives_no_old_value
    metrics_follow_the_node tls_comes_without_a_failed_write busy_poll_rests files_are_encrypted
)

# Unit tests of code that uses threads, which `.ci/run full` runs under ThreadSanitizer.
tsan_units=(tests/unit/{cli,http,base,node,whole_node,options,server}_tests
    tests/unit/test_{snap_thread,node_heal})

# ---- Builds. Each function enters its build directory and reuses what an earlier stage built there. ----

# The path of the source is relative, so that ccache sees the same commands in every run.
configure_in() { # DIRECTORY FLAG...
    mkdir -p "$1" && cd "$1" || return 1
    [ -f Makefile ] ||
        quietly configure.log "$(realpath --relative-to=. "$source")/configure" -q "${configure_flags[@]}" "${@:2}"
}

# Stages that run at the same time can share a finished build, so each has its own log.
build() { # MAKE_ARGUMENT...
    quietly "build-$stage.log" make -s -j"$jobs" "$@"
}

gcc_build() { # TARGET...
    configure_in "$source/build" && build "$@"
}

asan_build() { # MAKE_ARGUMENT...
    cd "$source" && quietly "$tmp/configure-$stage.log" asan_configure && cd build-asan && build "$@"
}

tsan_build() { # TARGET...
    configure_in "$tmp/tsan" CC=clang-22 CFLAGS='-O1 -g1' --enable-sanitize=thread && build "$@"
}

# ---- Running and counting ----

as_one_test() { # COMMAND...
    local began=$SECONDS command=$*
    if "$@"; then
        echo "1 0 0" >>"$counts"
    else
        echo "0 1 0" >>"$counts"
    fi
    echo "$((SECONDS - began)) ${command//$tmp\//}" >>"$times"
}

as_skipped() { # REASON
    echo "$1" >>"$skips"
    echo "0 0 1" >>"$counts"
}

# make_tests TARGET [MAKE_ARGUMENT...]: for a target that leaves a .trs file for each test.
make_tests() {
    local status=0
    tests_forget .
    quietly "$1.log" make -s -k "$@" || status=1
    tests_skips . >>"$skips"
    { tests_times . && times_in <"$1.log"; } >>"$times"
    tests_count . | counts_report $status | counts_in >>"$counts"
}

# reporting LOG COMMAND...: for a command that ends with "N passed, N failed, N skipped".
reporting() {
    local status=0
    quietly "$@" || status=1
    grep -aiE '^skip|[1-9][0-9]* skipped\)' "$1" >>"$skips"
    grep -a '^REPEATED' "$1"
    times_in <"$1" >>"$times"
    counts_in "$1" | tail -n 1 | counts_report $status | counts_in >>"$counts"
}

make_reporting() { # TARGET [MAKE_ARGUMENT...]
    reporting "$1.log" make -s "$@"
}

# integration_except NAME...: prints a make expression for the names of all other integration tests.
integration_except() {
    echo "\$(filter-out $*,\$(basename \$(notdir \$(INTEGRATION_RUNS))))"
}

# ---- Stages that every change must pass ----

stage_check() {
    local status=0
    CONFIGURE_FLAGS="${configure_flags[*]}" scripts/check.sh >"$tmp/check.log" 2>&1 || status=1
    grep -avE '^   (PASS:|[0-9]+ files compiled)' "$tmp/check.log" | sed 's/^/  /'
    tests_skips build >>"$skips"
    counts_in "$tmp/check.log" | tail -n 1 >>"$counts"
    { tests_times build && times_in <build/check-quick.log; } >>"$times"
    return $status
}

# The tests of `make check` and the integration tests that the stage `check` leaves out.
stage_check-rest() {
    gcc_build check TESTS= || return 1
    make_tests check -j$((2 * jobs)) \
        TESTS="\$(filter-out \$(QUICK_TESTS) ${linters[*]},\$(check_PROGRAMS) \$(dist_check_SCRIPTS))"
    make_tests check-integration ONLY="$(integration_except "\$(FEATURE_RUNS)" "${slow_runs[@]}")"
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
        as_skipped "checking the hosted workflow needs actionlint"
    fi
}

previous_release() {
    grep -oEm 1 '[0-9a-f]{40}' "$source/tests/releases.txt"
}

# Runs the static analyzer on the linted C files that have changed since the previous release, or on all of them if
# the history lacks that release.
changed_files_are_analyzed() {
    local files
    git --git-dir="$RK_GIT_DIR" diff --name-only --diff-filter=d "$(previous_release)" "$commit" -- >changed ||
        cp "$tmp/committed" changed
    mapfile -t files < <(grep '\.c$' changed | grep -vxFf "$source/scripts/unlinted")
    [ ${#files[@]} -eq 0 ] || "$source/scripts/check-lint" "${files[@]}"
}

format_lint() {
    if command -v clang-format-22 >/dev/null; then
        as_one_test scripts/check-format
    else
        as_skipped "checking the format needs clang-format 22"
    fi
}

stage_lint() {
    cd "$source" || return 1
    workflows_lint
    format_lint
    as_one_test scripts/check-shell --no-follow
    configure_in "$tmp/lint" || return 1
    as_one_test "$source/scripts/check-lint" --no-analyzer
    as_one_test changed_files_are_analyzed
}

stage_faults() {
    gcc_build all || return 1
    make_reporting check-faults
    # This round mostly waits for its disks, so it adds no time beside the next test.
    make_reporting check-faults SYNC_MS=150 ROUNDS=1 SEED=1 KINDS=rolling &
    local slow_round=$!
    make_reporting check-power
    wait $slow_round
}

stage_fleet() {
    gcc_build all || return 1
    make_reporting check-fleet
}

stage_programs() {
    gcc_build all || return 1
    make_reporting check-clients
    make_reporting check-calling QUICK=1
    PATH=$tmp/default-python:$PATH make_reporting check-libraries
    make_reporting check-metrics
    make_reporting check-openapi
    make_reporting check-ui
    make_reporting check-site
    make_reporting check-containers ONLY=client
    make_reporting check-containers ONLY=node
    conda_provide helm kubernetes-helm=4.2.0
    make_reporting check-containers ONLY=chart
}

stage_debian12() {
    configure_in "$tmp/debian12" && make_reporting check-debian12
}

stage_clang() {
    as_one_test asan_build check TESTS=
    as_one_test tsan_build all
}

# The repository checks in scripts/ do not depend on the build.
stage_asan-unit() {
    asan_build check TESTS= || return 1
    make_tests check -j$((2 * jobs)) \
        TESTS="\$(filter-out ${simulators[*]} tests/sim/short_runs.sh scripts/%,\$(check_PROGRAMS) \$(dist_check_SCRIPTS))"
}

stage_asan() {
    asan_build all && make_tests check-integration JOBS=$sanitized_jobs ONLY="${asan_runs[*]} ${asan_malformed_runs[*]}"
}

stage_tsan() {
    tsan_build all && make_tests check-integration JOBS=$sanitized_jobs ONLY="${tsan_runs[*]}"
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
    local programs=(tests/sim/raftkv-sim tests/sim/node/raftkv-sim-node)
    asan_build "${programs[@]}" && as_one_test quietly "$tmp/clang.hashes" simulator_hashes || return 1
    gcc_build "${programs[@]}" && as_one_test quietly "$tmp/gcc.hashes" simulator_hashes || return 1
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

# ---- Stages that `.ci/run full` adds ----

stage_slow() {
    gcc_build all && make_tests check-integration ONLY="${slow_runs[*]}"
}

stage_registry() {
    gcc_build all && make_reporting check-registry RUNS=10 SEED=501
}

stage_locks() {
    gcc_build all && make_reporting check-locks SEED=1
}

stage_generators() {
    gcc_build all && make_reporting check-generators
}

stage_slow-hardware() {
    gcc_build all || return 1
    make_reporting check-slow-hardware
    make_reporting check-faults SYNC_MS=4
    make_reporting check-faults PROXIES=3
    make_reporting check-faults SYNC_MS=150 JOBS=4
}

# The packages and the image are built this way.
stage_lto() {
    configure_in "$tmp/lto" --enable-lto && build all && make_tests check-features
}

stage_analyzer() {
    as_one_test scripts/check-shell
    configure_in "$tmp/analyzer" && as_one_test "$source/scripts/check-lint"
}

stage_debian13() {
    configure_in "$tmp/debian13" && make_reporting check-debian13
}

# One small world runs all the code of the search.
stage_asan-rest() {
    local left_out="${asan_runs[*]} ${asan_malformed_runs[*]} ${asan_omitted_runs[*]}"
    asan_build all "${simulators[@]}" || return 1
    RK_WORLDS=1 make_tests check-programs -j"$jobs" ONLY="${simulators[*]}"
    make_tests check-integration JOBS=$sanitized_jobs ONLY="$(integration_except "$left_out")"
}

stage_tsan-rest() {
    tsan_build all "${tsan_units[@]}" || return 1
    make_tests check-programs -j$((2 * jobs)) ONLY="${tsan_units[*]}"
    make_tests check-integration JOBS=$sanitized_jobs ONLY="${tsan_rest_runs[*]}"
}

# libFuzzer gets edge coverage only, because tracing adds a call to every comparison.
stage_fuzz() {
    configure_in "$tmp/fuzz" CC=clang-22 CFLAGS='-O1 -g1 -fno-sanitize-coverage=trace-cmp,indirect-calls' --enable-fuzz &&
        make_reporting check-fuzz -j"$jobs" FUZZ_SECONDS="${FUZZ_SECONDS:-4}" SEED="${SEED:-1}"
}

stage_rollouts() {
    gcc_build tests/sim/rollouts/raftkv-sim-rollouts &&
        as_one_test quietly rollouts.log make -s check-sim-rollouts RUNS=10000
}

# The previous release's contract, manual examples and library tests, against today's programs.
stage_promises() {
    gcc_build all && make_reporting check-promises
}

# ---- Other stages ----

# For use between commits: the checks that would otherwise fail late in `.ci/run`. The generated pages and the
# layering rules are checked against programs and objects, which need no optimization.
stage_quick() {
    stage_tarball && configure_in "$tmp/quick" CFLAGS=-O0 || return 1
    make_tests check -j"$jobs" check_PROGRAMS= \
        TESTS="\$(filter-out ${linters[*]},\$(filter scripts/%,\$(dist_check_SCRIPTS))) tests/mutants/check tests/unit/check-listed"
    stage_lint
}
