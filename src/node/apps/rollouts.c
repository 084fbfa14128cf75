#include "node/apps/rollouts.h"

#include "api/apps/app_mask.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/min.h"
#include "node/peer/member_health.h"
#include "registry/report.h"
#include "rollouts/planner.h"

void app_rollouts_close(struct app_rollouts *rollouts)
{
    app_planner_free(rollouts->planner);
}

/* -- whether health can be judged -- */

/* Until the other members take over, nobody runs the probes of an unreachable member. */
static bool has_unattended_checks(const struct node_context *context, const struct sm_root *root)
{
    for (struct sm_node node = {.id = 0}; sm_node_next(root, node.name, &node);) {
        if (node.status == SM_CHECK_PASSING && !member_is_reachable(context, node.id) &&
            registry_doubt_index(&root->registry, node.name) == 0) {
            return true;
        }
    }
    return false;
}

/* The pause is limited, so that abandoned instances cannot block a fix for ever. */
static bool has_network_fault(struct app_rollouts *rollouts, const struct sm_root *root)
{
    const struct check_clock *clock = &rollouts->checks->clock;

    if (!clock->is_outage || clock->is_network_cleared ||
        clock->outage_ms >= CHECK_CLOCK_OUTAGE_MS) {
        rollouts->silent.total = 0;
        return false;
    }
    silent_count_continue(&rollouts->silent, root, rollouts->proposals->context->now_ms);
    const uint64_t chosen = rk_min_u64(rollouts->silent.total, clock->surveyed.critical);
    const uint64_t others = clock->surveyed.checked - chosen;
    return others == 0 || 3 * (clock->surveyed.critical - chosen) > others;
}

static const char overload[] = "a member is overloaded";

/* Returns NULL unless the health of all instances is in doubt. */
static const char *suspension_cause(struct app_rollouts *rollouts, const struct sm_root *root)
{
    const struct node_context *context = rollouts->proposals->context;

    if (context->now_ms < rollouts->health->resumed_ms + ROLLOUTS_RECOVERY_MS &&
        rollouts->health->resumed_ms > context->led_since_ms) {
        return "the leader was stalled";
    }
    if (check_clock_is_overloaded(&rollouts->checks->clock)) {
        rollouts->overloaded_until_ms = context->now_ms + ROLLOUTS_RECOVERY_MS;
    }
    if (proposals_are_blocked(rollouts->proposals)) {
        rollouts->blocked_until_ms = context->now_ms + ROLLOUTS_RECOVERY_MS;
    }
    if (context->now_ms < rollouts->blocked_until_ms) {
        return "the log does not accept entries";
    }
    if (has_unattended_checks(context, root)) {
        return "a member that runs health checks is unreachable";
    }
    return context->now_ms < rollouts->overloaded_until_ms ? overload : NULL;
}

/* Returns whether health can be judged. A network fault pauses only the rollouts whose own instances it affects. */
static bool update_suspension(struct app_rollouts *rollouts, const struct sm_root *root)
{
    const char *general_cause = suspension_cause(rollouts, root);
    const bool suspects_network = general_cause == NULL && has_network_fault(rollouts, root);
    const char *cause = suspects_network ? "many instances are unreachable" : general_cause;

    app_planner_note_overload(rollouts->planner, general_cause == overload);
    app_planner_suspect_network(rollouts->planner, suspects_network);
    if (cause != NULL && !rollouts->is_suspended) {
        rk_log(RK_LOG_WARN, "apps", "rollouts_paused", RK_TEXT("cause", cause), RK_END);
    } else if (cause == NULL && rollouts->is_suspended) {
        rk_log(RK_LOG_INFO, "apps", "rollouts_resumed", RK_END);
    }
    rollouts->is_suspended = cause != NULL;
    return general_cause == NULL;
}

/* -- log events -- */

enum { LOGGED_OUTPUT_SIZE_MAX = 256 };

struct changes {
    const struct sm_root *root;
    raft_index after;
    uint64_t after_ms;
};

