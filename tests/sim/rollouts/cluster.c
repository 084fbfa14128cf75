/* cluster.c -- one real state machine, and a leader whose merges and plans may be applied late or never. */
#include "apps/hotfix.h"
#include "apps/result.h"
#include "base/assert.h"
#include "base/feature_levels.h"
#include "rollouts/planner.h"
#include "sim/rollouts/world.h"
#include "statemachine/apps/freeze.h"
#include "statemachine/apps/invariants.h"
#include "statemachine/image/image.h"
#include "statemachine/image/restore.h"
#include "support/bytes.h"

enum { RECORDS_MAX = 64, BLIND_MS_MAX = 10000 };

/* The items of a command that the leader has proposed, or no bytes. */
struct proposal {
    struct rk_buf items;
    uint64_t due_ms;
};

struct backup {
    uint32_t count;
    uint8_t types[RECORDS_MAX];
    struct rk_buf bodies[RECORDS_MAX];
    uint32_t level;
    struct document keys;
};

static struct {
    struct sm *sm;
    struct sm_root root;
    struct sm_app app; /* of that root, or zeros until it is needed */
    struct sm_place place;
    struct app_planner *planner;
    uint64_t blind_until_ms;
    struct proposal merge;
    struct document merged_keys;
    struct proposal plan;
    struct backup backup;
    struct rk_buf entry;
} cluster;

/* -- the state -- */

raft_index cluster_index(void)
{
    return cluster.place.index;
}

const struct sm_root *cluster_root(void)
{
    return &cluster.root;
}

struct sm_app cluster_app(void)
{
    const bool exists =
        cluster.app.create_index != 0 || sm_app_get(&cluster.root, bytes_of("shop"), &cluster.app);

    RK_ASSERT(exists);
    return cluster.app;
}

static void root_publish(void)
{
    cluster.root = sm_publish(cluster.sm);
    cluster.app.create_index = 0;
}

bool cluster_apply(struct sm_command command)
{
    struct sm_result result;

    cluster.place.index++;
    cluster.place.time_ms = ++world.now_ms;
    rk_buf_reset(&cluster.entry);
    sm_command_encode(&command, &cluster.entry);
    const enum rk_status status =
        sm_apply(cluster.sm, &cluster.place, rk_buf_bytes(&cluster.entry), &result);
    RK_ASSERT(status == RK_OK);
    sm_result_done(&result);
    root_publish();
    (void)sm_reclaim(cluster.sm, cluster.root.version, UINT32_MAX);
    const char *violation = sm_apps_violation(&cluster.root);
    if (violation != NULL) {
        rk_assert_fail(violation, __FILE__, __LINE__);
    }
    return result.reason == SM_DONE;
}

struct rk_uuid cluster_version_id(uint32_t version)
{
    RK_ASSERT(version < VERSIONS_MAX);
    return (struct rk_uuid){.bytes = {(uint8_t)(version >> 8), (uint8_t)version}};
}

uint32_t cluster_version(uint64_t number)
{
    struct sm_app_version stored;

    if (!sm_app_version_get(&cluster.root, bytes_of("shop"), number, &stored)) {
        return 0;
    }
    const uint32_t version = (uint32_t)stored.id.bytes[0] << 8 | stored.id.bytes[1];
    struct document *document = &world.versions[version];
    if (document->values[0] == 0) {
        *document = document_from_json(stored.document);
        trace("v%u is %s, which %s", version, document_json(document),
              effect_text(document_effect(document)));
    }
    return version;
}

/* Returns the previous status. */
static struct status status_refresh(void)
{
    const struct sm_rollout rollout = sm_rollout_get(&cluster.root, bytes_of("shop"));
    const struct status old = world.status;
    const struct status new = {
        .stable = cluster_version(cluster_app().stable_number),
        .candidate = sm_rollout_is_active(&rollout) ? cluster_version(rollout.number) : 0,
        .state = rollout.state,
        .reason = rollout.reason,
        .step = rollout.step,
        .chosen_count = rollout.chosen_count,
        .is_stalled = rollout.pace.is_stalled,
        .has_stepped_back = sm_rollout_has_stepped_back(&rollout)};

