#include "api/apps/app_chain.h"

#include <stdio.h>

#include "api/app_names.h"
#include "api/apps/app_request.h"
#include "api/apps/app_rollout.h"
#include "apps/gate_report.h"
#include "base/equal.h"
#include "statemachine/apps/chain.h"
#include "statemachine/apps/freeze.h"

_Static_assert(SM_APP_CHAIN_MAX == 8, "an error message states this limit");

static bool is_shown(const struct api_access *access, const struct sm_root *root,
                     struct rk_bytes name)
{
    struct sm_app app;

    return access_shows(access, ACL_APP, name) ||
           (sm_app_get(root, name, &app) && app_access_shows(access, &app.definition));
}

/* -- definitions -- */

void app_chain_refuse(const struct api_call *call, struct http_response *response)
{
    app_answer_error(
        call, response, 422,
        "cannot come after that app: its predecessors would form a cycle, or be more than 8");
}

bool app_chain_check(const struct api_call *call, const struct sm_app_definition *old,
                     const struct sm_app_definition *definition, struct http_response *response)
{
    const struct rk_bytes name = definition->after;
    const char *problem = NULL;
    struct sm_app predecessor;

    if (name.size == 0 || rk_bytes_equal(name, old->after)) {
        return true;
    }
    if (!is_shown(call->access, call->root, name)) {
        problem = "\", which does not exist or is hidden from this token";
    } else if (!sm_app_chain_of(call->root, definition).is_valid) {
        app_chain_refuse(call, response);
        return false;
    } else if (!sm_app_get(call->root, name, &predecessor)) {
        problem = "\", which does not exist";
    } else if (!sm_app_has_policy(&predecessor.definition)) {
        problem = "\", which has no rollout policy";
    } else {
        return true;
    }
    app_answer_error(call, response, 422, "cannot come after \"");
    rk_buf_append(&response->body, name.data, name.size);
    rk_buf_append_text(&response->body, problem);
    return false;
}

void app_after_render(struct rk_json *json, const struct api_access *access,
                      const struct sm_root *root, const struct sm_app_definition *definition)
{
    if (definition->after.size == 0) {
        return;
    }
    if (is_shown(access, root, definition->after)) {
        app_text_render(json, "After", definition->after);
    } else {
        rk_json_member_text(json, "After", APP_AFTER_HIDDEN);
    }
}

/* -- the gate -- */

/* The lists of settings show what the predecessors override, so they need the layers of those apps too. */
static bool names_are_shown(const struct app_view *view)
{
    const struct sm_app_chain chain = sm_app_chain_of(view->root, &view->app.definition);
    bool are_shown = app_held_is_shown(view->access, view->root, &view->app);
    struct sm_app app;

    for (uint32_t i = 0; are_shown && i < chain.count; i++) {
        are_shown = sm_app_get(view->root, chain.names[i], &app)
                        ? app_access_reads(view->access, &app.definition.layers)
                        : access_shows(view->access, ACL_APP, chain.names[i]);
    }
    return are_shown;
}

static bool is_stopped_by_freeze(const struct sm_root *root, struct rk_bytes name,
                                 const struct sm_rollout *rollout)
{
    struct sm_app app;

    return sm_freeze_of(root, name, NULL) && sm_app_get(root, name, &app) &&
           (sm_rollout_is_active(rollout) ? sm_app_is_frozen(root, &app) : app.hold.is_deferred);
}

bool app_chain_is_frozen(const struct app_view *view)
{
    const struct sm_app_chain chain = sm_app_chain_of(view->root, &view->app.definition);

    for (uint32_t i = 0; i < chain.count; i++) {
        const struct sm_rollout rollout = sm_rollout_get(view->root, chain.names[i]);
        if (is_stopped_by_freeze(view->root, chain.names[i], &rollout) &&
            is_shown(view->access, view->root, chain.names[i])) {
            return true;
        }
    }
    return false;
}