static void log_traffic_failure(const char *app, const struct sm_rollout *rollout)
{
    const struct sm_traffic *traffic = &rollout->traffic;

    rk_log(RK_LOG_WARN, "apps", "rollout_failed", RK_TEXT("app", app),
           RK_U64("version", rollout->number),
           RK_TEXT("reason", sm_rollout_reason_text(rollout->reason)),
           RK_U64("requests", traffic->candidate.requests_count),
           RK_U64("errors_ppm", traffic->candidate.errors_ppm),
           RK_U64("stable_errors_ppm", traffic->stable.errors_ppm),
           RK_U64("latency_us", traffic->candidate.latency_us),
           RK_U64("stable_latency_us", traffic->stable.latency_us),
           RK_TEXT("verdict", sm_traffic_state_text(traffic->state)),
           RK_U64("declined_ppm", traffic->candidate.declined_ppm),
           RK_U64("stable_declined_ppm", traffic->stable.declined_ppm), RK_END);
}

/* Returns the text with a NUL, which is valid until the buffer changes. */
static const char *text_end(struct rk_buf *text)
{
    rk_buf_append_byte(text, '\0');
    return text->overflowed ? "" : (const char *)text->data;
}

/* Only the log keeps this output, because the instance is about to return to the stable version. */
static void output_append(const struct sm_root *root, struct rk_bytes name,
                          const struct sm_rollout *rollout, struct rk_buf *out)
{
    struct registry_item item;
    struct sm_app_instance instance;
    struct sm_app app;

    if (!sm_app_get(root, name, &app) ||
        !registry_get(&root->registry, REGISTRY_SERVICE, rollout->failure.node,
                      rollout->failure.service_id, &item)) {
        return;
    }
    sm_app_instance_read(root, &app, rollout, &item, &instance);
    instance.report.app = name; /* even if it no longer reports */
    if (instance.own_health != SM_APP_PASSING) {
        app_mask_append(root, NULL, &instance.report, instance.output, LOGGED_OUTPUT_SIZE_MAX, out);
    }
}

static void log_failure(const struct sm_root *root, const char *app,
                        const struct sm_rollout *rollout)
{
    char node[REGISTRY_NAME_SIZE_MAX + 1] = "";
    char instance[REGISTRY_NAME_SIZE_MAX + 1] = "";
    struct rk_buf output;

    rk_buf_init(&output, LOGGED_OUTPUT_SIZE_MAX + 1);
    output_append(root, rk_bytes_of(app), rollout, &output);
    rk_bytes_copy(node, rollout->failure.node);
    rk_bytes_copy(instance, rollout->failure.service_id);
    rk_log(RK_LOG_WARN, "apps", "rollout_failed", RK_TEXT("app", app),
           RK_U64("version", rollout->number),
           RK_TEXT("reason", sm_rollout_reason_text(rollout->reason)), RK_TEXT("host", node),
           RK_TEXT("instance", instance), RK_TEXT("output", text_end(&output)), RK_END);
    rk_buf_done(&output);
}

static bool log_change(void *context, struct rk_bytes name)
{
    const struct changes *changes = context;
    const struct sm_rollout rollout = sm_rollout_get(changes->root, name);
    char app[SM_APP_NAME_SIZE_MAX + 1] = "";
    struct sm_app_version candidate;

    /* The row of a rollout still changes after its end, but its time does not. */
    if (rollout.modify_index <= changes->after || rollout.state == SM_ROLLOUT_NONE ||
        (rollout.step_ms <= changes->after_ms && rollout.step_ms < changes->root->time_ms)) {
        return true;
    }
    rk_bytes_copy(app, name);
    if (rollout.reason == SM_ROLLOUT_TRAFFIC) {
        log_traffic_failure(app, &rollout);
    } else if (rollout.state == SM_ROLLOUT_FAILED) {
        log_failure(changes->root, app, &rollout);
    } else if (!sm_rollout_is_active(&rollout)) {
        rk_log(RK_LOG_INFO, "apps", "rollout_ended", RK_TEXT("app", app),
               RK_U64("version", rollout.number),
               RK_TEXT("state", sm_rollout_state_text(rollout.state)), RK_END);
    } else if (sm_app_version_get(changes->root, name, rollout.number, &candidate) &&
               candidate.index > changes->after) {
        rk_log(RK_LOG_INFO, "apps", "rollout_started", RK_TEXT("app", app),
               RK_U64("version", rollout.number), RK_END);
    }
    return true;
}

