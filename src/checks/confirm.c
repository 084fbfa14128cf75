/* confirm.c -- see confirm.h.
 *
 * A doubt about one check is named "CHECK/MEMBER", two hashes of roster.h in hexadecimal. No member's name
 * contains a slash. */
#include <inttypes.h>
#include <stdio.h>

#include "base/log.h"
#include "base/text/parse.h"
#include "checks/host.h"
#include "checks/runner_internal.h"
#include "registry/report.h"

enum {
    HASH_DIGITS = 16,
    DOUBT_NAME_SIZE = 2 * HASH_DIGITS + 1,
    SCAN_TURN_ROWS_MAX = 512,
    SCAN_PAUSE_MS = 50,
    SCAN_ROWS_PER_MS = 20, /* the pause between passes grows with the number of doubts */
};

struct doubt {
    uint64_t check;
    uint64_t member;
};

static struct rk_bytes doubt_name(struct doubt doubt, char text[DOUBT_NAME_SIZE + 1])
{
    (void)snprintf(text, DOUBT_NAME_SIZE + 1, "%016" PRIx64 "/%016" PRIx64, doubt.check,
                   doubt.member);
    return (struct rk_bytes){.data = (const uint8_t *)text, .size = DOUBT_NAME_SIZE};
}

static bool doubt_parse(struct rk_bytes name, struct doubt *ret)
{
    char text[DOUBT_NAME_SIZE + 1] = "";

    if (name.size != DOUBT_NAME_SIZE || name.data[HASH_DIGITS] != '/') {
        return false;
    }
    rk_bytes_copy(text, name);
    text[HASH_DIGITS] = '\0';
    return rk_parse_hex64(text, &ret->check) == RK_OK &&
           rk_parse_hex64(&text[HASH_DIGITS + 1], &ret->member) == RK_OK;
}

/* Returns the index at which the member recorded its doubt about the job's check, or 0. */
static raft_index doubt_index(const struct runner *runner, uint64_t check, uint64_t member)
{
    char text[DOUBT_NAME_SIZE + 1];

    return registry_doubt_index(&runner->root->registry,
                                doubt_name((struct doubt){check, member}, text));
}

static void item_put(struct rk_buf *items, enum registry_verb verb, struct rk_bytes name)
{
    registry_report_put(items, &(struct registry_report){.verb = verb, .node = name});
}

/* --- one job --- */

bool confirm_is_idle(const struct runner *runner, const struct job *job)
{
    const struct roster *roster = &runner->share.roster;

    return roster_pair(roster, job->hash).owner != roster->self &&
           !confirm_is_doubted(runner, job->hash);
}

bool confirm_is_doubted(const struct runner *runner, uint64_t check)
{
    return doubt_index(runner, check, roster_pair(&runner->share.roster, check).owner) != 0;
}

static bool is_acknowledged(const struct runner *runner, const struct job *job)
{
    const struct roster_pair pair = roster_pair(&runner->share.roster, job->hash);

    return doubt_index(runner, job->hash, pair.confirmer) >
           doubt_index(runner, job->hash, pair.owner);
}

/* The wait starts again when the confirmer may have changed, and after this member was paused or cut off. */
static uint64_t wait_end_ms(const struct runner *runner, const struct job *job)
{
    uint64_t since_ms = job->unreached_since_ms;

    since_ms = runner->share.roster_since_ms > since_ms ? runner->share.roster_since_ms : since_ms;
    since_ms = runner->steady_since_ms > since_ms ? runner->steady_since_ms : since_ms;
    return since_ms + runner->options.confirm_wait_ms;
}

static bool has_waited(const struct runner *runner, const struct job *job)
{
    return job->is_unreached && runner->now_ms >= wait_end_ms(runner, job);
}

bool confirm_is_decisive(const struct runner *runner, const struct job *job)
{
    if (job->duty == ROSTER_CONFIRMS) {
        return !confirm_is_idle(runner, job);
    }
    return runner->share.roster.count == 1 ||
           (has_waited(runner, job) && !is_acknowledged(runner, job));
}

void confirm_await(struct runner *runner, struct job *job)
{
    const bool is_listed = job->is_listed;

    runner_schedule_next(runner, job); /* frees a job that is not listed */
    if (is_listed && !has_waited(runner, job)) {
        jobs_hurry(&runner->jobs, job, wait_end_ms(runner, job));
    }
}

void confirm_request(struct runner *runner, struct job *job)
{
    if (doubt_index(runner, job->hash, runner->share.roster.self) != 0) {
        confirm_await(runner, job);
    } else {
        job->unreached_since_ms = runner->now_ms;
        reports_add(runner, job, JOB_REPORT_DOUBT);
    }
}

