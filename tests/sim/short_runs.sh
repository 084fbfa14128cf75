#!/bin/sh
# Runs each simulator for a few seconds, for scripts/check.sh. `make check` also runs them with their default seeds.
set -eux
tests/sim/raftkv-sim --seed 1 --runs 100
tests/sim/node/raftkv-sim-node --seed 1 --runs 15
tests/sim/node/raftkv-sim-node --apps --seed 1 --runs 3
tests/sim/rollouts/raftkv-sim-rollouts --seed 1 --runs 30
RK_WORLDS=1 tests/sim/raftkv-small-worlds
