/* overview.h -- merges the findings of all members, and adds those that only a client can make. `doctor`, `status` and
 * `top` all show this result. All strings are safe to print on a terminal.
 *
 * Thread: the main one. */
#ifndef RK_CLI_CLUSTER_OVERVIEW_H
#define RK_CLI_CLUSTER_OVERVIEW_H

#include "api/findings/findings.h"
#include "cli/cluster/heavy_clients.h"
#include "cli/cluster/reports.h"

struct overview_member {
    bool has_lag;
    uint64_t lag; /* in log entries */
};

struct overview {
    char leader[RK_NODE_NAME_SIZE_MAX + 1]; /* "" if unknown */
    bool has_quorum;
    uint64_t term;
    uint64_t commit_index;
    int spare_voters; /* further voter failures tolerated; negative if unknown */
    struct overview_member members[SURVEY_ROWS_MAX]; /* parallel to survey.rows */
    struct heavy_clients clients;
    struct findings findings; /* the most severe first */
};

/* `now_s` is Unix time. */
void overview_assess(const struct survey *survey, const struct reports *reports, uint64_t now_s,
                     struct overview *ret);

/* Fetches the reports and assesses them. Returns false, leaving *ret unchanged, if one of `interrupts` is readable. */
bool overview_take(const struct survey *survey, const int interrupts[CLIENT_INTERRUPTS_MAX],
                   struct overview *ret);

/* Restores the order after findings were added. */
void overview_sort(struct overview *overview);

/* Returns "FAIL", "WARN" or "NOTE". */
const char *overview_label(const struct finding *finding);

/* Returns the kind of the member's most severe problem, or else "healthy" or "unchecked". */
const char *overview_health(const struct overview *overview, const struct survey_row *row);

#endif
