/* overview.h -- assesses cluster health from each member's status and the leader's view of the members,
 * and describes the problems. All strings are safe to print on a terminal.
 *
 * Thread: the main one. */
#ifndef RK_CLI_CLUSTER_OVERVIEW_H
#define RK_CLI_CLUSTER_OVERVIEW_H

#include <jansson.h>

#include "cli/cluster/survey.h"

enum { OVERVIEW_PROBLEMS_MAX = 64, OVERVIEW_TEXT_SIZE = 512 };

enum overview_tone { OVERVIEW_GOOD, OVERVIEW_WARNING, OVERVIEW_BAD };

struct overview_problem {
    enum overview_tone tone;
    char text[OVERVIEW_TEXT_SIZE];
};

struct overview_member {
    enum overview_tone tone;
    const char *health; /* static: short label for the worst problem */
    bool is_down;       /* does not count towards a quorum */
    bool has_lag;
    uint64_t lag; /* in log entries */
};

struct overview {
    char leader[RK_NODE_NAME_SIZE_MAX + 1]; /* "" if unknown */
    uint64_t term;
    uint64_t commit_index;
    int spare_voters; /* further voter failures tolerated; negative if unknown */
    struct overview_member members[SURVEY_ROWS_MAX]; /* parallel to survey.rows */
    struct overview_problem problems[OVERVIEW_PROBLEMS_MAX];
    uint32_t problems_count;
};

/* Responses from one node. A field is NULL if its request failed. */
struct overview_answers {
    json_t *status;       /* the node's own status */
    json_t *members;      /* the leader's view of the members */
    json_t *critical;     /* critical health checks */
    const char *omission; /* why `critical` may be incomplete, or NULL */
};

/* `now_s` is Unix time. */
void overview_assess(const struct survey *survey, const struct overview_answers *answers,
                     uint64_t now_s, struct overview *ret);

#endif
