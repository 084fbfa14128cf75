/* check_table.h -- the checks that the proxy runs: when each is due, and which results the cluster must learn.
 *
 * The catalog has the definitions and the statuses, so nothing here outlasts the process. Times are monotonic. No function here does
 * I/O. Thread: the main one. */
#ifndef RK_CLI_PROXY_CHECK_TABLE_H
#define RK_CLI_PROXY_CHECK_TABLE_H

#include "checks/probe.h"
#include "checks/rules.h"
#include "registry/local.h"

struct proxy_check {
    struct rk_buf bytes;                /* of the last listing */
    struct registry_local_check listed; /* points into them */
    uint64_t due_ms;
    uint64_t started_ms;
    bool is_running;
    bool is_outdated; /* the check has changed during the run */
    bool is_removed;  /* it has left the table, and is freed when the run ends */
    bool has_run;     /* with this definition, at `address` */
    struct target_address address;
    struct check_streak streak;
    enum registry_status status; /* after the last result */
    struct rk_buf news;          /* the output to report; empty if there is none */
    uint64_t output_due_ms;      /* earliest time to report a change of only the output */
};

/* Initialize with zeros. */
struct proxy_check_table {
    struct proxy_check *at[REGISTRY_LOCAL_CHECKS_MAX]; /* in the order of their IDs */
    uint32_t count;
};

/* Replaces the checks with those of a listing (registry/local.h). An unchanged check keeps its schedule and its streak. */
void proxy_check_table_follow(struct proxy_check_table *table, struct rk_bytes listing,
                              uint64_t now_ms);
/* Returns the idle check that is due first, or NULL. */
struct proxy_check *proxy_check_table_next(const struct proxy_check_table *table);
/* Moves as many results into a report as a member accepts. One that is lost is not repeated; the check runs again instead. */
void proxy_check_table_report(struct proxy_check_table *table, struct rk_bytes node,
                              struct rk_buf *items);

void proxy_check_begin(struct proxy_check *check, uint64_t now_ms);
/* Must follow each proxy_check_begin(), and may free the check. `result` is NULL if the run says nothing about the target.
 * Returns whether there is something to report. */
bool proxy_check_end(struct proxy_check *check, const struct probe_result *result, uint64_t now_ms);

#endif
