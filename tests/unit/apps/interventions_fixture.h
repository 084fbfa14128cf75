/* interventions_fixture.h -- freezes and hotfixes of the app of held_fixture.h. */
#ifndef RK_TESTS_UNIT_APPS_INTERVENTIONS_FIXTURE_H
#define RK_TESTS_UNIT_APPS_INTERVENTIONS_FIXTURE_H

#include "apps/hotfix.h"
#include "apps/json.h"
#include "statemachine/apps/freeze.h"
#include "unit/apps/held_fixture.h"

static inline enum sm_reason freeze_apply(const char *prefix, struct sm_command_app_freeze command)
{
    command.prefix = bytes_of(prefix);
    return apply((struct sm_command){.type = SM_COMMAND_APP_FREEZE, .app_freeze = command});
}

static inline void freeze(const char *prefix)
{
    quick_assert(freeze_apply(prefix, (struct sm_command_app_freeze){.is_lifted = false}) ==
                 SM_DONE);
}

static inline bool lift(const char *prefix)
{
    return freeze_apply(prefix, (struct sm_command_app_freeze){.is_lifted = true}) == SM_DONE;
}

static inline bool is_covered(void)
{
    return sm_freeze_of(now(), bytes_of("a"), NULL);
}

static inline bool is_frozen(void)
{
    const struct sm_app app = app_of("a");

    return sm_app_is_frozen(now(), &app);
}

static inline bool is_active(void)
{
    const struct sm_rollout rollout = rollout_now();

    return sm_rollout_is_active(&rollout);
}

static inline bool promote(enum sm_app_action action)
{
    struct sm_command command = control_command(action, 0);

    command.app_control.passes_freeze = is_covered();
    return apply(command) == SM_DONE;
}

static inline void key_put(const char *key, const char *document)
{
    (void)apply((struct sm_command){
        .type = SM_COMMAND_KV_PUT,
        .put = {.key = bytes_of(key), .value = bytes_of(requoted(bytes_of(document)))}});
}

static inline void plan_make(const char *patch, struct app_hotfix *ret)
{
    const struct rk_uuid id = version_id(++fleet.versions_count);
    const struct sm_app app = app_of("a");
    struct document *document = app_json_parse(bytes_of(requoted(bytes_of(patch))));

    app_hotfix_plan(now(), &app, &(struct settings_source){.key = bytes_of("a.json")},
                    document_root(document), &id, ret);
    document_free(document);
}

/* Returns "done", "unused" or "refused". */
static inline const char *hotfix(const char *patch)
{
    struct app_hotfix plan;

    plan_make(patch, &plan);
    const bool is_refused = plan.merge.fault != SM_APP_OK;
    const bool is_done = !is_refused && plan.is_used;
    quick_assert(!is_done || apply(plan.command) == SM_DONE);
    app_hotfix_done(&plan);
    if (is_refused) {
        return "refused";
    }
    return is_done ? "done" : "unused";
}

static inline void start(const char *steps, const char *document)
{
    steps_set(steps);
    keys_set(document);
}

#define EXPECT_APP(stable, candidate, held)            \
    do {                                               \
        merge_if_due();                                \
        ck_assert_str_eq(stable_text(), stable);       \
        ck_assert_str_eq(candidate_text(), candidate); \
        ck_assert_str_eq(held_text(), held);           \
    } while (0)

#endif
