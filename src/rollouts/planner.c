#include "rollouts/planner.h"

#include "base/assert.h"
#include "base/heap.h"
#include "base/min.h"
#include "registry/outage.h"
#include "rollouts/decide.h"
#include "statemachine/apps/freeze.h"
#include "statemachine/apps/reporters.h"

/* Work is measured in visits of an instance. */
enum {
    SLICE_WORK = 256,
    APP_WORK = 4,
    PAUSE_MS_MIN = 50,
    /* The pause after a round grows with its work, which bounds the planner's share of the leader's time, and the rate at
     * which the blocking reads of a large app are examined. */
    WORK_PER_PAUSE_MS = 16,
    /* Hundreds of apps can wait for hours, so a round that has planned nothing is followed by a longer pause. */
    IDLE_PAUSE_MS_PER_APP = 2,
    IDLE_PAUSE_MS_MAX = 1000,
};

struct name {
    uint32_t size;
    uint8_t bytes[REGISTRY_NAME_SIZE_MAX];
};

struct app_planner {
    struct survey_clock clock;
    struct traffic_meter *meter;
    struct timeline_recorder *recorder;
    struct occupancy *occupancy;
    bool knows_occupancy; /* the previous round has recorded that of all apps */
    bool has_omission;    /* this round has not */
    bool suspects_network;
    bool is_only_overloaded;
    bool keeps_bakes; /* nothing but an overload has interrupted the judging */
    uint64_t due_ms;
    uint64_t round_work;
    uint64_t round_apps_count;
    bool has_planned; /* in this round */
    bool has_backlog; /* a plan of this round had no room for all its moves */

    /* The one that is being surveyed, or was surveyed last; empty between rounds. */
    struct name app;
    bool is_surveying;
    raft_index seen_index; /* when the survey began */
    struct name node;      /* of the instance that was visited last */
    struct name service_id;
    struct survey survey;

    struct rk_buf moves;
    struct rk_buf plans;
};

static struct rk_bytes name_bytes(const struct name *name)
{
    return (struct rk_bytes){.data = name->bytes, .size = name->size};
}

static void name_set(struct name *name, struct rk_bytes bytes)
{
    RK_ASSERT(bytes.size <= sizeof(name->bytes));
    rk_bytes_copy(name->bytes, bytes);
    name->size = bytes.size;
}

struct app_planner *app_planner_new(void)
{
    struct app_planner *planner = rk_heap_zalloc(1, sizeof(*planner));

    planner->meter = traffic_meter_new();
    planner->recorder = timeline_recorder_new();
    planner->occupancy = occupancy_new();
    survey_init(&planner->survey);
    rk_buf_init(&planner->moves, RK_COMMAND_SIZE_MAX);
    rk_buf_init(&planner->plans, RK_COMMAND_SIZE_MAX);
    return planner;
}

void app_planner_free(struct app_planner *planner)
{
    if (planner != NULL) {
        traffic_meter_free(planner->meter);
        timeline_recorder_free(planner->recorder);
        occupancy_free(planner->occupancy);
        survey_done(&planner->survey);
        rk_buf_done(&planner->moves);
        rk_buf_done(&planner->plans);
        rk_heap_free(planner);
    }
}

void app_planner_note_overload(struct app_planner *planner, bool is_only_cause)
{
    planner->is_only_overloaded = is_only_cause;
}

void app_planner_suspect_network(struct app_planner *planner, bool is_suspected)
{
    if (planner->suspects_network && !is_suspected) {
        planner->clock.can_judge = false; /* the next slice starts the timers */
        planner->keeps_bakes = false;
    }
    planner->suspects_network = is_suspected;
}

void app_planner_count(struct app_planner *planner, const struct sm_root *root, uint64_t now_ms,
                       struct rk_bytes name, const struct traffic_sample *sample)
{
    struct sm_app_version stable;
    struct sm_app app;

