/* run.h -- runs, traces and shrinks simulator seeds. */
#ifndef RK_TESTS_SIM_RUN_H
#define RK_TESTS_SIM_RUN_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "sim/counts.h"

/* Runs one seed and returns whether it passed. One seed in a hundred runs twice to check determinism
 * (O17). A failure prints the commit, seed, oracle, virtual time and message on stderr. */
bool sim_run_seed(uint64_t seed, struct sim_counts *counts);

/* Prints the trace of a seed, or of the saved tape in `file` if that is not NULL, on stdout. */
bool sim_run_told(uint64_t seed, FILE *file, bool is_full, bool is_hashed);

/* Shrinks a failing seed or tape for up to `cpu_seconds`, prints its trace and saves it to `path`. */
bool sim_run_shrunk(uint64_t seed, FILE *file, const char *path, uint32_t cpu_seconds);

/* Runs seeds first .. first + count - 1 in `jobs` processes. */
bool sim_run_seeds(uint64_t first, uint64_t count, uint32_t jobs, struct sim_counts *counts);

#endif
