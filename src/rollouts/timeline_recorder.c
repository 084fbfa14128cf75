#include "rollouts/timeline_recorder.h"

#include <string.h>
#include <sys/queue.h>

#include "base/heap.h"
#include "omap/omap.h"

/* The planner visits a waiting app more often than this, so its timeline is never dropped. */
enum { IDLE_MS = 60 * 1000 };

/* The fields of a rollout whose changes are events. */
struct position {
    uint64_t number;
    enum sm_rollout_state state;
    bool is_active;
    uint32_t step;
    uint64_t step_ms;
    uint32_t failures_count;
    bool has_stepped_back;
};

struct record {
    TAILQ_ENTRY(record) by_age;
    raft_index key; /* the app's create_index, so a new app of the same name starts empty */
    uint64_t used_ms;
    struct position seen;
    uint32_t own_count; /* the events of the current rollout, including dropped ones */
    bool has_seen_wait; /* the next change of the cause is the true beginning of a wait */
    struct timeline timeline;
};
TAILQ_HEAD(records, record);

/* A point in the log. */
struct point {
    raft_index index;
    uint64_t time_ms;
};

struct timeline_recorder {
    struct omap_heap heap;
    struct omap index;     /* pointers to the records */
    struct records by_age; /* the one that has been idle longest is first */
    uint32_t count;
    struct timeline_listener listener;
    uint64_t now_ms;
    struct point first; /* of the first root that was followed; zeros before that */
    struct point last;
    struct rk_buf expected; /* plans, with only the moves that change an instance's version */
    struct rk_buf moves;
};

/* One app in the current root. */
struct subject {
    struct timeline_recorder *recorder;
    const struct sm_root *root;
    struct sm_app app;
    struct sm_rollout rollout;
    struct record *record;
};

/* -- records -- */

#define BYTES(variable) ((struct rk_bytes){(const uint8_t *)&(variable), sizeof(variable)})

static struct record *record_find(const struct timeline_recorder *recorder, raft_index key)
{
    const struct omap_item *item = omap_find(recorder->index.root, BYTES(key));
    struct omap_entry entry;
    void *record = NULL;

    if (item != NULL) {
        omap_item_read(item, &entry);
        memcpy(&record, entry.value.data, sizeof(record));
    }
    return record;
}

static void record_drop(struct timeline_recorder *recorder, struct record *record)
{
    TAILQ_REMOVE(&recorder->by_age, record, by_age);
    (void)omap_delete(&recorder->index, BYTES(record->key));
    (void)omap_heap_reclaim(&recorder->heap, UINT64_MAX, UINT32_MAX);
    rk_heap_free(record);
    recorder->count--;
}

/* Drops up to `count` records that were last used before `limit_ms`, as long as `kept_count` remain. */
static void idle_drop(struct timeline_recorder *recorder, uint32_t count, uint32_t kept_count,
                      uint64_t limit_ms)
{
    struct record *it = TAILQ_FIRST(&recorder->by_age);

    for (; count > 0 && recorder->count > kept_count && it != NULL &&
           it->used_ms + IDLE_MS < limit_ms;
         count--) {
        struct record *next = TAILQ_NEXT(it, by_age);
        record_drop(recorder, it);
        it = next;
    }
}

static struct record *record_new(struct timeline_recorder *recorder, raft_index key)
{
    struct record *record = rk_heap_zalloc(1, sizeof(*record));
    const void *pointer = record;

    idle_drop(recorder, 2, TIMELINES_KEPT - 1, recorder->now_ms);
    record->key = key;
    omap_put(&recorder->index, &(struct omap_entry){.key = BYTES(key), .value = BYTES(pointer)});
    TAILQ_INSERT_TAIL(&recorder->by_age, record, by_age);
    recorder->count++;
    return record;
}

struct timeline_recorder *timeline_recorder_new(void)
{
    struct timeline_recorder *recorder = rk_heap_zalloc(1, sizeof(*recorder));