uint32_t confirm_put(const struct runner *runner, const struct job *job, struct rk_buf *items)
{
    const struct roster *roster = &runner->share.roster;
    const bool doubts = job->is_unreached && roster->count > 1;
    char text[DOUBT_NAME_SIZE + 1];

    if (job->duty != ROSTER_OWNS || doubts == (doubt_index(runner, job->hash, roster->self) != 0)) {
        return 0;
    }
    item_put(items, doubts ? REGISTRY_REPORT_DOUBT : REGISTRY_REPORT_TRUST,
             doubt_name((struct doubt){job->hash, roster->self}, text));
    return 1;
}

/* --- the scan --- */

/* Whether the confirmer reaches a target that this member cannot. Hosts that have never responded are
 * excluded, because their checks pass by default. */
static bool is_refuted(const struct runner *runner, const struct job *job)
{
    struct registry_item check;

    return job->replicated == REGISTRY_PASSING && has_waited(runner, job) &&
           is_acknowledged(runner, job) && share_row(runner, job, &check) &&
           (job->kind != CHECK_HOST || host_known_port(&runner->root->registry, &check) != 0);
}

static bool is_own_doubt_current(struct runner *runner, uint64_t check)
{
    const struct job *job = jobs_find_hash(&runner->jobs, check);

    if (job == NULL || job->duty != roster_duty(&runner->share.roster, check)) {
        return false;
    }
    if (job->duty == ROSTER_CONFIRMS) {
        return !confirm_is_idle(runner, job);
    }
    runner->scan.refuted_count += is_refuted(runner, job);
    return job->is_unreached;
}

/* Schedules the confirming probe and acknowledges the owner's doubt. Returns the number of items appended. */
static uint32_t take_over(struct runner *runner, uint64_t check, raft_index index,
                          struct rk_buf *items)
{
    struct job *job = jobs_find_hash(&runner->jobs, check);
    char text[DOUBT_NAME_SIZE + 1];

    if (job == NULL || job->duty != ROSTER_CONFIRMS) {
        return 0;
    }
    if (job->confirmed_index != index) {
        job->confirmed_index = index;
        job->is_confirming = true;
        jobs_hurry(&runner->jobs, job, runner->now_ms);
        runner_wake_by(runner, runner->now_ms);
    }
    if (is_acknowledged(runner, job)) {
        return 0;
    }
    item_put(items, REGISTRY_REPORT_DOUBT,
             doubt_name((struct doubt){check, runner->share.roster.self}, text));
    return 1;
}

/* Confirms one recorded doubt, or withdraws it if obsolete. Returns the number of items appended. */
static uint32_t scan_row(struct runner *runner, struct rk_bytes name, raft_index index,
                         struct rk_buf *items)
{
    const struct roster *roster = &runner->share.roster;
    struct doubt doubt;
    bool is_obsolete = false;

    if (!doubt_parse(name, &doubt)) {
        /* The doubt marks a whole member as unresponsive. Withdraw it if it names this member. */
        is_obsolete = rk_bytes_compare(name, runner->member) == 0;
    } else if (doubt.member == roster->self) {
        is_obsolete = !is_own_doubt_current(runner, doubt.check);
    } else if (doubt.member == roster_pair(roster, doubt.check).owner) {
        return take_over(runner, doubt.check, index, items);
    } else {
        is_obsolete =
            !roster_has(roster, doubt.member) && roster_duty(roster, doubt.check) == ROSTER_OWNS;
    }
    if (is_obsolete) {
        item_put(items, REGISTRY_REPORT_TRUST, name);
    }
    return is_obsolete;
}

static void scan_end(struct confirm_scan *scan, uint64_t now_ms)
{
    if (scan->refuted_count > 0 && !scan->was_refuted) {
        rk_log(RK_LOG_WARN, "checks", "targets_out_of_reach",
               RK_U64("unreached", scan->refuted_count),
               RK_TEXT("meaning",
                       "this member cannot connect to check targets that other members can reach"),
               RK_END);
    } else if (scan->refuted_count == 0 && scan->was_refuted) {
        rk_log(RK_LOG_INFO, "checks", "checks_taken_back", RK_END);
    }
    *scan = (struct confirm_scan){.due_ms =
                                      now_ms + SCAN_PAUSE_MS + scan->rows_count / SCAN_ROWS_PER_MS,
                                  .was_refuted = scan->refuted_count > 0};
}

void confirm_scan(struct runner *runner, struct rk_buf *items, uint32_t max)
{
    struct confirm_scan *scan = &runner->scan;
    uint32_t count = 0;

    if (runner->now_ms < scan->due_ms) {
        return;
    }
    for (uint32_t i = 0; i < SCAN_TURN_ROWS_MAX && count < max; i++) {
        struct rk_bytes name = {.data = scan->last, .size = scan->last_size};
        const raft_index index = registry_doubt_next(&runner->root->registry, name, &name);
        if (index == 0) {
            scan_end(scan, runner->now_ms);
            return;
        }
        count += scan_row(runner, name, index, items);
        rk_bytes_copy(scan->last, name);
        scan->last_size = name.size;
        scan->rows_count++;
    }
    runner_wake_by(runner, runner->now_ms);
}
