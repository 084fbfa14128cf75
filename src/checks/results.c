/* results.c -- decides whether a probe result is valid and whether it needs a log entry. */
#include <string.h>

#include "base/equal.h"
#include "base/log.h"
#include "base/utf8.h"
#include "checks/host.h"
#include "checks/runner_internal.h"
#include "statemachine/apps/rollout.h"

enum { SHORTAGE_LOG_MS = 60000 };

static bool is_news(const struct runner *runner, const struct job *job,
                    const struct registry_item *check)
{
    const struct rk_bytes output = registry_text(&check->record, REGISTRY_CHECK_OUTPUT);

    return job->status != registry_check_status(check) ||
           (rk_bytes_compare(rk_buf_bytes(&job->output), output) != 0 &&
            (!job->is_output_only || runner->now_ms >= job->output_due_ms));
}

static void reach_set(const struct runner *runner, struct job *job, bool is_unreached)
{
    if (is_unreached && !job->is_unreached) {
        job->unreached_since_ms = runner->now_ms;
    }
    job->is_unreached = is_unreached;
}

void results_take(struct runner *runner, struct job *job, const struct registry_item *check,
                  enum registry_status status, bool is_unreached)
{
    if (job->is_confirming) { /* the owner has counted the earlier failures */
        job->streak = (struct check_streak){.failures = check_failures_needed(check) - 1};
        job->is_confirming = false;
    }
    /* A rollout waits for a success, even if it changes nothing. */
    const bool is_awaited = status != REGISTRY_CRITICAL && sm_app_awaits_check(runner->root, check);
    const bool counts = check_streak_add(&job->streak, check, &status);

    reach_set(runner, job, is_unreached && (counts || job->is_unreached));
    job->status = counts ? status : registry_check_status(check);
    /* A host check's output stores the known port (host.h), so a change of it is never delayed. */
    job->is_output_only = job->kind != CHECK_HOST &&
                          !check_result_is_urgent(check, job->status, rk_buf_bytes(&job->output));
    if (job->duty == ROSTER_OWNS && job->is_unreached && !confirm_is_decisive(runner, job)) {
        confirm_request(runner, job);
    } else if (counts && (is_awaited || is_news(runner, job, check))) {
        reports_add(runner, job, JOB_REPORT_STATUS);
    } else {
        runner_schedule_next(runner, job);
    }
}

/* A failed check keeps DeregisterCriticalServiceAfter in force, and the instance out of lookups until a proxy has a new result. */
void results_take_local(struct runner *runner, struct job *job, const struct registry_item *check,
                        bool is_proxy_gone)
{
    const bool fails = is_proxy_gone && job->kind == CHECK_PROBED && job->duty == ROSTER_OWNS;

    job->is_unreached = job->is_confirming = job->is_output_only = false;
    job->streak = (struct check_streak){.failures = 0};
    job->status = fails ? REGISTRY_CRITICAL : registry_check_status(check);
    if (fails) {
        rk_buf_append_text(&job->output, "The proxy that runs this check has no contact");
    }
    if (fails && is_news(runner, job, check)) {
        reports_add(runner, job, JOB_REPORT_STATUS);
    } else {
        runner_retry(runner, job);
    }
}

/* Handles a timeout of a host that has never responded: keeps the status, but lets the confirmer try. */
static void unknown_host_take(struct runner *runner, struct job *job,
                              const struct registry_item *check)
{
    job->is_confirming = false;
    reach_set(runner, job, job->host.misses >= check_failures_needed(check));
    if (job->duty == ROSTER_OWNS && job->is_unreached && runner->share.roster.count > 1) {
        confirm_request(runner, job);
    } else {
        runner_schedule_next(runner, job);
    }
}

static void host_take(struct runner *runner, struct job *job, const struct registry_item *check,
                      enum probe_connection connection)
{
    const bool is_alive = connection == PROBE_ANSWERED || connection == PROBE_REFUSED;
    const uint16_t port =
        host_result_write(&runner->root->registry, check, connection, &job->host, &job->output);

    job->is_relying = job->is_relying && connection == PROBE_SILENT &&
                      job->host.misses < check_failures_needed(check);
    if (!is_alive && connection != PROBE_SILENT) {
        runner_schedule_next(runner, job);
    } else if (!is_alive && port == 0) {
        unknown_host_take(runner, job, check);
    } else {
        results_take(runner, job, check, is_alive ? REGISTRY_PASSING : REGISTRY_CRITICAL,
                     !is_alive);
    }
}

static void output_append(struct rk_buf *output, struct rk_bytes text)
{
    const uint32_t room = (uint32_t)(output->size_max - output->size);

    rk_buf_append(output, text.data, rk_utf8_prefix_size(text.data, text.size, room));
}

/* Marks a check as not run, and makes it critical. A check from catalog/register instead keeps its status
 * and gets `reason` prepended to its output: Consul never runs those, so another program may update it. */