    omap_heap_init(&recorder->heap, 1);
    omap_init(&recorder->index, &recorder->heap);
    TAILQ_INIT(&recorder->by_age);
    rk_buf_init(&recorder->expected, RK_COMMAND_SIZE_MAX);
    rk_buf_init(&recorder->moves, RK_COMMAND_SIZE_MAX);
    return recorder;
}

void timeline_recorder_free(struct timeline_recorder *recorder)
{
    idle_drop(recorder, UINT32_MAX, 0, UINT64_MAX);
    omap_clear(&recorder->index);
    omap_heap_done(&recorder->heap);
    rk_buf_done(&recorder->expected);
    rk_buf_done(&recorder->moves);
    rk_heap_free(recorder);
}

void timeline_recorder_listen(struct timeline_recorder *recorder, struct timeline_listener listener)
{
    recorder->listener = listener;
}

static struct position position_of(const struct sm_rollout *rollout)
{
    return (struct position){.number = rollout->number,
                             .state = rollout->state,
                             .is_active = sm_rollout_is_active(rollout),
                             .step = rollout->step,
                             .step_ms = rollout->step_ms,
                             .failures_count = rollout->failures_count,
                             .has_stepped_back = sm_harm_has_stepped_back(&rollout->harm)};
}

/* Whether the rollout is in the same step, or has had no new end. */
static bool is_at(const struct sm_rollout *rollout, const struct position *seen)
{
    return rollout->number == seen->number && rollout->step == seen->step &&
           rollout->step_ms == seen->step_ms &&
           (seen->is_active ? sm_rollout_is_active(rollout) : rollout->state == seen->state);
}

/* The rollback of a stable version has no candidate, and begins and ends in one entry. */
static bool began_after(const struct sm_root *root, const struct sm_app *app,
                        const struct sm_rollout *rollout, struct point point)
{
    struct sm_app_version candidate;

    if (rollout->steps.count == 0) {
        return rollout->modify_index > point.index && rollout->step_ms >= point.time_ms;
    }
    return sm_app_version_get(root, app->definition.name, rollout->number, &candidate) &&
           candidate.index > point.index;
}

/* Why an app that has a rollout has no record of it. */
static enum timeline_gap gap_of(const struct timeline_recorder *recorder,
                                const struct sm_root *root, const struct sm_app *app,
                                const struct sm_rollout *rollout)
{
    return recorder != NULL && recorder->first.index > 0 &&
                   began_after(root, app, rollout, recorder->first)
               ? TIMELINE_DROPPED
               : TIMELINE_NEW_LEADER;
}

/* Finds or creates the app's record. Returns false if the app does not exist. */
static bool subject_open(struct timeline_recorder *recorder, const struct sm_root *root,
                         struct rk_bytes name, struct subject *ret)
{
    *ret =
        (struct subject){.recorder = recorder, .root = root, .rollout = sm_rollout_get(root, name)};
    if (!sm_app_get(root, name, &ret->app)) {
        return false;
    }
    struct record *record = record_find(recorder, ret->app.create_index);
    if (record == NULL) {
        record = record_new(recorder, ret->app.create_index);
        if (ret->rollout.state != SM_ROLLOUT_NONE &&
            !began_after(root, &ret->app, &ret->rollout, recorder->last)) {
            record->seen = position_of(&ret->rollout);
            record->timeline.number = ret->rollout.number;
            record->timeline.gap = gap_of(recorder, root, &ret->app, &ret->rollout);
        }
    }
    record->used_ms = recorder->now_ms;
    TAILQ_REMOVE(&recorder->by_age, record, by_age);
    TAILQ_INSERT_TAIL(&recorder->by_age, record, by_age);
    ret->record = record;
    return true;
}

/* -- events -- */

/* The moves of a paced switch come one at a time, and would displace all other events. */
static bool event_join(struct timeline_event *last, const struct timeline_event *event)
{
    const uint32_t count = last->instances_count + event->instances_count;

    if (event->instances_count == 0 || last->kind != event->kind || last->number != event->number ||
        last->other_number != event->other_number || last->reason != event->reason ||
        last->is_cure != event->is_cure) {
        return false;
    }
    for (uint32_t i = 0; i < event->names_count; i++) {
        const struct timeline_name name = timeline_event_name(event, i);
        timeline_event_add_instance(last, name.node, name.service_id);
    }
    last->instances_count = count;
    return true;
}

