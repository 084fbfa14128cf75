#!/bin/bash
# stages.sh -- the stages that every change must pass, and what all stages share. .ci/run sources this file.
#
# A stage is a function stage_NAME. It starts in $source, builds below $tmp, and appends lines of the form
# "PASSED FAILED SKIPPED" to the file $counts, "SECONDS TEST" to the file $times, and the reason for each skipped test
# to the file $skips. It fails if it counts a failure or returns nonzero; `set -e` is not in effect.
declare stage tmp source counts times skips
jobs=$(cores)
sanitized_jobs=6 # integration tests at a time under a sanitizer
configure_flags=(--enable-werror)

# The integration tests that only `.ci/run full` runs.
slow_runs=(
    # They need the previous release, or an outside client that is downloaded.
    every_level_is_upgraded older_clusters_are_upgraded upgraded_node_names_its_obstacle previous_release_is_upgraded
    secured_cluster_changes_versions rolling_upgrade_fails_no_request new_level_excludes_the_previous_release
    rollouts_survive_the_upgrade wrapper_follows_the_upgrade released_clients_keep_working
    stock_clients_keep_their_recipes
    # They take more than 50 s beside the others.
    rollouts_outlive_killed_leaders recipes_protect_real_programs programs_are_supervised
    doctor_checks_a_secured_cluster sessions_are_shared tls_comes_without_a_failed_write
    traffic_reveals_bad_changes consul_is_migrated data_of_every_release_opens golden_directory_opens
    balancers_outlast_the_cluster proxy_answers_dns contract_holds_through_the_proxy proxy_stands_for_its_machine
    doctor_checks_data_and_apps doctor_names_sick_members programs_run_as_apps restore_harms_nothing_else
    app_commands_work rollouts_explain_and_step_back nodes_look_after_themselves rebuild_serves_only_the_backup
    rollouts_are_controlled snapshot_goes_on_after_kills setup_refuses_bad_input repeated_invitations_keep_tokens
)

# The integration tests that send malformed requests or give the programs malformed files. Every change must pass them
# under AddressSanitizer. `.ci/run full` runs all others under it.
asan_malformed_runs=(
    proxy_answers_dns traffic_reveals_bad_changes damaged_snapshot_is_not_served schemas_are_enforced
    responses_match_consul people_sign_on parser_seam_holds hostile_peer_bodies_do_no_harm ignored_input_is_reported
    tls_faults_are_named definition_files_are_registered backups_in_consuls_archive directory_is_inspected
    wrong_start_changes_nothing errors_have_codes
)

# The programs of `make check` that only `.ci/run full` runs with all their seeds. scripts/check.sh runs a few.
simulators=(tests/sim/{node/raftkv-sim-node,raftkv-small-worlds,raftkv-sim,rollouts/raftkv-sim-rollouts})

# The unit tests that only `.ci/run full` repeats under AddressSanitizer. They run models or whole programs, which is slow there.
asan_slow_units=(tests/unit/test_acl_model tests/unit/{apps,cli,secured,support,whole_node,wrapper}_tests)

# The tests of `make check` that belong to the stages `lint` and `repository`.
linters=(scripts/check-format scripts/check-shell)
repository_checks=('scripts/%' 'tests/scripts/%' tests/mutants/check tests/bench/check-page tests/ui/size.sh)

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
    cd "$source" && CONFIGURE_FLAGS="${configure_flags[*]}" quietly "$tmp/configure-$stage.log" tree_configure build &&
        cd build && build "$@"
}