    if (new.has_stepped_back != old.has_stepped_back && new.candidate == old.candidate) {
        trace("status: %s", new.has_stepped_back ? "stepped back" : "resumed");
        world.counts[new.has_stepped_back ? COUNT_STEP_BACK : COUNT_RESUMPTION]++;
    }
    if (new.stable != old.stable || new.candidate != old.candidate || new.state != old.state ||
        new.step != old.step || new.is_stalled != old.is_stalled) {
        trace("status: stable v%u, candidate v%u, step %u, %s %s%s", new.stable, new.candidate,
              new.step + 1, sm_rollout_state_text(new.state), sm_rollout_reason_text(new.reason),
              new.is_stalled ? " (stalled)" : "");
    }
    world.status = new;
    return old;
}

/* -- requests -- */

void cluster_define(bool has_policy)
{
    struct sm_app_definition definition = {
        .name = bytes_of("shop"),
        .service = bytes_of("shop"),
        .layers = {.count = 1, .items = {{.name = bytes_of("shop.json")}}},
        .policy = has_policy ? world.knobs.policy : sm_app_policy_default()};
    struct rk_buf record;

    trace("operator: %s the policy", has_policy ? "sets" : "removes");
    rk_buf_init(&record, RK_COMMAND_SIZE_MAX);
    sm_app_definition_encode(&definition, &record);
    (void)cluster_apply(
        (struct sm_command){.type = SM_COMMAND_APP_SET,
                            .app_set = {.name = definition.name, .record = rk_buf_bytes(&record)}});
    rk_buf_done(&record);
    world.has_policy = has_policy;
    (void)status_refresh();
}

void cluster_write(struct document keys)
{
    const struct document before = world.keys;

    trace("author: writes %s", document_json(&keys));
    world.counts[COUNT_WRITE]++;
    world.keys = keys;
    (void)cluster_apply((struct sm_command){
        .type = SM_COMMAND_KV_PUT,
        .put = {.key = bytes_of("shop.json"), .value = bytes_of(document_json(&keys))}});
    oracles_on_write(&before);
}

bool cluster_control(enum sm_app_action action, uint64_t number, bool is_hurried)
{
    static const char *const texts[] = {"promote", "promote --all", "abort", "retry", "rollback"};
    static const enum count counts[] = {COUNT_PROMOTE, COUNT_PROMOTE_ALL, COUNT_ABORT, COUNT_RETRY,
                                        COUNT_ROLLBACK};
    const struct sm_command_app_control control = {
        .action = action,
        .name = bytes_of("shop"),
        .number = number,
        .is_hurried = is_hurried,
        .passes_freeze = world.is_frozen && action <= SM_APP_PROMOTE_ALL,
        .new_id = cluster_version_id(world.versions_count + 1)};

    if (!cluster_apply(
            (struct sm_command){.type = SM_COMMAND_APP_CONTROL, .app_control = control})) {
        return false;
    }
    trace("operator: %s%s%s", texts[action], number > 0 ? " --to" : "", is_hurried ? " --now" : "");
    world.versions_count += action == SM_APP_RETRY;
    world.counts[counts[action]]++;
    world.counts[COUNT_HURRY] += is_hurried;
    const struct status before = status_refresh();
    oracles_on_control(&before, action, is_hurried);
    return true;
}

void cluster_freeze(bool is_frozen)
{
    if (cluster_apply((struct sm_command){.type = SM_COMMAND_APP_FREEZE,
                                          .app_freeze.is_lifted = !is_frozen})) {
        trace("operator: %s", is_frozen ? "freeze" : "unfreeze");
        world.counts[COUNT_FREEZE] += is_frozen;
        world.is_frozen = is_frozen;
        oracles_on_freeze();
    }
}