static void event_add(const struct subject *it, struct timeline_event event)
{
    struct timeline *timeline = &it->record->timeline;

    event.time_ms = it->recorder->now_ms;
    event.number = timeline->number;
    if (it->recorder->listener.on_event != NULL) {
        it->recorder->listener.on_event(it->app.definition.name, &event);
    }
    if (timeline->events_count > 0 &&
        event_join(&timeline->events[timeline->events_count - 1], &event)) {
        return;
    }
    if (timeline->events_count == TIMELINE_EVENTS_MAX) {
        timeline->events_count--;
        memmove(timeline->events, timeline->events + 1, timeline->events_count * sizeof(event));
    }
    timeline->events[timeline->events_count++] = event;
    if (++it->record->own_count > TIMELINE_EVENTS_MAX && timeline->gap == TIMELINE_COMPLETE) {
        timeline->gap = TIMELINE_DROPPED;
    }
}

static uint32_t step_number(const struct sm_rollout *rollout)
{
    return rollout->steps.count > 0 ? rollout->step + 1 : 0;
}

static void step_add(const struct subject *it, enum timeline_kind kind, uint32_t step)
{
    event_add(it, (struct timeline_event){
                      .kind = kind, .step = step + 1, .amount = it->rollout.steps.items[step]});
}

/* A hotfix has no steps, and keeps the stable version if that has its settings already. */
static bool has_replaced(const struct sm_rollout *rollout, const struct position *seen)
{
    if (rollout->steps.count == 0) {
        return rollout->state == SM_ROLLOUT_SUCCEEDED && rollout->number != seen->number;
    }
    return rollout->number > seen->number && rollout->first_number <= seen->number;
}

static void rollout_begin(const struct subject *it)
{
    const struct sm_rollout *rollout = &it->rollout;
    struct record *record = it->record;

    if (record->seen.is_active && has_replaced(rollout, &record->seen)) {
        event_add(it, (struct timeline_event){.kind = TIMELINE_REPLACED,
                                              .step = record->seen.step + 1,
                                              .other_number = rollout->number});
    }
    record->timeline.number = rollout->number;
    record->timeline.gap = TIMELINE_COMPLETE;
    record->own_count = 0;
    record->seen = (struct position){.number = rollout->number};
    if (rollout->steps.count > 0) {
        step_add(it, TIMELINE_STARTED, 0);
        step_add(it, TIMELINE_STEP, 0);
    }
}

/* The rollout stores only its latest failure. */
static void failures_add(const struct subject *it)
{
    const struct sm_rollout *rollout = &it->rollout;
    struct timeline_event event = {
        .kind = TIMELINE_FAILURE, .step = step_number(rollout), .reason = rollout->failure.reason};

    if (rollout->failures_count > it->record->seen.failures_count &&
        rollout->failure.reason != SM_ROLLOUT_NO_REASON) {
        timeline_event_add_instance(&event, rollout->failure.node, rollout->failure.service_id);
        event.instances_count = rollout->failures_count - it->record->seen.failures_count;
        event_add(it, event);
    }
}

static void detours_add(const struct subject *it)
{
    const struct position now = position_of(&it->rollout);
    const struct position *seen = &it->record->seen;

    if (now.has_stepped_back && !seen->has_stepped_back) {
        const struct sm_harm *harm = &it->rollout.harm;
        const char *cause = harm->has_traffic ? "requests failed or were slow on much of the app"
                                              : "much of the app was down";
        event_add(it, (struct timeline_event){
                          .kind = TIMELINE_STEPPED_BACK,
                          .step = now.step + 1,
                          .cause = harm->phase == SM_HARM_UNKNOWN
                                       ? "the candidate was not seen to serve requests"
                                       : cause});
    } else if (!now.has_stepped_back && seen->has_stepped_back) {
        step_add(it, TIMELINE_RESUMED, now.step);
    }
}

