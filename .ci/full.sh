#!/bin/bash
# full.sh -- the stages that `.ci/run full` adds to the default ones. They follow the conventions of stages.sh.
declare tmp source jobs sanitized_jobs is_release
declare -a slow_runs asan_malformed_runs asan_slow_units simulators

# Integration tests in which all threads of a node interact, for ThreadSanitizer.
tsan_runs=(
    leader_killed_under_load blocking_reads_wake_at_every_node members_run_checks tokens_guard_a_cluster
    app_reads_reflect_writes every_node_answers_every_request
    follower_killed_under_load all_killed_at_once_under_load snapshots_all_the_time_under_kills
    leader_hands_over_at_sigterm watch_stream_misses_nothing locks_outlive_a_killed_leader
    idle_connections_cost_nobody deposed_leader_under_lease_gives_no_old_value
    metrics_follow_the_node tls_comes_without_a_failed_write busy_poll_rests files_are_encrypted
)

# Unit tests of code that uses threads, for ThreadSanitizer.
tsan_units=(tests/unit/{cli,http,base,node,whole_node,options,server}_tests
    tests/unit/test_{snap_thread,node_heal})

# ---- Real nodes ----

stage_slow() {
    gcc_build all && make_tests check-integration ONLY="${slow_runs[*]}"
}

# With new seeds.
stage_faults-long() {
    gcc_build all || return 1
    make_reporting check-faults
    # This round mostly waits for its disks, so it adds no time beside the next test.
    make_reporting check-faults SYNC_MS=150 ROUNDS=1 SEED=1 KINDS=rolling &
    local slow_round=$!
    make_reporting check-power
    wait $slow_round
    as_one_test quietly nth.log make -s check-nth EVERY=60
}

stage_slow-hardware() {
    gcc_build all || return 1
    make_reporting check-slow-hardware
    make_reporting check-faults SYNC_MS=4
    make_reporting check-faults PROXIES=3
    make_reporting check-faults SYNC_MS=150 JOBS=4
}

stage_fleet() {
    gcc_build all || return 1
    make_reporting check-fleet
}

stage_registry() {
    gcc_build all && make_reporting check-registry RUNS=10 SEED=501
}

stage_locks() {
    gcc_build all && make_reporting check-locks SEED=1
}

# The previous release's contract, manual examples and library tests, against today's programs.
stage_promises() {
    gcc_build all && make_reporting check-promises
}

# ---- Outside programs ----

stage_clients() {
    gcc_build all || return 1
    make_reporting check-clients
    make_reporting check-calling QUICK=1
    make_reporting check-metrics
    make_reporting check-openapi
}

stage_generators() {
    gcc_build all && make_reporting check-generators
}

stage_ui-all() {
    gcc_build all && make_reporting check-ui
}

stage_site() {
    gcc_build all && make_reporting check-site
}

# ---- Packaging ----

stage_containers() {
    gcc_build all && conda_provide "$RK_CACHE/helm" kubernetes-helm=4.2.0 || return 1
    make_reporting check-containers ONLY=client
    make_reporting check-containers ONLY=node
    make_reporting check-containers ONLY=chart
}

stage_debian12() {
    configure_in "$tmp/debian12" && make_reporting check-debian12 THOROUGH="$is_release"
}

stage_debian13() {
    configure_in "$tmp/debian13" && make_reporting check-debian13 THOROUGH="$is_release"
}

# The packages and the image are built this way.
stage_lto() {
    configure_in "$tmp/lto" --enable-lto && build all && make_tests check-features
}

# ---- Sanitizers, simulators and the static analyzer ----

# One small world runs all the code of the search.
stage_asan-rest() {
    asan_build all "${simulators[@]}" "${asan_slow_units[@]}" || return 1
    RK_WORLDS=1 make_tests check-programs -j$((2 * jobs)) ONLY="${simulators[*]} ${asan_slow_units[*]}"
    make_tests check-integration JOBS="$sanitized_jobs" ONLY="$(integration_except "${asan_malformed_runs[@]}")"
}

stage_tsan() {
    configure_in "$tmp/tsan" CC=clang-22 CFLAGS='-O1 -g1' --enable-sanitize=thread && build all "${tsan_units[@]}" ||
        return 1
    make_tests check-programs -j$((2 * jobs)) ONLY="${tsan_units[*]}"
    make_tests check-integration JOBS="$sanitized_jobs" ONLY="${tsan_runs[*]}"
}

# libFuzzer gets edge coverage only, because tracing adds a call to every comparison.
stage_fuzz() {
    configure_in "$tmp/fuzz" CC=clang-22 CFLAGS='-O1 -g1 -fno-sanitize-coverage=trace-cmp,indirect-calls' --enable-fuzz &&
        make_reporting check-fuzz -j"$jobs" FUZZ_SECONDS="${FUZZ_SECONDS:-4}" SEED="${SEED:-1}"
}

simulator_hashes() {
    local seed
    for seed in {1..40}; do
        tests/sim/raftkv-sim --seed "$seed" --hash || return 1
    done
    (set -o pipefail && tests/sim/node/raftkv-sim-node --seed 1 --runs 20 --hash | grep -xE '[0-9]+ [0-9a-f]{16}') &&
        (set -o pipefail && tests/sim/node/raftkv-sim-node --apps --seed 1 --runs 10 --hash | grep -xE '[0-9]+ [0-9a-f]{16}')
}

# Runs the fixed seeds of `make check` and new ones, and verifies that a seed gives the same run with gcc and with clang.
stage_sim() {
    local program programs=(tests/sim/raftkv-sim tests/sim/node/raftkv-sim-node)
    asan_build "${programs[@]}" && as_one_test quietly "$tmp/clang.hashes" simulator_hashes || return 1
    gcc_build "${simulators[@]}" && as_one_test quietly "$tmp/gcc.hashes" simulator_hashes || return 1
    as_one_test diff -u "$tmp/gcc.hashes" "$tmp/clang.hashes"
    for program in "${simulators[@]}"; do
        srcdir=.. as_one_test quietly "$program.log" "$program"
    done
    as_one_test quietly sim.log make -s check-sim RUNS=2000
}

stage_rollouts() {
    gcc_build tests/sim/rollouts/raftkv-sim-rollouts &&
        as_one_test quietly rollouts.log make -s check-sim-rollouts RUNS=10000
}

stage_analyzer() {
    as_one_test scripts/check-shell
    configure_in "$tmp/analyzer" && as_one_test "$source/scripts/check-lint"
}