    if (sm_app_get(root, name, &app) && sm_app_has_policy(&app.definition) &&
        sm_app_version_get(root, name, app.stable_number, &stable)) {
        const struct sm_rollout rollout = sm_rollout_get(root, name);
        const struct traffic_subject subject = {
            .now_ms = now_ms, .app = &app, .stable_id = stable.id, .rollout = &rollout};
        traffic_meter_add(planner->meter, &subject, sample);
    }
}

const struct traffic_series *app_planner_traffic(const struct app_planner *planner,
                                                 const struct sm_app *app)
{
    return traffic_meter_series(planner->meter, app);
}

struct timeline_recorder *app_planner_recorder(const struct app_planner *planner)
{
    return planner->recorder;
}

static uint64_t pause_ms(const struct app_planner *planner)
{
    const uint64_t busy_ms =
        PAUSE_MS_MIN + (planner->has_backlog ? 0 : planner->round_work / WORK_PER_PAUSE_MS);
    const uint64_t idle_ms =
        rk_min_u64(planner->round_apps_count * IDLE_PAUSE_MS_PER_APP, IDLE_PAUSE_MS_MAX);

    return planner->has_planned ? busy_ms : rk_max_u64(busy_ms, idle_ms);
}

/* Begins the survey of the next app. Returns false at the end of a round. */
static bool app_begin(struct app_planner *planner, const struct sm_root *root)
{
    struct rk_bytes name;

    if (!sm_app_next_unsettled(root, name_bytes(&planner->app), &name)) {
        planner->due_ms = planner->clock.now_ms + pause_ms(planner);
        planner->round_work = 0;
        planner->round_apps_count = 0;
        planner->has_planned = false;
        planner->has_backlog = false;
        planner->app.size = 0;
        planner->knows_occupancy = !planner->has_omission;
        planner->has_omission = false;
        occupancy_end_round(planner->occupancy);
        return false;
    }
    name_set(&planner->app, name);
    planner->round_apps_count++;
    planner->is_surveying = true;
    planner->seen_index = root->last_applied;
    planner->node.size = 0;
    planner->service_id.size = 0;
    survey_reset(&planner->survey);
    return true;
}

/* An app that is the only unsettled one, as a large app usually is, is spared the cost of recording its processes. */
static void occupancy_consult(struct app_planner *planner, const struct sm_root *root,
                              struct survey_subject *subject)
{
    struct rk_bytes name;

    if (sm_app_next_unsettled(root, (struct rk_bytes){.size = 0}, &name) &&
        sm_app_next_unsettled(root, name, &name)) {
        subject->occupancy = planner->occupancy;
        subject->is_occupancy_unknown = !planner->knows_occupancy;
    } else {
        planner->has_omission = true;
    }
}

/* The next app may be planned before this plan is applied. */
static void choices_record(struct app_planner *planner, const struct sm_root *root,
                           const struct survey_subject *subject, struct rk_bytes moves)
{
    struct registry_item item;
    struct sm_move move;

    while (subject->occupancy != NULL && sm_move_next(&moves, &move)) {
        if (move.kind == SM_MOVE_TO_CANDIDATE &&
            registry_get(&root->registry, REGISTRY_SERVICE, move.node, move.service_id, &item)) {
            occupancy_add(planner->occupancy, subject->app.create_index, &item, OCCUPATION_TRYING);
        }
    }
}

/* The vacancies come last, so that the slot of an instance that has left during the survey is not missed. */
static void app_end(struct app_planner *planner, const struct sm_root *root,
                    const struct survey_subject *subject)
{
    struct sm_app_vacancy vacancy = {.left_ms = 0};
    struct rollout_wait wait;
    struct sm_plan plan;

    while (sm_app_vacancy_next(root, subject->app.definition.name, &vacancy)) {
        survey_add_vacancy(&planner->survey, subject, &vacancy);
        planner->round_work++;
    }
    rk_buf_reset(&planner->moves);
    const uint32_t moves_count =
        decide_plan(&planner->survey, subject, &planner->moves, &plan, &wait);
    timeline_recorder_note_wait(planner->recorder, root, &subject->app, wait);
    if (moves_count > 0 || plan.verdict != SM_PLAN_KEEP ||
        plan.is_stalled != subject->rollout.pace.is_stalled ||
        sm_traffic_differs(&plan.traffic, &subject->rollout.traffic) ||
        plan.harm.phase != SM_HARM_NONE) {
        choices_record(planner, root, subject, plan.moves);
        plan.seen_index = planner->seen_index;
        sm_plan_append(&plan, &planner->plans);
        planner->has_planned = true;
        timeline_recorder_expect(planner->recorder, root, &plan);
    }
    planner->round_work += moves_count;
    planner->has_backlog |= moves_count == SM_PLAN_MOVES_MAX;
    planner->is_surveying = false;
}

