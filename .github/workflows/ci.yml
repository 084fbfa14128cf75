# Runs the default stages of .ci/run in parallel for each change, and `.ci/run full` every night.
# This workflow passes actionlint, but has not yet run on GitHub.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch: # starts the nightly job by hand

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  stage:
    if: github.event_name == 'push' || github.event_name == 'pull_request'
    name: ${{ matrix.stage }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        # quick includes lint and tarball. asan-unit and tsan include the builds of the clang stage.
        stage: [quick, check, check-rest, faults, fleet, programs, asan-unit, asan, tsan, sim, debian12]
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
          fetch-depth: 0 # the upgrade tests build earlier releases
          persist-credentials: false
      - uses: actions/cache@v5
        with:
          path: ${{ env.RK_CACHE }}
          key: ${{ matrix.stage }}-${{ github.sha }}
          restore-keys: ${{ matrix.stage }}-
      - uses: ./.github/actions/tools
      - run: .ci/run ${{ matrix.stage }}

  # Without caches, as before a release.
  nightly:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    container:
      image: buildpack-deps:bookworm-scm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/tools
      - run: .ci/run full
