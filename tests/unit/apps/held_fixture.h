/* held_fixture.h -- an app whose rollouts end as a test decides. Documents are written with ` in place of ". */
#ifndef RK_TESTS_UNIT_APPS_HELD_FIXTURE_H
#define RK_TESTS_UNIT_APPS_HELD_FIXTURE_H

#include "apps/held.h"
#include "rollout_fixture.h"

/* Swaps the two kinds of quotes. The result is valid until the next call. */
static inline const char *requoted(struct rk_bytes json)
{
    static char text[1024];

    quick_assert(json.size < sizeof(text));
    for (uint32_t i = 0; i < json.size; i++) {
        text[i] = (char)(json.data[i] == '`' ? '"' : json.data[i] == '"' ? '`' : json.data[i]);
    }
    text[json.size] = '\0';
    return text;
}

static inline void merge_if_due(void)
{
    if (is_stale("a")) {
        merge_layers();
    }
    quick_assert(!is_stale("a"));
}

static inline void keys_set(const char *document)
{
    push(requoted(bytes_of(document)));
}

static inline struct sm_app_version numbered(uint64_t number)
{
    struct sm_app_version version = {.number = 0};

    (void)sm_app_version_get(now(), bytes_of("a"), number, &version);
    return version;
}

static inline const char *stable_text(void)
{
    return requoted(numbered(app_of("a").stable_number).document);
}

/* Empty if no rollout is active. */
static inline const char *candidate_text(void)
{
    const struct sm_rollout rollout = rollout_now();

    return sm_rollout_is_active(&rollout) ? requoted(numbered(rollout.number).document) : "";
}

static inline const char *held_text(void)
{
    const struct sm_app app = app_of("a");
    struct app_paths held;

    app_held_list(now(), &app, &held);
    rk_buf_reset(&scratch);
    for (size_t i = 0; i < held.count; i++) {
        rk_buf_append_text(&scratch, i > 0 ? " " : "");
        app_path_print(&scratch, held.at[i].path);
    }
    app_paths_done(&held);
    return requoted(rk_buf_bytes(&scratch));
}

static inline void verdict_give(enum sm_plan_verdict verdict)
{
    rk_buf_reset(&scratch);
    sm_plan_append(
        &(struct sm_plan){.name = bytes_of("a"), .seen_index = replica.index, .verdict = verdict},
        &scratch);
    (void)apply(
        (struct sm_command){.type = SM_COMMAND_APP_PLAN, .app_plan = rk_buf_bytes(&scratch)});
}

#endif
