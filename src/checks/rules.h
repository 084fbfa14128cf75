/* rules.h -- what a check's definition means to the member that runs it: kind, times, and which status follows
 * from its results.
 *
 * Thread: any; no state.
 */
#ifndef RK_CHECKS_RULES_H
#define RK_CHECKS_RULES_H

#include "registry/check.h"

enum check_kind {
    CHECK_NOT_RUN, /* TTL, maintenance, script, ..., or without a definition */
    CHECK_PROBED,  /* HTTP, TCP, gRPC */
    CHECK_HOST,    /* see host.h */
    CHECK_ALIAS,   /* see alias.h */
};

/* Results in a row; one of the two is 0. */
struct check_streak {
    uint64_t successes;
    uint64_t failures;
};

enum check_kind check_kind_of(const struct registry_item *check);
uint64_t check_interval_ms(const struct registry_item *check);
uint64_t check_timeout_ms(const struct registry_item *check);

/* Of all but status and output; another one too if the check was removed and registered again. */
uint64_t check_definition_hash(const struct registry_item *check);
/* No member's result is in its row. */
bool check_is_new(const struct registry_item *check);

/* The number of failures in a row that first changes the status of a passing check. */
uint64_t check_failures_needed(const struct registry_item *check);

/* Counts the result *status, and makes it the status that the check shall have. False: too few in a row, and
 * the check stays as it is. */
bool check_streak_add(struct check_streak *streak, const struct registry_item *check,
                      enum registry_status *status);

#endif