static void not_run_take(struct runner *runner, struct job *job, const struct registry_item *check,
                         struct rk_bytes reason)
{
    const bool is_of_catalog =
        registry_number(&check->record, REGISTRY_CHECK_SHOWS_DEFINITION) != 0;
    const struct rk_bytes kept =
        is_of_catalog ? registry_text(&check->record, REGISTRY_CHECK_OUTPUT) : REGISTRY_BYTES("");

    if (registry_output_kind(kept) != REGISTRY_OUTPUT_NOT_RUN) {
        output_append(&job->output, REGISTRY_BYTES(REGISTRY_NOT_RUN_TEXT));
        output_append(&job->output, reason);
        output_append(&job->output, kept.size > 0 ? REGISTRY_BYTES("\n") : kept);
    }
    output_append(&job->output, kept);
    results_take(runner, job, check,
                 is_of_catalog ? registry_check_status(check) : REGISTRY_CRITICAL, false);
}

/* Whether the same instance is registered and passing on the host that the target now resolves to, as after a container
 * was recreated. A load balancer in front of several hosts has no such registration. */
static bool has_moved(const struct registry_root *root, const struct registry_item *check,
                      const struct target_address *address)
{
    static const uint8_t identity[] = {REGISTRY_SERVICE_NAME, REGISTRY_SERVICE_ADDRESS,
                                       REGISTRY_SERVICE_PORT};
    const struct rk_bytes id = registry_text(&check->record, REGISTRY_CHECK_SERVICE_ID);
    char name[RK_IP_TEXT_SIZE];
    struct registry_item old;
    struct registry_item other;

    rk_ip_write(address->bytes, name);
    const struct rk_bytes host = rk_bytes_of(name);
    bool is_same = registry_number(&check->record, REGISTRY_CHECK_SHOWS_DEFINITION) == 0 &&
                   !rk_bytes_equal(host, check->node) &&
                   registry_get(root, REGISTRY_CHECK, host, check->id, &other) &&
                   registry_check_status(&other) == REGISTRY_PASSING &&
                   registry_get(root, REGISTRY_SERVICE, host, id, &other) &&
                   registry_get(root, REGISTRY_SERVICE, check->node, id, &old) &&
                   registry_text(&old.record, REGISTRY_SERVICE_ADDRESS).size > 0;
    for (size_t i = 0; i < sizeof(identity) && is_same; i++) {
        is_same = rk_bytes_equal(old.record.fields[identity[i]], other.record.fields[identity[i]]);
    }
    return is_same;
}

static void run_take(struct runner *runner, struct job *job, const struct probe_result *result)
{
    struct registry_item check;

    /* Discard a result if this member was paused or partitioned during the probe, or the check changed. */
    if (job->started_ms < runner->steady_since_ms || !share_row(runner, job, &check) ||
        check.modify_index != job->modify_index || confirm_is_idle(runner, job)) {
        runner_retry(runner, job);
    } else if (job->kind == CHECK_HOST) {
        host_take(runner, job, &check, result->connection);
    } else if (result->connection == PROBE_FORBIDDEN &&
               has_moved(&runner->root->registry, &check, &result->address)) {
        rk_buf_append_text(&job->output, "This instance has registered again from another address");
        results_take(runner, job, &check, REGISTRY_CRITICAL, false);
    } else if (result->connection == PROBE_FORBIDDEN || result->connection == PROBE_INVALID) {
        not_run_take(runner, job, &check, result->output);
    } else if (job->is_confirming && result->connection == PROBE_ANSWERED &&
               result->status == REGISTRY_CRITICAL) {
        /* The failure may be due to the shorter CONFIRM_TIMEOUT_MS, so retry with the full timeout. */
        job->is_confirming = false;
        job->streak = (struct check_streak){.failures = 0};
        jobs_wait(&runner->jobs, job, runner->now_ms);
    } else {
        rk_buf_append(&job->output, result->output.data, result->output.size);
        /* Refusals and DNS failures also need confirmation: this member's firewall or resolver may be at
         * fault. */
        results_take(runner, job, &check, result->status, result->connection != PROBE_ANSWERED);
    }
}

static void log_shortage(struct runner *runner)
{
    if (runner->now_ms >= runner->shortage_log_ms) {
        runner->shortage_log_ms = runner->now_ms + SHORTAGE_LOG_MS;
        rk_log(
            RK_LOG_WARN, "checks", "no_socket",
            RK_TEXT("meaning",
                    "out of file descriptors: health checks cannot run and keep their last status"),
            RK_END);
    }
}

void runner_probed(struct runner *runner, void *cookie, const struct probe_result *result)
{
    struct job *job = cookie;

    launch_ended(runner, job);
    if (result->connection == PROBE_NO_SOCKET) {
        log_shortage(runner);
        runner_retry(runner, job);
    } else {
        run_take(runner, job, result);
    }
}
