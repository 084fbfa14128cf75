#include "api/apps/app_pacing.h"

enum { VACANCIES_MAX = 1000 };

/* Cluster time advances only with log entries, so this can stay false in an idle cluster. `--wait` has its own timer. */
static bool is_overdue(const struct app_view *view, const struct sm_app_assignment *assignment)
{
    return view->root->time_ms >=
           assignment->since_ms + view->app.definition.policy.ready_timeout_ms;
}

/* Whether an instance that was healthy may still become healthy with the stable version. */
static bool is_switching(const struct app_pacing *pacing,
                         const struct sm_app_assignment *assignment)
{
    return assignment->progress == SM_APP_SWITCHING &&
           assignment->number == pacing->view->app.stable_number &&
           sm_app_slot_is_open(pacing->rollout, assignment) &&
           !is_overdue(pacing->view, assignment);
}

static void holder_add(struct app_pacing *pacing, struct app_holder holder)
{
    if (pacing->holders_count < APP_HOLDERS_MAX &&
        app_instance_is_shown(pacing->view, holder.node)) {
        pacing->holders[pacing->holders_count++] = holder;
    }
}

void app_pacing_add_holder(struct app_pacing *pacing, const struct sm_app_instance *instance)
{
    if (sm_app_holds_slot(pacing->rollout, instance,
                          is_overdue(pacing->view, &instance->assignment))) {
        holder_add(pacing, (struct app_holder){instance->item.node, instance->item.id, true});
    }
}

void app_pacing_add(struct app_pacing *pacing, const struct sm_app_instance *instance)
{
    const struct sm_rollout *rollout = pacing->rollout;
    const struct sm_app *app = &pacing->view->app;
    const bool is_healthy = instance->health <= SM_APP_WARNING;
    const bool is_current =
        instance->applied_number == app->stable_number ||
        (sm_rollout_is_active(rollout) && instance->applied_number == rollout->number);

    if (!instance->is_reporting || !sm_app_has_policy(&app->definition) ||
        app->stable_number == 0 || instance->health == SM_APP_MAINTENANCE) {
        return;
    }
    if (is_healthy && is_current) {
        pacing->serving_count++;
    } else if (instance->rejected_number == app->stable_number) {
        pacing->failing_count++;
    } else if (is_healthy) {
        pacing->behind_count++;
    } else {
        pacing->failing_count++;
        pacing->switching_count += is_switching(pacing, &instance->assignment);
    }
}

static void vacancies_add(struct app_pacing *pacing, bool has_holders)
{
    const struct app_view *view = pacing->view;
    struct sm_app_vacancy vacancy = {.left_ms = 0};

    for (uint32_t i = 0;
         i < VACANCIES_MAX && sm_app_vacancy_next(view->root, view->app.definition.name, &vacancy);
         i++) {
        const bool is_holder = sm_app_slot_is_open(pacing->rollout, &vacancy.assignment);
        pacing->switching_count += is_switching(pacing, &vacancy.assignment);
        pacing->failing_count += is_holder;
        if (is_holder && has_holders) {
            holder_add(pacing, (struct app_holder){vacancy.node, vacancy.service_id, false});
        }
    }
}

void app_pacing_render(struct rk_json *json, struct app_pacing *pacing, bool has_holders)
{
    vacancies_add(pacing, has_holders);
    rk_json_member_bool(json, "Stalled", pacing->rollout->pace.is_stalled);
    rk_json_member_u64(json, "Serving", pacing->serving_count);
    rk_json_member_u64(json, "Failing", pacing->failing_count);
    rk_json_member_u64(json, "Behind", pacing->behind_count);
    rk_json_member_u64(json, "Switching", pacing->switching_count);
    if (!has_holders) {
        return;
    }
    rk_json_member_array_begin(json, "Holders");
    for (uint32_t i = 0; i < pacing->holders_count; i++) {
        rk_json_object_begin(json);
        app_text_render(json, "Node", pacing->holders[i].node);
        app_text_render(json, "ID", pacing->holders[i].id);
        rk_json_member_bool(json, "Registered", pacing->holders[i].is_registered);
        rk_json_object_end(json);
    }
    rk_json_array_end(json);
}