/* A new service starts the same candidate again, at the first step. */
static bool is_another_rollout(const struct sm_rollout *rollout, const struct position *seen)
{
    return !seen->is_active || rollout->number != seen->number || rollout->step < seen->step ||
           (sm_rollout_is_active(rollout) && rollout->step == seen->step);
}

static void changes_add(const struct subject *it)
{
    const struct sm_rollout *rollout = &it->rollout;
    struct record *record = it->record;
    const bool has_moved = !is_at(rollout, &record->seen);

    if (has_moved && is_another_rollout(rollout, &record->seen)) {
        rollout_begin(it);
    }
    for (uint32_t step = record->seen.step; step < rollout->step; step++) {
        step_add(it, TIMELINE_PASSED, step);
        step_add(it, TIMELINE_STEP, step + 1);
    }
    detours_add(it);
    failures_add(it);
    if (has_moved && !sm_rollout_is_active(rollout)) {
        if (rollout->state == SM_ROLLOUT_SUCCEEDED && rollout->reason == SM_ROLLOUT_NO_REASON) {
            step_add(it, TIMELINE_PASSED, rollout->step);
        }
        event_add(it, (struct timeline_event){.kind = TIMELINE_ENDED,
                                              .step = step_number(rollout),
                                              .state = rollout->state,
                                              .reason = rollout->reason});
    }
    if (has_moved || !sm_app_is_unsettled(it->root, it->app.definition.name)) {
        record->timeline.wait = (struct rollout_wait){.cause = WAIT_NONE};
        record->timeline.may_be_older = false;
        record->has_seen_wait = true;
    }
    record->seen = position_of(rollout);
}

struct visit {
    struct timeline_recorder *recorder;
    const struct sm_root *root;
};

static bool app_follow(void *context, struct rk_bytes name)
{
    const struct visit *visit = context;
    struct subject it;

    if (sm_rollout_get(visit->root, name).state != SM_ROLLOUT_NONE &&
        subject_open(visit->recorder, visit->root, name, &it)) {
        changes_add(&it);
    }
    return true;
}

/* -- moves -- */

static uint64_t assigned_number(const struct sm_root *root, struct rk_bytes app,
                                const struct sm_move *move)
{
    const struct sm_app_report names = {
        .app = app, .node = move->node, .service_id = move->service_id};

    return sm_app_assignment_get(root, &names).number;
}

void timeline_recorder_expect(struct timeline_recorder *recorder, const struct sm_root *root,
                              const struct sm_plan *plan)
{
    struct sm_plan expected = {.name = plan->name, .seen_index = plan->seen_index};
    struct sm_move move;
    struct subject it;

    if (plan->moves.size == 0 || !subject_open(recorder, root, plan->name, &it)) {
        return;
    }
    rk_buf_reset(&recorder->moves);
    for (struct rk_bytes rest = plan->moves; sm_move_next(&rest, &move);) {
        const uint64_t number = assigned_number(root, plan->name, &move);
        if ((move.kind == SM_MOVE_TO_CANDIDATE && number != it.rollout.number) ||
            (move.kind == SM_MOVE_TO_STABLE && number != it.app.stable_number)) {
            sm_move_append(&move, &recorder->moves);
        }
    }
    expected.moves = rk_buf_bytes(&recorder->moves);
    sm_plan_append(&expected, &recorder->expected);
}

/* Adds an event for the moves of one kind whose instances now have the intended assignment. */
static void moves_add(const struct subject *it, const struct sm_plan *plan, enum sm_move_kind kind)
{
    const uint64_t number = it->record->seen.number;
    const uint64_t target = kind == SM_MOVE_TO_CANDIDATE ? number : it->app.stable_number;
    struct timeline_event event = {.kind = TIMELINE_CHOSEN,
                                   .step =
                                       it->rollout.steps.count > 0 ? it->record->seen.step + 1 : 0};
    struct sm_move move;

    if (kind == SM_MOVE_TO_STABLE) {
        event.kind = target == number || number == 0 ? TIMELINE_SWITCHED : TIMELINE_RETURNED;
        event.other_number = target;
    } else {
        event.is_cure = it->record->timeline.wait.cause == WAIT_HARM;
    }
    for (struct rk_bytes rest = plan->moves; sm_move_next(&rest, &move);) {
        if (move.kind == kind && assigned_number(it->root, plan->name, &move) == target) {
            timeline_event_add_instance(&event, move.node, move.service_id);
        }
    }
    if (event.instances_count > 0) {
        event_add(it, event);
    }
}