static void cause_render(struct rk_json *json, const struct app_view *view,
                         struct app_gate_cause cause)
{
    static const struct {
        const char *reason;
        const char *remark;
    } texts[] = {
        [APP_GATE_HELD] = {"held", ""},
        [APP_GATE_ROLLOUT] = {"rollout", ""},
        [APP_GATE_NO_POLICY] = {"no-policy", ", which has no rollout policy"},
        [APP_GATE_BROKEN] = {"broken", ", which is broken"},
        [APP_GATE_MISSING] = {"missing", ", which does not exist"},
        [APP_GATE_UNPROVEN] = {"unproven", ", which is new and has yet to complete a rollout"},
    };
    const struct sm_app_chain chain = sm_app_chain_of(view->root, &view->app.definition);
    const bool is_open = cause.verdict < APP_GATE_HELD;
    const bool is_held = cause.verdict == APP_GATE_HELD;
    const bool is_named = !is_open && cause.place < chain.count &&
                          is_shown(view->access, view->root, chain.names[cause.place]);
    char name[SM_APP_NAME_SIZE_MAX + 1] = "";
    char message[2 * SM_APP_NAME_SIZE_MAX];
    const char *remark = "";

    if (is_named) {
        const struct sm_rollout rollout = sm_rollout_get(view->root, chain.names[cause.place]);
        rk_bytes_copy(name, chain.names[cause.place]);
        remark = cause.verdict == APP_GATE_ROLLOUT && rollout.reason == SM_ROLLOUT_NO_INSTANCES
                     ? ", which has no instances"
                     : texts[cause.verdict].remark;
        if (cause.verdict == APP_GATE_ROLLOUT &&
            is_stopped_by_freeze(view->root, chain.names[cause.place], &rollout)) {
            remark = ", which is frozen";
        }
    }
    (void)snprintf(message, sizeof(message), "%s %s%s",
                   is_held ? "settings are held back in" : "the change waits until it is stable in",
                   is_named ? name : "a predecessor", remark);
    rk_json_member_text(json, "State", is_open ? "open" : is_held ? "held" : "waiting");
    rk_json_member_text(json, "App", name);
    rk_json_member_text(json, "Reason", is_named ? texts[cause.verdict].reason : "");
    rk_json_member_text(json, "Message", is_open ? "" : message);
}

static bool has_value(const struct app_paths *paths, const struct app_path *setting)
{
    for (size_t i = 0; i < paths->count; i++) {
        if (rk_bytes_equal(paths->at[i].path, setting->path) &&
            memcmp(paths->at[i].item, setting->item, sizeof(uint64_t)) == 0) {
            return true;
        }
    }
    return false;
}

/* Omits the values in `known`. A setting can have several untested values, but is named once. */
static void untested_render(struct rk_json *json, struct app_paths *untested,
                            const struct app_paths *known)
{
    size_t count = 0;

    app_paths_sort(untested);
    for (size_t i = 0; i < untested->count; i++) {
        if (!has_value(known, &untested->at[i]) &&
            (count == 0 || !rk_bytes_equal(untested->at[count - 1].path, untested->at[i].path))) {
            untested->at[count++] = untested->at[i];
        }
    }
    untested->count = count;
    app_names_render(json, "Untested", untested);
}

void app_gate_render(struct rk_json *json, const struct app_view *view, bool has_names)
{
    static const struct app_paths none;
    const struct app_gate_cause cause = app_gate_cause_of(&view->app.hold);
    struct app_gate_report report;

    if (view->app.definition.after.size == 0) {
        return;
    }
    app_after_render(json, view->access, view->root, &view->app.definition);
    rk_json_member_object_begin(json, "Gate");
    cause_render(json, view, cause);
    if (has_names) {
        const bool are_shown = names_are_shown(view);
        app_gate_report_open(are_shown ? view->app.hold.gate_report : (struct rk_bytes){.size = 0},
                             &report);
        app_names_render(json, "Settings",
                         cause.verdict >= APP_GATE_HELD ? &report.settings : &none);
        untested_render(json, &report.untested, &none);
        rk_json_member_bool(json, "Partial", !are_shown || report.is_truncated);
        app_gate_report_close(&report);
    }
    rk_json_object_end(json);
}

void app_gate_preview_render(struct rk_json *json, const struct app_view *view,
                             const struct sm_app_hold *planned)
{
    struct app_gate_report before;
    struct app_gate_report after;

    if (view->app.definition.after.size == 0 || !names_are_shown(view)) {
        return;
    }
    app_gate_report_open(view->app.hold.gate_report, &before);
    app_gate_report_open(planned->gate_report, &after);
    rk_json_member_bool(json, "Waits", planned->is_waiting);
    untested_render(json, &after.untested, &before.untested);
    app_gate_report_close(&after);
    app_gate_report_close(&before);
}