/* log_change() logs the start and the end, with more details. */
static void log_event(struct rk_bytes name, const struct timeline_event *event)
{
    char app[SM_APP_NAME_SIZE_MAX + 1] = "";
    struct rk_buf text;

    if (event->kind == TIMELINE_STARTED || event->kind == TIMELINE_ENDED) {
        return;
    }
    rk_bytes_copy(app, name);
    rk_buf_init(&text, TIMELINE_TEXT_SIZE_MAX);
    timeline_event_describe(event, true, &text);
    rk_log(RK_LOG_INFO, "apps", "rollout_progress", RK_TEXT("app", app),
           RK_U64("version", event->number), RK_TEXT("kind", timeline_kind_text(event->kind)),
           RK_U64("step", event->step), RK_TEXT("detail", text_end(&text)), RK_END);
    rk_buf_done(&text);
}

static void log_wait(struct rk_bytes name, const struct timeline *timeline)
{
    const enum wait_cause cause = timeline->wait.cause;
    char app[SM_APP_NAME_SIZE_MAX + 1] = "";
    struct rk_buf advice;

    rk_bytes_copy(app, name);
    rk_buf_init(&advice, TIMELINE_TEXT_SIZE_MAX);
    wait_advice_append(cause, name, &advice);
    rk_log(RK_LOG_INFO, "apps", "rollout_waiting", RK_TEXT("app", app),
           RK_U64("version", timeline->number), RK_TEXT("cause", wait_cause_text(cause)),
           RK_TEXT("detail", wait_message(&timeline->wait)), RK_TEXT("advice", text_end(&advice)),
           RK_END);
    rk_buf_done(&advice);
}

/* -- traffic and timelines -- */

static bool has_current_planner(const struct app_rollouts *rollouts, const struct sm_root *root)
{
    return rollouts->term == rollouts->proposals->context->view.hard_state.term &&
           rollouts->lineage == root->lineage;
}

static uint64_t cluster_now_ms(const struct app_rollouts *rollouts)
{
    return cluster_time_ms(rollouts->checks->time, rollouts->proposals->context->now_ms);
}

void app_rollouts_count(struct app_rollouts *rollouts, const struct sm_command_heartbeat *beat)
{
    const struct sm_root root = sm_view(rollouts->proposals->context->sm);
    const struct traffic_sample sample = {.node = beat->report.node,
                                          .service_id = beat->report.service_id,
                                          .incarnation = beat->incarnation,
                                          .sequence = beat->sequence,
                                          .applied = beat->report.applied,
                                          .counts = {beat->traffic.requests, beat->traffic.errors,
                                                     beat->traffic.microseconds,
                                                     beat->traffic.declined},
                                          .has_declined = beat->traffic.has_declined,
                                          .has_active = beat->traffic.has_active,
                                          .active = beat->traffic.active,
                                          .source = (enum sm_traffic_source)beat->traffic.source,
                                          .source_text = beat->traffic.source_text};

    if (has_current_planner(rollouts, &root)) {
        app_planner_count(rollouts->planner, &root, cluster_now_ms(rollouts), beat->report.app,
                          &sample);
    }
}