/* Compares each changed rollout with the one that was seen last, and looks up the assignments of the expected plans' moves. */
void timeline_recorder_follow(struct timeline_recorder *recorder, const struct sm_root *root,
                              uint64_t now_ms)
{
    const struct point point = {.index = root->last_applied, .time_ms = root->time_ms};
    struct visit visit = {.recorder = recorder, .root = root};
    struct sm_plan plan;
    struct subject it;

    recorder->now_ms = now_ms;
    if (recorder->first.index == 0) {
        recorder->first = recorder->last = point;
    }
    for (struct rk_bytes rest = rk_buf_bytes(&recorder->expected); sm_plan_next(&rest, &plan);) {
        if (subject_open(recorder, root, plan.name, &it)) {
            moves_add(&it, &plan, SM_MOVE_TO_STABLE);
            moves_add(&it, &plan, SM_MOVE_TO_CANDIDATE);
        }
    }
    rk_buf_reset(&recorder->expected);
    if (omap_total(root->apps.rows).index_max > recorder->last.index) {
        (void)sm_apps_visit_planned(root, recorder->last.index, app_follow, &visit);
    }
    recorder->last = point;
}

/* -- waits -- */

void timeline_recorder_note_wait(struct timeline_recorder *recorder, const struct sm_root *root,
                                 const struct sm_app *app, struct rollout_wait wait)
{
    struct subject it;

    if (wait.cause == WAIT_UNCHANGED ||
        (wait.cause == WAIT_NONE && record_find(recorder, app->create_index) == NULL) ||
        !subject_open(recorder, root, app->definition.name, &it)) {
        return;
    }
    struct timeline *timeline = &it.record->timeline;
    const bool is_new = wait.cause != timeline->wait.cause;

    timeline->wait = wait;
    if (is_new) {
        timeline->may_be_older = !it.record->has_seen_wait;
        timeline->waiting_since_ms = timeline->may_be_older && wait.cause == WAIT_PROMOTION
                                         ? it.rollout.step_ms
                                         : recorder->now_ms;
    }
    /* A new leader often cannot judge health at first, and only then finds what the rollout was waiting for. */
    it.record->has_seen_wait |= wait.cause != WAIT_LEADER;
    if (is_new && wait.cause != WAIT_NONE && recorder->listener.on_wait != NULL) {
        recorder->listener.on_wait(app->definition.name, timeline);
    }
}

void timeline_recorder_read(const struct timeline_recorder *recorder, const struct sm_root *root,
                            const struct sm_app *app, struct timeline *ret)
{
    const struct sm_rollout rollout = sm_rollout_get(root, app->definition.name);
    const struct record *record =
        recorder != NULL ? record_find(recorder, app->create_index) : NULL;

    *ret = record != NULL ? record->timeline : (struct timeline){.number = rollout.number};
    if (record == NULL && rollout.state != SM_ROLLOUT_NONE) {
        ret->gap = gap_of(recorder, root, app, &rollout);
    }
    /* The planner does not visit a settled app, and may not have seen the latest entries. */
    if (!sm_app_is_unsettled(root, app->definition.name) ||
        (record != NULL && rollout.state != SM_ROLLOUT_NONE && !is_at(&rollout, &record->seen))) {
        ret->wait = (struct rollout_wait){.cause = WAIT_NONE};
    }
    if (ret->wait.cause == WAIT_NONE && sm_rollout_is_active(&rollout)) {
        ret->wait.cause = WAIT_LEADER;
        ret->waiting_since_ms = record != NULL ? record->used_ms : root->time_ms;
    }
}
