/* gate_fixture.h -- several apps with predecessors, whose rollouts end as a test decides. */
#ifndef RK_TESTS_UNIT_APPS_GATE_FIXTURE_H
#define RK_TESTS_UNIT_APPS_GATE_FIXTURE_H

#include "apps/gate_report.h"
#include "held_fixture.h"

static inline struct sm_app_definition chained(const char *name, const char *layers,
                                               const char *after)
{
    struct sm_app_definition definition = definition_of(name, layers);

    definition.after = bytes_of(after);
    definition.policy = sm_app_policy_default();
    definition.policy.steps = steps_of("1");
    return definition;
}

static inline enum sm_reason definition_store(struct sm_app_definition definition)
{
    return apply(set_command(&definition));
}

static inline void layer_put(const char *key, const char *text)
{
    (void)apply((struct sm_command){.type = SM_COMMAND_KV_PUT,
                                    .put = {.key = bytes_of(key), .value = bytes_of(text)}});
}

/* The result borrows `scratch`. */
static inline struct sm_command merge_prepare(const struct sm_app *app)
{
    const struct rk_uuid id = version_id(++fleet.versions_count);
    struct sm_app_merged merged;
    struct app_merge result;

    app_merge(now(), &app->definition, &result);
    app_result_make(now(), app, &result, &id, EPOCH_MS, &merged);
    const struct sm_command command = merged_command(&merged);
    app_merge_done(&result);
    return command;
}

static inline bool is_rolling(const char *name)
{
    const struct sm_rollout rollout = sm_rollout_get(now(), bytes_of(name));

    return sm_rollout_is_active(&rollout);
}

/* The stable document, or with `is_newest` the candidate if there is one. */
static inline const char *document_of(const char *name, bool is_newest)
{
    const struct sm_app app = app_of(name);
    const uint64_t number =
        is_newest && is_rolling(name) ? app.unpromoted_number : app.stable_number;
    struct sm_app_version version = {.number = 0};

    (void)sm_app_version_get(now(), bytes_of(name), number, &version);
    return requoted(version.document);
}

static inline void rollout_end(const char *name, bool is_good)
{
    rk_buf_reset(&scratch);
    sm_plan_append(&(struct sm_plan){.name = bytes_of(name),
                                     .seen_index = replica.index,
                                     .verdict = is_good ? SM_PLAN_PASS : SM_PLAN_GIVE_UP},
                   &scratch);
    (void)apply(
        (struct sm_command){.type = SM_COMMAND_APP_PLAN, .app_plan = rk_buf_bytes(&scratch)});
}

static inline bool act_on(const char *name, enum sm_app_action action)
{
    struct sm_command command = control_command(action, 0);

    fleet.versions_count++;
    command.app_control.name = bytes_of(name);
    return apply(command) == SM_DONE;
}

/* Valid until the next call. */
static inline const char *untested_of(const char *name)
{
    static char text[256];
    struct app_gate_report report;
    struct rk_buf names;

    rk_buf_init(&names, sizeof(text) - 1);
    app_gate_report_open(app_of(name).hold.gate_report, &report);
    for (size_t i = 0; i < report.untested.count; i++) {
        rk_buf_append_text(&names, i > 0 ? " " : "");
        app_path_print(&names, report.untested.at[i].path);
    }
    rk_bytes_copy(text, rk_buf_bytes(&names));
    text[names.size] = '\0';
    app_gate_report_close(&report);
    rk_buf_done(&names);
    return text;
}

#endif