static void app_continue(struct app_planner *planner, const struct sm_root *root,
                         uint64_t work_limit)
{
    struct survey_subject subject = {.rollout = sm_rollout_get(root, name_bytes(&planner->app)),
                                     .clock = planner->clock,
                                     .meter = planner->meter};
    struct sm_app_instance instance;
    struct sm_reporters walk;
    struct registry_item item;

    planner->round_work += APP_WORK;
    if (!sm_app_get(root, name_bytes(&planner->app), &subject.app) ||
        subject.rollout.modify_index > planner->seen_index) {
        planner->is_surveying = false; /* its plan would be skipped */
        return;
    }
    if (survey_must_wait(&subject)) {
        timeline_recorder_note_wait(planner->recorder, root, &subject.app,
                                    (struct rollout_wait){.cause = WAIT_LEADER});
        planner->is_surveying = false;
        return;
    }
    subject.is_frozen = sm_app_is_frozen(root, &subject.app);
    occupancy_consult(planner, root, &subject);
    sm_reporters_begin(&walk, root, &subject.app.definition);
    sm_reporters_seek(&walk, name_bytes(&planner->node), name_bytes(&planner->service_id));
    while (sm_reporters_next(&walk, &item)) {
        sm_app_instance_read(root, &subject.app, &subject.rollout, &item, &instance);
        survey_add(&planner->survey, &subject, &instance,
                   planner->suspects_network && instance.own_health == SM_APP_CRITICAL &&
                       outage_is_silent(&root->registry, &item));
        if (subject.occupancy != NULL) {
            occupancy_add(planner->occupancy, subject.app.create_index, &item,
                          occupation_of(&subject.rollout, &subject.app.definition.policy, &instance,
                                        subject.clock.now_ms));
        }
        if (++planner->round_work >= work_limit) {
            name_set(&planner->node, item.node);
            name_set(&planner->service_id, item.id);
            return;
        }
    }
    subject.traffic = app_planner_traffic(planner, &subject.app);
    app_end(planner, root, &subject);
}

struct rk_bytes app_planner_run(struct app_planner *planner, const struct sm_root *root,
                                uint64_t now_ms, bool can_judge)
{
    const uint64_t work_limit = planner->round_work + SLICE_WORK;

    if (can_judge != planner->clock.can_judge) {
        planner->clock.can_judge = can_judge;
        planner->clock.judging_since_ms = now_ms;
        planner->is_surveying = false;
    }
    if (!planner->keeps_bakes) {
        planner->clock.baking_since_ms = now_ms;
    }
    planner->keeps_bakes = can_judge || (planner->keeps_bakes && planner->is_only_overloaded);
    planner->clock.now_ms = now_ms;
    timeline_recorder_follow(planner->recorder, root, now_ms);
    rk_buf_reset(&planner->plans);
    while (now_ms >= planner->due_ms && planner->round_work < work_limit &&
           (planner->is_surveying || app_begin(planner, root))) {
        app_continue(planner, root, work_limit);
    }
    RK_ASSERT(!planner->plans.overflowed);
    return rk_buf_bytes(&planner->plans);
}

uint64_t app_planner_due_ms(const struct app_planner *planner, const struct sm_root *root)
{
    struct rk_bytes name;

    return sm_app_next_unsettled(root, (struct rk_bytes){.size = 0}, &name) ? planner->due_ms
                                                                            : UINT64_MAX;
}