/* `offset_ms` is the wall-clock time less the cluster time, modulo 2^64. */
static void times_shift(struct leader_notes *notes, uint64_t offset_ms)
{
    struct timeline *timeline = &notes->timeline;

    for (uint32_t i = 0; i < notes->traffic.intervals_count; i++) {
        notes->traffic.intervals[i].end_ms += offset_ms;
    }
    for (uint32_t i = 0; i < timeline->events_count; i++) {
        timeline->events[i].time_ms += offset_ms;
    }
    timeline->waiting_since_ms += offset_ms;
    timeline->wait.until_ms += timeline->wait.until_ms > 0 ? offset_ms : 0;
}

bool app_rollouts_notes(const struct app_rollouts *rollouts, struct rk_bytes name,
                        struct leader_notes *notes)
{
    const struct sm_root root = sm_view(rollouts->proposals->context->sm);
    const bool has_planner = has_current_planner(rollouts, &root);
    struct sm_app app;

    if (!sm_app_get(&root, name, &app)) {
        return false;
    }
    notes->traffic = has_planner ? *app_planner_traffic(rollouts->planner, &app)
                                 : (struct traffic_series){.number = 0};
    if (!traffic_is_recent(&app.definition.policy, notes->traffic.source.received_ms,
                           cluster_now_ms(rollouts))) {
        notes->traffic.source.state = SM_TRAFFIC_SOURCE_NONE;
    }
    timeline_recorder_read(has_planner ? app_planner_recorder(rollouts->planner) : NULL, &root,
                           &app, &notes->timeline);
    times_shift(notes, rk_wall_ms() - cluster_now_ms(rollouts));
    return true;
}

/* -- the event loop -- */

static void plan(struct app_rollouts *rollouts, const struct sm_root *root)
{
    const uint64_t now_ms = rollouts->proposals->context->now_ms;
    const uint64_t cluster_ms = cluster_now_ms(rollouts);
    uint64_t due_ms = app_planner_due_ms(rollouts->planner, root);

    if (due_ms <= cluster_ms) {
        const bool can_judge = update_suspension(rollouts, root);
        const struct sm_command command = {
            .type = SM_COMMAND_APP_PLAN,
            .app_plan = app_planner_run(rollouts->planner, root, cluster_ms, can_judge)};
        if (command.app_plan.size > 0) {
            rollouts->proposed = proposals_add_own(rollouts->proposals, &command);
        }
        due_ms = app_planner_due_ms(rollouts->planner, root);
    }
    if (due_ms != UINT64_MAX) {
        rollouts->due_ms = now_ms + due_ms - rk_min_u64(due_ms, cluster_ms);
    }
}

void app_rollouts_turn(struct app_rollouts *rollouts, const struct sm_root *root)
{
    const struct node_context *context = rollouts->proposals->context;

    rollouts->due_ms = 0;
    if (root->apps.rows == NULL || !context_may_propose(context, rollouts->proposed) ||
        !context_has_applied_earlier_terms(context)) {
        return;
    }
    if (!has_current_planner(rollouts, root)) {
        app_planner_free(rollouts->planner);
        rollouts->planner = app_planner_new();
        timeline_recorder_listen(app_planner_recorder(rollouts->planner),
                                 (struct timeline_listener){log_event, log_wait});
        rollouts->term = context->view.hard_state.term;
        rollouts->lineage = root->lineage;
    } else if (omap_total(root->apps.rows).index_max > rollouts->logged_index) {
        struct changes changes = {
            .root = root, .after = rollouts->logged_index, .after_ms = rollouts->logged_ms};
        (void)sm_apps_visit_modified(root, changes.after, log_change, &changes);
    }
    rollouts->logged_index = root->last_applied;
    rollouts->logged_ms = root->time_ms;
    /* The planner does not run for an app that a rollout has left settled. */
    timeline_recorder_follow(app_planner_recorder(rollouts->planner), root,
                             cluster_now_ms(rollouts));
    plan(rollouts, root);
}

uint64_t app_rollouts_deadline_ms(const struct app_rollouts *rollouts)
{
    return rollouts->due_ms > 0 ? rollouts->due_ms : UINT64_MAX;
}