asan_build() { # MAKE_ARGUMENT...
    cd "$source" && quietly "$tmp/configure-$stage.log" asan_configure && cd build-asan && build "$@"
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

# skips_record DIRECTORY: includes the cases that a test in Python has skipped, although it has passed as a whole.
skips_record() {
    local result
    tests_skips "$1" >>"$skips"
    find "$1" -name '*.trs' | while read -r result; do
        grep -as '^SKIP: ' "${result%.trs}.log" | sed "s/^SKIP/$(basename "$result" .trs)/"
    done >>"$skips"
}

# tests_run LOG COMMAND...: for a command that leaves a .trs file for each test below the current directory.
tests_run() {
    local status=0
    tests_forget .
    quietly "$@" || status=1
    skips_record .
    { tests_times . && times_in <"$1"; } >>"$times"
    tests_count . | counts_report $status | counts_in >>"$counts"
}

make_tests() { # TARGET [MAKE_ARGUMENT...]
    tests_run "$1.log" make -s -k "$@"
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

# checks_except TEST...: prints a make expression for the tests of `make check`, without these, the simulators and the
# repository checks.
checks_except() {
    echo "\$(filter-out $* ${simulators[*]} ${repository_checks[*]},\$(check_PROGRAMS) \$(dist_check_SCRIPTS))"
}

# integration_except NAME...: prints a make expression for the names of all other integration tests.
integration_except() {
    echo "\$(filter-out $*,\$(basename \$(notdir \$(INTEGRATION_RUNS))))"
}

# conda_provide FOLDER PACKAGE...: adds programs that Debian lacks to the stage's PATH.
conda_provide() {
    local folder=$1
    shift
    if [ "$*" != "$(cat "$folder/.packages" 2>/dev/null)" ]; then
        command -v micromamba >/dev/null || { echo "FAIL: needs micromamba, to install $* from conda-forge" && return 1; }
        rm -rf "$folder"
        quietly "$tmp/conda-$stage.log" timeout 900 \
            micromamba create -y -p "$folder" --override-channels -c conda-forge "$@" || return 1
        echo "$*" >"$folder/.packages"
    fi
    PATH=$folder/bin:$PATH
}

# ---- Stages that every change must pass ----

workflows_are_valid() (
    conda_provide "$RK_CACHE/actionlint" actionlint=1.7.12 && actionlint "$source"/.github/workflows/*.yml
)

tarball_is_complete() {
    build dist XZ_OPT=-0 && tar -tf raftkv-*.tar.xz | cut -d / -f 2- >distributed &&
        ! grep -vE '^\.(ci/|git)' "$tmp/committed" | grep -vxFf distributed | sed 's/^/not in the tarball: /' | grep .
}

# The checks that need no compiler.
stage_lint() {
    as_one_test workflows_are_valid
    as_one_test scripts/check-format
    as_one_test scripts/check-shell --no-follow
    configure_in "$tmp/lint" || return 1
    as_one_test tarball_is_complete
    as_one_test "$source/scripts/check-lint" --no-analyzer
}

# The generated pages and the layering rules are checked against the build that the later stages use.
stage_repository() {
    gcc_build all && make_tests check -j"$jobs" check_PROGRAMS= \
        TESTS="\$(filter-out ${linters[*]},\$(filter ${repository_checks[*]},\$(dist_check_SCRIPTS)))"
}

stage_check() {
    local status=0
    CONFIGURE_FLAGS="${configure_flags[*]}" scripts/check.sh >"$tmp/check.log" 2>&1 || status=1
    grep -avE '^   (PASS:|[0-9]+ files compiled)' "$tmp/check.log" | sed 's/^/  /'
    skips_record build
    counts_in "$tmp/check.log" | tail -n 1 >>"$counts"
    { tests_times build && times_in <build/check-quick.log; } >>"$times"
    return $status
}

# The tests of `make check` and the integration tests that the earlier stages leave out.
stage_check-rest() {
    gcc_build check TESTS= || return 1
    make_tests check -j$((4 * jobs)) TESTS="$(checks_except "\$(QUICK_TESTS)")"
    make_tests check-integration ONLY="$(integration_except "\$(FEATURE_RUNS)" "${slow_runs[@]}")"
}

stage_asan-build() {
    as_one_test asan_build check TESTS=
}

# It gets a tenth of a core for each program at times, so a test may take longer before it counts as hanging.
stage_asan-unit() {
    export CK_DEFAULT_TIMEOUT=900
    asan_build check TESTS= &&
        make_tests check -j$((2 * jobs)) TESTS="$(checks_except tests/sim/short_runs.sh "${asan_slow_units[@]}")"
}

# It runs beside asan-unit, so it keeps its results out of the build directory.
stage_asan() {
    asan_build all && mkdir "$tmp/asan" && cd "$tmp/asan" || return 1
    RK_BUILD=$source/build-asan JOBS=$sanitized_jobs \
        tests_run asan.log "$source/tests/integration/run" "${asan_malformed_runs[@]}"
}

stage_faults() {
    gcc_build all || return 1
    make_reporting check-faults ROUNDS=4 SEED=1
    make_reporting check-power CUTS=50 SEED=1
}

stage_libraries() {
    gcc_build all && make_reporting check-libraries
}

# The first users' pages, and those that guard secrets. The stage ui-all has all suites.
stage_ui() {
    gcc_build all && make_reporting check-ui SUITES='safety keys services tokens sign_out secrets rollouts'
}
