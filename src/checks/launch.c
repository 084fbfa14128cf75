/* launch.c -- starts the probes of due jobs, most overdue first.
 *
 * Targets that were slow last time may use half of the probe slots, and untried targets a quarter. Hanging
 * targets therefore cannot starve responsive ones. */
#include "base/le.h"
#include "base/time_units.h"
#include "checks/alias.h"
#include "checks/evidence.h"
#include "checks/host.h"
#include "checks/probe_plan.h"
#include "checks/runner_internal.h"
#include "registry/local.h"

enum {
    DUE_TURN_MAX = 128,
    STARTS_TURN_MAX = 16,
    SLOW_MS = 500,
    IDLE_POLL_MS = 60000, /* an idle job only looks whether its check still exists */
};

/* --- one probe --- */

static bool is_instance_at(const struct sm_root *root, const struct registry_item *check,
                           struct rk_bytes address)
{
    const struct rk_bytes id = registry_text(&check->record, REGISTRY_CHECK_SERVICE_ID);
    struct registry_item it;

    return address.size > 0 && id.size > 0 &&
           registry_get(&root->registry, REGISTRY_SERVICE, check->node, id, &it) &&
           rk_bytes_compare(registry_text(&it.record, REGISTRY_SERVICE_ADDRESS), address) == 0;
}

/* Returns the address that `localhost` stands for. An instance that has registered from its own address is known to be
 * there, while its host may still have an earlier one. The addresses of members and other nodes were set explicitly. */
static struct rk_bytes localhost_of(const struct sm_root *root, const struct registry_item *check)
{
    const struct rk_bytes none = {.data = NULL, .size = 0};
    const struct rk_bytes origin = registry_text(&check->record, REGISTRY_CHECK_ORIGIN);
    struct registry_item node;
    struct sm_node member;
    uint16_t port = 0;

    if (sm_node_get(root, check->node, &member)) {
        return sm_node_host(&member, &port);
    }
    if (!registry_get(&root->registry, REGISTRY_NODE, check->node, none, &node)) {
        return none;
    }
    const bool is_host = registry_number(&node.record, REGISTRY_NODE_IS_HOST) != 0;
    return is_host && is_instance_at(root, check, origin)
               ? origin
               : registry_text(&node.record, REGISTRY_NODE_ADDRESS);
}

/* Returns the HTTP target. A path becomes a URL in `url`, if the check has an instance with a port. */
static struct rk_bytes http_target_of(const struct sm_root *root, const struct registry_item *check,
                                      struct rk_bytes host, struct rk_buf *url)
{
    const struct rk_bytes path = registry_text(&check->record, REGISTRY_CHECK_HTTP);
    const struct rk_bytes id = registry_text(&check->record, REGISTRY_CHECK_SERVICE_ID);
    char name[TARGET_NAME_SIZE];
    char endpoint[PROBE_ENDPOINT_SIZE];
    struct registry_item it;

    /* A check from the catalog API may get its status from another program, which running it would overwrite. */
    if (!rk_bytes_has_prefix(path, REGISTRY_BYTES("/")) ||
        registry_number(&check->record, REGISTRY_CHECK_SHOWS_DEFINITION) != 0 ||
        !registry_get(&root->registry, REGISTRY_SERVICE, check->node, id, &it)) {
        return path;
    }
    const struct rk_bytes address = registry_text(&it.record, REGISTRY_SERVICE_ADDRESS);
    const uint16_t port = (uint16_t)registry_number(&it.record, REGISTRY_SERVICE_PORT);
    (void)probe_text_copy(address.size > 0 ? address : host, name, sizeof name);
    probe_endpoint_write(name[0] != '\0' ? name : "localhost", port, endpoint);
    rk_buf_printf(url, "http://%s", endpoint);
    rk_buf_append(url, path.data, path.size);
    return port != 0 ? rk_buf_bytes(url) : path;
}

static uint64_t timeout_ms(const struct job *job, const struct registry_item *check)
{
    const uint64_t own_ms = job->is_relying ? EVIDENCE_LAPSED_TIMEOUT_MS : check_timeout_ms(check);

    return job->is_confirming && own_ms > CONFIRM_TIMEOUT_MS ? CONFIRM_TIMEOUT_MS : own_ms;
}

static bool probe_start(struct runner *runner, struct job *job, const struct registry_item *check,
                        struct rk_bytes tcp)
{
    struct registry_record record = check->record;
    uint8_t timeout_ns[sizeof(uint64_t)];
    struct rk_buf url;
    const struct probe_request request = {
        .check = &record,
        .origin = registry_text(&record, REGISTRY_CHECK_ORIGIN),
        .host = localhost_of(runner->root, check),
        .cookie = job,
    };

    rk_le_put_u64(timeout_ns, timeout_ms(job, check) * NS_PER_MS);
    record.fields[REGISTRY_CHECK_TIMEOUT] =
        (struct rk_bytes){.data = timeout_ns, .size = sizeof(timeout_ns)};
    record.fields[REGISTRY_CHECK_TCP] = tcp;
    rk_buf_init(&url, PROBE_TARGET_SIZE);
    record.fields[REGISTRY_CHECK_HTTP] = http_target_of(runner->root, check, request.host, &url);
    const enum rk_status status = runner->options.probe(runner->options.context, &request);
    rk_buf_done(&url);
    return status == RK_OK;
}

