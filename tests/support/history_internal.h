/* history_internal.h -- shared by history.c (the witness check) and history_search.c. */
#ifndef RK_TESTS_SUPPORT_HISTORY_INTERNAL_H
#define RK_TESTS_SUPPORT_HISTORY_INTERNAL_H

#include "support/history.h"

/* `returned` of an operation whose outcome is open: it may happen at any time after its request. */
#define HISTORY_NEVER UINT64_MAX

/* An operation with the checker's working data. */
struct history_item {
    struct history_operation operation;
    size_t number; /* its place in the history */
    size_t slot;   /* dense number of its key: 0, 1, ... */
    bool observes; /* its index refers to a write that it saw, not to its own */
};

/* Applies the operation to a register that holds `*state`. Returns false, leaving `*state` unchanged, if
 * the register could not give the recorded response. */
bool history_step(const struct history_operation *operation, uint64_t *state);

/* Searches for a linearization of one key. `items` has the completed operations, then the open ones, each
 * sorted by invocation. Sets the verdict, adds to `states`, and reports the operation at which the longest
 * valid prefix ends. */
void history_search(const struct history_item *items, size_t count, uint64_t states_max,
                    struct history_result *result);

#endif
