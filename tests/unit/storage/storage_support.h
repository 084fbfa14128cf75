/* storage_support.h -- log entries with sealed frames for the storage tests. */
#ifndef RK_TESTS_UNIT_STORAGE_STORAGE_SUPPORT_H
#define RK_TESTS_UNIT_STORAGE_STORAGE_SUPPORT_H

#include <check.h>
#include <stdint.h>

#include "raft/types.h"
#include "support/test_dir.h"

enum { MADE_INDEX_MAX = 2048 };

/* Entry factory. It remembers the chain hash at each index, so that a replacement entry chains to its
 * predecessor. Frames live until made_free(). */
struct made;

struct made *made_new(void);
void made_free(struct made *made);

/* A command entry whose body is `body_size` bytes drawn from `term` and `index`. */
struct raft_entry made_entry(struct made *made, raft_index index, raft_term term,
                             uint32_t body_size);

#endif