static bool host_probe_start(struct runner *runner, struct job *job,
                             const struct registry_item *check)
{
    struct rk_buf target;

    job->host.port = host_next_port(&runner->root->registry, check,
                                    job->is_confirming ? 0 : job->host.misses, job->host.refusals);
    rk_buf_init(&target, REGISTRY_TEXT_SIZE_MAX);
    host_target_write(check, job->host.port, &target);
    const bool is_started =
        job->host.port != 0 && probe_start(runner, job, check, rk_buf_bytes(&target));
    rk_buf_done(&target);
    return is_started;
}

/* Returns false, and removes the job from the table, if there is no longer a check to run. */
static bool run_begin(struct runner *runner, struct job *job, struct registry_item *ret)
{
    if (!job->is_listed || !share_row(runner, job, ret)) {
        jobs_remove(&runner->jobs, job);
        return false;
    }
    job->started_ms = runner->now_ms;
    job->modify_index = ret->modify_index;
    job->is_hurried = false;
    return true;
}

static void start(struct runner *runner, struct job *job)
{
    struct registry_item check;

    if (!run_begin(runner, job, &check)) {
        job_free(job);
        return;
    }
    const enum registry_runner by = registry_check_runner(&runner->root->registry, &check);
    if (by != REGISTRY_RUN_BY_MEMBERS) {
        results_take_local(runner, job, &check, by == REGISTRY_RUN_BY_NOBODY);
    } else if (job->kind == CHECK_HOST
                   ? host_probe_start(runner, job, &check)
                   : probe_start(runner, job, &check,
                                 registry_text(&check.record, REGISTRY_CHECK_TCP))) {
        job_list_push(&runner->launch.running, job);
        runner->launch.running_counts[job->lane]++;
    } else {
        runner_retry(runner, job);
    }
}

void launch_ended(struct runner *runner, struct job *job)
{
    TAILQ_REMOVE(&runner->launch.running, job, link);
    runner->launch.running_counts[job->lane]--;
    job->lane = runner->now_ms - job->started_ms >= SLOW_MS ? JOB_SLOW : JOB_PROMPT;
}

/* --- scheduling --- */

static bool has_room(const struct runner *runner, uint32_t lane)
{
    static const uint32_t divisors[] = {[JOB_PROMPT] = 1, [JOB_UNTRIED] = 4, [JOB_SLOW] = 2};
    const uint32_t *counts = runner->launch.running_counts;
    const uint32_t max = runner->options.probes_max;

    return counts[JOB_PROMPT] + counts[JOB_UNTRIED] + counts[JOB_SLOW] < max &&
           counts[lane] < max / divisors[lane];
}

/* Dequeues the most overdue job whose lane has a free slot. Returns NULL if there is none. */
static struct job *next_take(struct runner *runner)
{
    const struct job *next = NULL;

    for (uint32_t lane = 0; lane < JOB_LANES_COUNT; lane++) {
        const struct job *first = TAILQ_FIRST(&runner->launch.queued[lane]);
        if (first != NULL && has_room(runner, lane) &&
            (next == NULL || first->due.at_ms < next->due.at_ms)) {
            next = first;
        }
    }
    return next == NULL ? NULL : job_list_pop(&runner->launch.queued[next->lane]);
}

static void due_take(struct runner *runner, struct job *job)
{
    struct registry_item check;

    if (job->kind == CHECK_HOST && job->duty == ROSTER_OWNS && share_row(runner, job, &check) &&
        evidence_shows_alive(runner, &check)) {
        job->is_relying = true;
        job->is_unreached = false;
        job->streak = (struct check_streak){.failures = 0};
        job->host.misses = 0;
        runner_schedule_next(runner, job);
    } else if (job->kind != CHECK_ALIAS && !confirm_is_idle(runner, job)) {
        job_list_push(&runner->launch.queued[job->lane], job);
    } else if (!run_begin(runner, job, &check)) {
        job_free(job);
    } else if (job->kind == CHECK_ALIAS) {
        results_take(runner, job, &check, alias_evaluate(runner->root, &check, &job->output),
                     false);
    } else {
        jobs_wait(&runner->jobs, job, runner->now_ms + IDLE_POLL_MS);
    }
}

void launch_turn(struct runner *runner)
{
    struct job *job = NULL;

    for (uint32_t i = 0;
         i < DUE_TURN_MAX && (job = jobs_take_due(&runner->jobs, runner->now_ms)) != NULL; i++) {
        due_take(runner, job);
    }
    for (uint32_t i = 0; i < STARTS_TURN_MAX && (job = next_take(runner)) != NULL; i++) {
        start(runner, job);
    }
    if (job != NULL) {
        runner_wake_by(runner, runner->now_ms);
    }
}