void cluster_hotfix(uint32_t setting, uint32_t value)
{
    const uint8_t name = (uint8_t)('a' + setting);
    char digits[RK_U64_DIGITS_MAX];
    const struct document_member member = {
        .key = {.kind = DOCUMENT_STRING, .text = {&name, 1}},
        .value = {.kind = DOCUMENT_NUMBER,
                  .text = {(const uint8_t *)digits, rk_u64_write(value, digits)}}};
    const struct document_member *const sorted = &member;
    const struct document_node patch = {
        .kind = DOCUMENT_OBJECT, .count = 1, .members = &member, .sorted = &sorted};
    const struct rk_uuid id = cluster_version_id(++world.versions_count);
    struct document keys = world.keys;
    struct app_hotfix hotfix;

    keys.values[setting] = value;
    cluster_write(keys);
    const struct sm_app app = cluster_app();
    app_hotfix_plan(&cluster.root, &app, &(struct settings_source){.key = bytes_of("shop.json")},
                    &patch, &id, &hotfix);
    const bool is_done =
        hotfix.is_used && hotfix.merge.fault == SM_APP_OK && cluster_apply(hotfix.command);
    RK_ASSERT(is_done);
    app_hotfix_done(&hotfix);
    trace("operator: hurries the value %u", value);
    world.counts[COUNT_HOTFIX]++;
    const struct status before = status_refresh();
    oracles_on_hotfix(&before, setting, value);
}

/* -- the leader -- */

static void proposal_schedule(struct proposal *proposal)
{
    proposal->due_ms = world.now_ms;
    if (world.knobs.has_slow_log && one_in(TAPE_NETWORK, 3)) {
        proposal->due_ms += 1 + draw(TAPE_NETWORK, COMMIT_MS_MAX - TICK_MS);
        world.counts[COUNT_LATE_ENTRY]++;
    } else if (world.knobs.has_slow_log && one_in(TAPE_NETWORK, 20)) {
        rk_buf_reset(&proposal->items);
        world.counts[COUNT_LOST_ENTRY]++;
    }
}

static bool proposal_is_due(const struct proposal *proposal)
{
    return proposal->items.size > 0 && world.now_ms >= proposal->due_ms;
}

static void merge_propose(void)
{
    const struct rk_uuid id = cluster_version_id(world.versions_count + 1);
    const struct sm_app app = cluster_app();
    struct sm_app_merged merged;
    struct app_merge merge;

    if (cluster.merge.items.size > 0 || !sm_app_is_stale(&cluster.root, &app)) {
        return;
    }
    app_merge(&cluster.root, &app.definition, &merge);
    app_result_make(&cluster.root, &app, &merge, &id, world.now_ms, &merged);
    world.versions_count += merged.change == SM_APP_NEW_VERSION;
    sm_app_merged_append(&merged, &cluster.merge.items);
    app_merge_done(&merge);
    cluster.merged_keys = world.keys;
    proposal_schedule(&cluster.merge);
}

static void plan_trace(struct rk_bytes plans)
{
    static const char *const texts[] = {"assigns the stable version to", "chooses", "blames",
                                        "frees the slot of"};
    struct sm_plan plan;
    struct sm_move move;

    while (world.is_traced && sm_plan_next(&plans, &plan)) {
        if (plan.harm.phase != SM_HARM_NONE) {
            trace("leader: harm is in phase %u%s, and %u instances should be well", plan.harm.phase,
                  plan.harm.calm_ms != 0 ? " (calm)" : "", plan.harm.fleet_count);
        }
        while (sm_move_next(&plan.moves, &move)) {
            trace("leader: %s %.*s (%s)", texts[move.kind], (int)move.service_id.size,
                  (const char *)move.service_id.data, sm_app_health_text(move.own_health));
        }
    }
}

