#include "statemachine/apps/process.h"

#include "statemachine/apps/heartbeat.h"
#include "statemachine/apps/revert.h"
#include "statemachine/apps/rows.h"
#include "statemachine/apps/runs.h"
#include "statemachine/apps/store.h"

void sm_process_write(struct rk_buf *out, const struct sm_process *process)
{
    rk_buf_append(out, process->started.bytes, RK_UUID_SIZE);
    rk_buf_append(out, process->reverted.bytes, RK_UUID_SIZE);
    rk_buf_append(out, process->exited.bytes, RK_UUID_SIZE);
    rk_write_u64(out, process->exits);
    rk_write_u64(out, process->wall_ms);
}

struct sm_process sm_process_read(struct rk_reader *in)
{
    struct sm_process process;

    process.started = sm_app_id_read(in);
    process.reverted = sm_app_id_read(in);
    process.exited = sm_app_id_read(in);
    process.exits = rk_read_u64(in, 0, SM_HEARTBEAT_NUMBER_MAX);
    process.wall_ms = rk_read_u64(in, 0, SM_HEARTBEAT_NUMBER_MAX);
    return process;
}

/* A version that the app does not have, such as one from a cache, gets no record. */
static bool lacks_record(const struct sm_root *root, struct rk_bytes name, const struct rk_uuid *id,
                         enum sm_app_start start)
{
    struct sm_app_version version;

    return sm_app_runs_get(root, name, id).start < start &&
           sm_app_version_find(root, name, id, &version);
}

static bool is_healthy(const struct sm_root *root, const struct sm_app_report *report)
{
    struct registry_item instance;

    return registry_get(&root->registry, REGISTRY_SERVICE, report->node, report->service_id,
                        &instance) &&
           sm_app_checks_read(&root->registry, &instance).own_health <= SM_APP_WARNING;
}

/* Returns the version with which the program or the previous process has exited, or NULL. An orderly stop would have removed
 * the instance. A supervisor that has reported an exit may have ended because of it, which must not count twice. */
static const struct rk_uuid *exited_version(const struct sm_command_heartbeat *beat,
                                            const struct sm_incarnation *holder,
                                            const struct sm_app_report *old)
{
    if (beat->incarnation == holder->number) {
        return beat->process.exits > holder->exits ? &beat->process.exited : NULL;
    }
    const bool is_successor =
        beat->notes.size > 0 ? holder->exits == 0 : !sm_app_id_is_set(&beat->received);
    return is_successor && holder->number != 0 && holder->state == SM_INCARNATION_LISTED
               ? &old->applied
               : NULL;
}

struct sm_process_news sm_process_compare(const struct sm_root *root,
                                          const struct sm_command_heartbeat *beat,
                                          const struct sm_heartbeat_match *match,
                                          const struct sm_app_report *old)
{
    const struct sm_process *process = &beat->process;
    const struct sm_app_report *report = &beat->report;
    struct sm_process_news news = {.has_start = false};

    if (!beat->has_process || !match->has_report) {
        return news;
    }
    /* Otherwise the stored health describes another version or process. */
    if (match->is_stored && sm_app_id_is_set(&process->started)) {
        news.has_start = lacks_record(root, report->app, &process->started, SM_APP_STARTED) &&
                         is_healthy(root, report);
    }
    news.has_reload = sm_app_id_is_set(&process->started) &&
                      !rk_uuid_equal(&process->started, &report->applied) &&
                      lacks_record(root, report->app, &report->applied, SM_APP_RELOADED_ONLY);
    news.has_revert = sm_app_id_is_set(&process->reverted) &&
                      (beat->status == REGISTRY_CRITICAL ||
                       !rk_uuid_equal(&report->applied, &process->reverted)) &&
                      sm_app_revert_would_blame(root, report, &process->reverted);
    const struct rk_uuid *exited = exited_version(beat, &match->holder, old);
    news.has_exit = exited != NULL;
    if (exited != NULL &&
        sm_app_version_has_id(root, report->app, match->app.stable_number, exited)) {
        news.blames_stable = true;
        news.stable_id = *exited;
    }
    return news;
}

static void start_put(struct sm_apps *apps, struct rk_bytes name, const struct rk_uuid *id,
                      enum sm_app_start start)
{
    struct sm_app_runs runs = sm_app_runs_get(APPS_ROOT(apps), name, id);

    runs.start = start;
    sm_apps_put_runs(apps, name, id, runs);
}

void sm_apps_follow_process(struct sm_apps *apps, const struct sm_command_heartbeat *beat,
                            const struct sm_process_news *news)
{
    const struct rk_bytes name = beat->report.app;

    if (news->has_start) {
        start_put(apps, name, &beat->process.started, SM_APP_STARTED);
    }
    if (news->has_reload) {
        start_put(apps, name, &beat->report.applied, SM_APP_RELOADED_ONLY);
    }
    if (news->has_revert) {
        sm_apps_follow_revert(apps, &beat->report, beat->status == REGISTRY_CRITICAL);
    }
    if (news->blames_stable) {
        struct sm_app_runs runs = sm_app_runs_get(APPS_ROOT(apps), name, &news->stable_id);
        runs.exits_count++;
        runs.last_exit_wall_ms = beat->process.wall_ms;
        sm_apps_put_runs(apps, name, &news->stable_id, runs);
    }
}
