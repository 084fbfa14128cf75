/* rules.h -- interprets a check definition: its kind, interval, timeout and status thresholds.
 *
 * Thread: any; no state. */
#ifndef RK_CHECKS_RULES_H
#define RK_CHECKS_RULES_H

#include "registry/check.h"

enum { CHECK_OUTPUT_EVERY_MS = 5 * 60 * 1000 }; /* for a change of only the output */

enum check_kind {
    CHECK_NOT_RUN, /* TTL, maintenance, script, ..., or without a definition */
    CHECK_PROBED,  /* HTTP, TCP, gRPC */
    CHECK_HOST,    /* see host.h */
    CHECK_ALIAS,   /* see alias.h */
};

/* Counts of consecutive results. At most one of them is nonzero. */
struct check_streak {
    uint64_t successes;
    uint64_t failures;
};

enum check_kind check_kind_of(const struct registry_item *check);
uint64_t check_interval_ms(const struct registry_item *check);
uint64_t check_timeout_ms(const struct registry_item *check);

/* Hashes everything but the status and output. Deregistering and registering again changes the hash. */
uint64_t check_definition_hash(const struct registry_item *check);
/* Whether no result has been recorded for the check yet. */
bool check_is_new(const struct registry_item *check);

/* Whether a result must be recorded at once: it is the first, has another status, or changes the output in a way that decides
 * about the removal or displacement of the instance. Any other change waits for CHECK_OUTPUT_EVERY_MS. */
bool check_result_is_urgent(const struct registry_item *check, enum registry_status status,
                            struct rk_bytes output);

/* The number of failures in a row that first changes the status of a passing check. */
uint64_t check_failures_needed(const struct registry_item *check);

/* Adds the result *status to the streak and replaces it with the check's new status. Returns false if the
 * streak is too short to change the check. */
bool check_streak_add(struct check_streak *streak, const struct registry_item *check,
                      enum registry_status *status);

#endif