static void plan_propose(void)
{
    if (cluster.plan.items.size > 0 ||
        app_planner_due_ms(cluster.planner, &cluster.root) > world.now_ms) {
        return;
    }
    const struct rk_bytes plans = app_planner_run(cluster.planner, &cluster.root, world.now_ms,
                                                  world.now_ms >= cluster.blind_until_ms);
    if (plans.size > 0) {
        rk_buf_append(&cluster.plan.items, plans.data, plans.size);
        proposal_schedule(&cluster.plan);
    }
}

void cluster_tick(void)
{
    if (world.is_leaderless) {
        return;
    }
    merge_propose();
    if (proposal_is_due(&cluster.merge)) {
        (void)cluster_apply((struct sm_command){.type = SM_COMMAND_APP_MERGED,
                                                .app_merged = rk_buf_bytes(&cluster.merge.items)});
        rk_buf_reset(&cluster.merge.items);
        const struct status before = status_refresh();
        oracles_on_merge(&before, &cluster.merged_keys);
    }
    plan_propose();
    if (proposal_is_due(&cluster.plan)) {
        (void)status_refresh(); /* instances that come and go change the number of chosen ones */
        plan_trace(rk_buf_bytes(&cluster.plan.items));
        (void)cluster_apply((struct sm_command){.type = SM_COMMAND_APP_PLAN,
                                                .app_plan = rk_buf_bytes(&cluster.plan.items)});
        rk_buf_reset(&cluster.plan.items);
        const struct status before = status_refresh();
        oracles_on_plan(&before);
    }
}

void cluster_count(const struct traffic_sample *sample)
{
    if (!world.is_leaderless) {
        app_planner_count(cluster.planner, &cluster.root, world.now_ms, bytes_of("shop"), sample);
    }
}

/* -- faults and maintenance -- */

static void planner_renew(void)
{
    app_planner_free(cluster.planner);
    cluster.planner = app_planner_new();
}

void cluster_elect(void)
{
    trace("cluster: elects a leader");
    world.counts[COUNT_ELECTION]++;
    cluster.place.term++;
    planner_renew();
}

void cluster_blind(void)
{
    const uint32_t duration_ms = draw(TAPE_FAULT, BLIND_MS_MAX);

    trace("cluster: cannot judge health for %u ms", duration_ms);
    world.counts[COUNT_BLINDNESS]++;
    cluster.blind_until_ms = world.now_ms + duration_ms;
}

static void state_replace(struct sm *sm)
{
    RK_ASSERT(sm != NULL);
    sm_free(cluster.sm);
    cluster.sm = sm;
    root_publish();
}

void cluster_reload(void)
{
    const uint64_t digest = omap_total(cluster.root.apps.orders).digest;
    struct sm_image_reader *reader = sm_image_reader_new();
    struct sm_image_writer writer;
    struct sm *loaded = NULL;
    struct rk_buf body;
    uint8_t type = 0;

    trace("cluster: loads a snapshot");
    world.counts[COUNT_SNAPSHOT]++;
    sm_image_writer_init(&writer, &cluster.root);
    rk_buf_init(&body, SM_IMAGE_RECORD_SIZE_MAX);
    for (; sm_image_write(&writer, &body, &type); rk_buf_reset(&body)) {
        const enum rk_status status = sm_image_read(reader, type, rk_buf_bytes(&body));
        RK_ASSERT(status == RK_OK);
    }
    rk_buf_done(&body);
    const enum rk_status status = sm_image_finish(reader, &loaded);
    RK_ASSERT(status == RK_OK);
    sm_image_reader_free(reader);
    state_replace(loaded);
    RK_ASSERT(omap_total(cluster.root.apps.orders).digest == digest);
}

