# Runs `.ci/run` for each change, and `.ci/run full` every night.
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
  default:
    if: github.event_name == 'push' || github.event_name == 'pull_request'
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container:
      # Debian 13 with GCC 16, and with git, without which the checkout would have no history.
      image: gcc:16
      # The tests create namespaces and mounts, and need process 1 to reap orphans.
      options: --privileged --init
    env:
      RK_CACHE: /var/cache/raftkv-ci
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # some tests build earlier releases
          persist-credentials: false
      - uses: actions/cache@v5
        with:
          path: ${{ env.RK_CACHE }}
          key: default-${{ github.sha }}
          restore-keys: default-
      - uses: ./.github/actions/tools
      - run: .ci/run

  # Without caches, as before a release.
  nightly:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    container:
      image: gcc:16
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/tools
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: stCarolas/setup-maven@v5
        with:
          maven-version: 3.10.3
      # The image's GCC needs the C library of Debian 13. docs/operations/installing.md explains these commands.
      - name: Install a GCC 16 that also runs on the minimal Debian 12
        run: |
          micromamba create -y -p /usr/local/gcc-16 -c conda-forge gcc_impl_linux-64=16
          rm /usr/local/gcc-16/lib/gcc/*/*/specs
          printf '#!/bin/sh\nexec %s --sysroot=/ "$@"\n' /usr/local/gcc-16/bin/x86_64-conda-linux-gnu-gcc |
            install /dev/stdin /usr/local/bin/gcc
          ln -sf gcc /usr/local/bin/cc
      - run: .ci/run full
