/* overview.h -- how a cluster is: what its members say of themselves, what the leader says of them, and what
 * of that is wrong, in words. Texts are safe to show.
 *
 * Thread: the main one.
 */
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
    const char *health; /* static: a word or two for the worst that was found */
    bool is_down;       /* it does not help to a quorum */
    bool has_lag;
    uint64_t lag; /* entries */
};

struct overview {
    char leader[RK_NODE_NAME_SIZE_MAX + 1]; /* "": none is known */
    uint64_t term;
    uint64_t commit_index;
    int spare_voters; /* how many more may fail; negative: not known */
    struct overview_member members[SURVEY_ROWS_MAX]; /* as the rows of the survey */
    struct overview_problem problems[OVERVIEW_PROBLEMS_MAX];
    uint32_t problems_count;
};

/* What one node answered; NULL: it did not. */
struct overview_answers {
    json_t *status;       /* its own */
    json_t *members;      /* as the leader sees them */
    json_t *critical;     /* health checks */
    const char *omission; /* why some of these may be missing; NULL: none is */
};

/* `now_s` is since 1970. */
void overview_judge(const struct survey *survey, const struct overview_answers *answers,
                    uint64_t now_s, struct overview *ret);

#endif