void cluster_back_up(void)
{
    struct backup *backup = &cluster.backup;
    struct sm_image_writer writer;

    trace("operator: saves a backup");
    backup->count = 0;
    backup->level = cluster.root.feature_level;
    backup->keys = world.keys;
    sm_image_writer_init(&writer, &cluster.root);
    rk_buf_reset(&backup->bodies[0]);
    while (sm_image_write(&writer, &backup->bodies[backup->count], &backup->types[backup->count])) {
        backup->count += sm_restore_takes(backup->types[backup->count]);
        RK_ASSERT(backup->count < RECORDS_MAX);
        rk_buf_reset(&backup->bodies[backup->count]);
    }
    oracles_on_backup();
}

void cluster_restore(void)
{
    const struct backup *backup = &cluster.backup;
    const bool keeps_services = cluster.place.index % 4 != 0;
    struct sm_command_restore step = {.id = cluster.place.index,
                                      .number = backup->count,
                                      .level = backup->level,
                                      .options = keeps_services ? SM_RESTORE_KEEPS_SERVICES : 0};

    trace("operator: restores the backup%s", keeps_services ? "" : " with its instances");
    world.counts[COUNT_RESTORE]++;
    for (uint32_t i = 0; i < backup->count; i++) {
        step.digest =
            sm_restore_digest(step.digest, backup->types[i], rk_buf_bytes(&backup->bodies[i]));
    }
    (void)cluster_apply((struct sm_command){.type = SM_COMMAND_RESTORE_BEGIN_N, .restore = step});
    step.options = 0;
    for (uint32_t i = 0; i < backup->count; i++) {
        step.number = i + 1;
        step.record_type = backup->types[i];
        step.body = rk_buf_bytes(&backup->bodies[i]);
        (void)cluster_apply(
            (struct sm_command){.type = SM_COMMAND_RESTORE_RECORD, .restore = step});
    }
    (void)cluster_apply((struct sm_command){.type = SM_COMMAND_RESTORE_END, .restore = step});
    state_replace(sm_take_successor(cluster.sm));
    planner_renew();
    world.keys = backup->keys;
    world.is_frozen = sm_freeze_of(&cluster.root, bytes_of("shop"), NULL);
    world.has_policy = cluster_app().definition.policy.steps.count > 0;
    for (uint32_t i = 0; i < world.instances_count; i++) {
        /* `app run` sees the new index of its version. */
        world.instances[i].wrapper.is_report_due = true;
        if (!instance_is_alive(&world.instances[i])) {
            world.instances[i].may_be_listed = true;
            world.instances[i].heartbeat_ms = world.now_ms; /* a restore starts each TTL again */
        }
    }
    (void)status_refresh();
    oracles_on_restore();
}

void cluster_open(void)
{
    memset(&cluster, 0, sizeof(cluster));
    cluster.sm = sm_new();
    cluster.place.term = 1;
    rk_buf_init(&cluster.entry, RK_COMMAND_SIZE_MAX);
    rk_buf_init(&cluster.merge.items, RK_COMMAND_SIZE_MAX);
    rk_buf_init(&cluster.plan.items, RK_COMMAND_SIZE_MAX);
    for (uint32_t i = 0; i < RECORDS_MAX; i++) {
        rk_buf_init(&cluster.backup.bodies[i], SM_IMAGE_RECORD_SIZE_MAX);
    }
    planner_renew();
    (void)cluster_apply((struct sm_command){.type = SM_COMMAND_FEATURE_LEVEL,
                                            .feature_level.level = RK_FEATURE_LEVEL_MAX});
}

void cluster_close(void)
{
    app_planner_free(cluster.planner);
    sm_free(cluster.sm);
    rk_buf_done(&cluster.entry);
    rk_buf_done(&cluster.merge.items);
    rk_buf_done(&cluster.plan.items);
    for (uint32_t i = 0; i < RECORDS_MAX; i++) {
        rk_buf_done(&cluster.backup.bodies[i]);
    }
}
