# Runs the stages of .ci/run in parallel. This workflow passes actionlint, but has not yet run on GitHub.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  stage:
    name: ${{ matrix.stage }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        # quick includes lint and tarball. asan and tsan include the builds of the clang stage.
        stage: [quick, check, faults, fleet, programs, asan, tsan, fuzz, sim, debian12, debian13]
    container:
      # Debian 12 with git, without which the checkout would have no history.
      image: buildpack-deps:bookworm-scm
      # The tests create namespaces and mounts, and need process 1 to reap orphans.
      options: --privileged --init
    env:
      RK_CACHE: /var/cache/raftkv-ci
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the upgrade test builds the previous release
          persist-credentials: false
      - uses: actions/cache@v5
        with:
          path: ${{ env.RK_CACHE }}
          key: ${{ matrix.stage }}-${{ github.sha }}
          restore-keys: ${{ matrix.stage }}-
      - run: .ci/run ${{ matrix.stage }}
