/* reports.h -- fetches what the overview needs besides the survey, from all members in parallel.
 *
 * Thread: the main one. */
#ifndef RK_CLI_CLUSTER_REPORTS_H
#define RK_CLI_CLUSTER_REPORTS_H

#include <jansson.h>

#include "cli/member_status.h"

/* A JSON field is NULL if its request failed. */
struct member_report {
    json_t *findings;
    json_t *clients;
    json_t *settings;
    bool has_metrics;
    uint64_t backup_sent_s; /* Unix time; 0: none since it started */
    uint64_t dns_denied_s;  /* likewise, and since the DNS token changed */
    uint64_t dns_denied_count;
    char why[320]; /* why something is missing although the member answered the survey, or "" */
};

struct reports {
    struct member_report members[SURVEY_ROWS_MAX]; /* parallel to survey.rows */
    /* These come from one node, preferably the leader. */
    json_t *status;          /* its own status */
    json_t *leader_members;  /* the leader's member list */
    json_t *leader_findings; /* the leader's findings about all members */
    json_t *critical;        /* critical health checks */
    const char *omission;    /* why `critical` may be incomplete, or NULL */
};

/* The result is incomplete if one of `interrupts` becomes readable. Free it with reports_done(). */
void reports_fetch(const struct survey *survey, const int interrupts[CLIENT_INTERRUPTS_MAX],
                   struct reports *ret);
void reports_done(struct reports *reports);

#endif
