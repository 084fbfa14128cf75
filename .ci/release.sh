#!/bin/bash
# release.sh -- the stages that `.ci/run release` adds to `.ci/run full`, and those that run only by name. They follow
# the conventions of stages.sh.
declare tmp source

stage_arm64() {
    configure_in "$tmp/arm64" && make_reporting check-arm64
}

# The long variants of other tests.
stage_long() {
    gcc_build all || return 1
    RK_ALL_STEPS=1 KILLS=10 CHANGES=10000 make_tests check-integration \
        ONLY="interrupted_setup_is_repeated rebuild_serves_only_the_backup \
        stock_clients_keep_their_recipes stock_clients_show_their_tokens"
    as_one_test quietly nth.log make -s check-nth EVERY=5
}

stage_consul() {
    gcc_build all && make_reporting check-consul
}

stage_frameworks() {
    gcc_build all || return 1
    as_one_test quietly spring.log make -s check-spring
    as_one_test quietly traffic.log make -s check-traffic
    make_reporting check-frameworks
    make_reporting check-calling
}

stage_engines() {
    gcc_build all || return 1
    as_one_test quietly image.log make -s check-containers ONLY=image
    make_reporting check-containers ONLY=docker
    make_reporting check-containers ONLY=quorum
    make_reporting check-containers ONLY=kubernetes
}

stage_operators() {
    gcc_build all && make_reporting check-operators
}

stage_mutants() {
    gcc_build all && as_one_test quietly mutants.log make -s check-mutants
}

stage_coverage() {
    as_one_test quietly "$tmp/coverage.log" scripts/coverage.sh
}

# ---- Stages that run only by name, because they need an idle machine and a reader ----

# Builds the previous release like the stage `lto` builds this one. scripts/build-release.sh explains the flag.
baseline_build() {
    local release
    release=$(grep -oEm 1 '[0-9a-f]{40}' "$source/tests/releases.txt")
    local source=$tmp/baseline
    mkdir -p "$source" && git --git-dir="$RK_GIT_DIR" archive "$release" | tar -xC "$source" &&
        quietly "$source/autoreconf.log" autoreconf -fi "$source" &&
        configure_in "$source/build" --enable-lto CC='gcc -fzero-init-padding-bits=unions' && build raftkvd raftkv
}

stage_benchmarks() {
    scripts/bootstrap.sh bench && baseline_build && configure_in "$tmp/lto" --enable-lto && build all || return 1
    make_reporting bench ONLY="routes availability shared-service folder-fill patches proxy acl tls-many"
    cat bench.log
    as_one_test make -s bench-compare BASELINE="$tmp/baseline/build"
}

stage_soak() {
    configure_in "$tmp/lto" --enable-lto && build all && make_reporting bench ONLY="memory soak"
}
