/* share.c -- maintains a job for each check that this member owns or confirms. It scans changed catalog
 * rows, or all rows after a roster change. A removed check is noticed when its job is due. */
#include "base/log.h"
#include "checks/runner_internal.h"
#include "statemachine/apps/rollout.h"

enum {
    ROWS_TURN_MAX = 512,
    FIRST_RUN_MS = 500 - RUNNER_POLL_MS, /* a new check runs within 500 ms in total */
    LOGGED_SIZE = 256,
};

static const char *text_of(struct rk_bytes bytes, char text[LOGGED_SIZE])
{
    bytes.size = bytes.size < LOGGED_SIZE ? bytes.size : LOGGED_SIZE - 1;
    rk_bytes_copy(text, bytes);
    text[bytes.size] = '\0';
    return text;
}

/* Omits the output, which may contain a URL's password or a service's response. */
static void log_status(const struct job *job, enum registry_status status)
{
    static const char *const names[] = {[REGISTRY_PASSING] = "passing",
                                        [REGISTRY_WARNING] = "warning",
                                        [REGISTRY_CRITICAL] = "critical"};
    char node[LOGGED_SIZE];
    char id[LOGGED_SIZE];

    rk_log(status == REGISTRY_PASSING ? RK_LOG_INFO : RK_LOG_WARN, "checks", "check_status",
           RK_TEXT("host", text_of(job->node, node)), RK_TEXT("check", text_of(job->id, id)),
           RK_TEXT("status", names[status]), RK_TEXT("was", names[job->replicated]), RK_END);
}

static uint64_t soon_ms(struct runner *runner)
{
    return runner->now_ms + rk_prng_below(&runner->prng, FIRST_RUN_MS);
}

/* An alias connects nowhere, so it needs no confirmer. */
static enum roster_duty duty_of(const struct runner *runner, const struct registry_item *check)
{
    const enum roster_duty duty =
        roster_duty(&runner->share.roster, roster_check_hash(check->node, check->id));

    return duty == ROSTER_CONFIRMS && check_kind_of(check) == CHECK_ALIAS ? ROSTER_NONE : duty;
}

static bool is_current(const struct runner *runner, const struct job *job,
                       const struct registry_item *check)
{
    return job->definition == check_definition_hash(check) &&
           job->duty == roster_duty(&runner->share.roster, job->hash);
}

static bool is_reporter(const struct runner *runner, const struct job *job)
{
    return (job->duty == ROSTER_OWNS && !job->is_unreached) || confirm_is_decisive(runner, job);
}

static void job_update(struct runner *runner, struct job *job, const struct registry_item *check)
{
    const enum registry_status status = registry_check_status(check);

    if (status != job->replicated && is_reporter(runner, job)) {
        log_status(job, status);
    }
    job->replicated = status;
    if (status != job->status || check_is_new(check) || sm_app_awaits_check(runner->root, check)) {
        jobs_hurry(&runner->jobs, job, soon_ms(runner));
    }
}

static void row_take(struct runner *runner, const struct registry_item *check)
{
    struct job *job = jobs_find(&runner->jobs, check->node, check->id);

    if (job != NULL && is_current(runner, job, check)) {
        job_update(runner, job, check);
        return;
    }
    if (job != NULL) {
        jobs_remove(&runner->jobs, job);
    }
    const enum roster_duty duty = duty_of(runner, check);
    if (duty != ROSTER_NONE) {
        job = job_new(check);
        job->duty = duty;
        jobs_add(&runner->jobs, job);
        jobs_wait(&runner->jobs, job, soon_ms(runner));
    }
}

/* Restored rows keep their old indexes, so they do not appear as changes. A restore raises the tombstone
 * floor to its own index, which is also visible on a member that receives the state as a snapshot. */
static bool may_be_restored(const struct runner *runner)
{
    return runner->root->tombstone_floor > runner->share.last_applied;
}

static void roster_refresh(struct runner *runner)
{
    struct share *share = &runner->share;
    const uint64_t digest = share->roster.digest;

    roster_read(&share->roster, runner->root, runner->member);
    if (share->roster.digest != digest || may_be_restored(runner)) {
        share->changes = (struct registry_changes){0};
        share->roster_since_ms = runner->now_ms;
    }
    share->last_applied = runner->root->last_applied;
}

void share_turn(struct runner *runner)
{
    struct registry_item check;

    roster_refresh(runner);
    for (uint32_t i = 0; i < ROWS_TURN_MAX; i++) {
        if (!registry_changes_next(&runner->share.changes, &runner->root->registry, &check)) {
            return;
        }
        if (check_kind_of(&check) != CHECK_NOT_RUN) {
            row_take(runner, &check);
        }
    }
    runner_wake_by(runner, runner->now_ms);
}

bool share_row(const struct runner *runner, const struct job *job, struct registry_item *ret)
{
    return registry_get(&runner->root->registry, REGISTRY_CHECK, job->node, job->id, ret) &&
           is_current(runner, job, ret);
}
