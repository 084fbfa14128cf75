/* storage_vfs.h -- an SQLite VFS that injects I/O errors and power failures.
 *
 * It wraps the "unix" VFS and becomes the default. Every xWrite, xTruncate and xSync is a numbered
 * operation. Unsynced writes are tracked per file in 4 KiB blocks, so that test_vfs_lose_power() can undo
 * them. kill -9 cannot test this, because the page cache survives it. */
#ifndef RK_TESTS_UNIT_STORAGE_STORAGE_VFS_H
#define RK_TESTS_UNIT_STORAGE_STORAGE_VFS_H

#include <stdbool.h>
#include <stdint.h>

/* Installs the VFS and resets its counters. */
void test_vfs_install(void);
void test_vfs_done(void); /* discards the tracked writes */

/* From now on the `number`-th operation (1-based) fails with `code`, an SQLITE_ code; with
 * `stays_dead` all after it fail too. 0: none. Starts counting anew. */
void test_vfs_fail_at(uint32_t number, int code, bool stays_dead);
uint32_t test_vfs_operations(void); /* since test_vfs_fail_at() */
uint32_t test_vfs_syncs(void);      /* since test_vfs_fail_at() */

/* Undoes unsynced operations: all if `seed` is 0, otherwise a random subset, since a disk may reorder
 * writes. Every file must be closed. */
void test_vfs_lose_power(uint64_t seed);

/* The same, but only for paths that begin with `prefix`, to simulate one machine of several. */
void test_vfs_lose_power_below(const char *prefix, uint64_t seed);

#endif
