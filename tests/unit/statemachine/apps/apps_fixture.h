/* apps_fixture.h -- a state machine at feature level 9 without key history, and the commands of apps. */
#ifndef RK_TESTS_UNIT_STATEMACHINE_APPS_APPS_FIXTURE_H
#define RK_TESTS_UNIT_STATEMACHINE_APPS_APPS_FIXTURE_H

#include "base/equal.h"
#include "omap/omap.h"
#include "statemachine/apps/invariants.h"
#include "statemachine/apps/plan.h"
#include "statemachine/levels.h"
#include "support/registrations.h"
#include "unit/statemachine/versions/versions_fixture.h"

static struct replica replica;
static struct registration_parts parts;
static struct rk_buf scratch; /* holds the record or the items of the last command that was built */

/* Verifying a large state after each entry would take quadratic time. */
enum { VERIFIED_ROWS_MAX = 200 };

static inline enum sm_reason apply(struct sm_command command)
{
    const enum sm_reason reason = replica_apply(&replica, &command, NULL);
    const struct sm_root root = sm_view(replica.sm);
    const char *violation =
        omap_total(root.apps.rows).count <= VERIFIED_ROWS_MAX ? sm_apps_violation(&root) : NULL;

    if (violation != NULL) {
        ck_abort_msg("%s", violation);
    }
    return reason;
}

static inline void apps_open(void)
{
    replica = (struct replica){.sm = sm_new()};
    registration_parts_init(&parts);
    rk_buf_init(&scratch, RK_COMMAND_SIZE_MAX);
    (void)apply((struct sm_command){.type = SM_COMMAND_FEATURE_LEVEL,
                                    .feature_level.level = SM_APPS_LEVEL});
}

static inline void apps_close(void)
{
    sm_free(replica.sm);
    registration_parts_done(&parts);
    rk_buf_done(&scratch);
}

/* Valid until the next command. */
static inline const struct sm_root *now(void)
{
    static struct sm_root root;

    root = sm_publish(replica.sm);
    return &root;
}

/* -- keys and instances -- */

/* The flags differ each time, because an identical write changes nothing. */
static inline void put(const char *key, const char *message)
{
    const struct sm_command command = {.type = SM_COMMAND_KV_PUT,
                                       .put = {.key = bytes_of(key), .flags = replica.index}};

    quick_assert(replica_apply(&replica, &command, message) == SM_DONE);
}

static inline void delete_tree(const char *prefix)
{
    (void)apply((struct sm_command){.type = SM_COMMAND_KV_DELETE_PREFIX,
                                    .delete_prefix.prefix = bytes_of(prefix)});
}

static inline void instance_add(const char *node, const char *id, const char *service)
{
    quick_assert(apply(register_command(&parts, node, id, service)) == SM_DONE);
}

/* Returns the kept versions as "APP:NUMBER ...", and their total in *ret_total. */
static inline const char *forget_counting(const char *key, bool is_prefix, uint64_t *ret_total)
{
    static char text[SM_APP_KEPT_MAX * 32];
    const struct sm_place place = {.term = 1, .index = ++replica.index, .time_ms = replica.time_ms};
    struct sm_result result;
    struct sm_app_kept kept;
    struct rk_bytes list;
    int size = 0;

    rk_buf_reset(&scratch);
    sm_command_encode(
        &(struct sm_command){.type = SM_COMMAND_KV_FORGET, .forget = {bytes_of(key), is_prefix}},
        &scratch);
    quick_assert(sm_apply(replica.sm, &place, rk_buf_bytes(&scratch), &result) == RK_OK &&
                 result.accepted);
    *ret_total = sm_app_kept_read(rk_buf_bytes(&result.body), &list);
    text[0] = '\0';
    while (sm_app_kept_next(&list, &kept)) {
        size += snprintf(text + size, sizeof(text) - (size_t)size, "%s%.*s:%u", size > 0 ? " " : "",
                         (int)kept.app.size, (const char *)kept.app.data, (unsigned)kept.number);
    }
    sm_result_done(&result);
    return text;
}

static inline const char *forget(const char *key, bool is_prefix)
{
    uint64_t total = 0;

    return forget_counting(key, is_prefix, &total);
}

/* -- definitions -- */

/* `layers` are separated by spaces. */
static inline struct sm_app_definition definition_of(const char *name, const char *layers)
{
    struct sm_app_definition definition = {.name = bytes_of(name), .service = bytes_of("web")};

    for (const char *at = layers; *at != '\0'; at += *at == ' ') {
        const uint32_t size = (uint32_t)strcspn(at, " ");
        definition.layers.items[definition.layers.count++].name =
            (struct rk_bytes){.data = (const uint8_t *)at, .size = size};
        at += size;
    }
    return definition;
}

static inline struct sm_command set_command(const struct sm_app_definition *definition)
{
    rk_buf_reset(&scratch);
    sm_app_definition_encode(definition, &scratch);
    return (struct sm_command){
        .type = SM_COMMAND_APP_SET,
        .app_set = {.name = definition->name, .record = rk_buf_bytes(&scratch)}};
}

static inline enum sm_reason define(const char *name, const char *layers)
{
    const struct sm_app_definition definition = definition_of(name, layers);

    return apply(set_command(&definition));
}

static inline enum sm_reason undefine(const char *name)
{
    return apply((struct sm_command){.type = SM_COMMAND_APP_SET, .app_set.name = bytes_of(name)});
}

static inline struct sm_app app_of(const char *name)
{
    struct sm_app app = {.create_index = 0};

    quick_assert(sm_app_get(now(), bytes_of(name), &app));
    return app;
}

static inline bool is_stale(const char *name)
{
    const struct sm_app app = app_of(name);

    return sm_app_is_stale(now(), &app);
}

/* -- versions and reports -- */

static inline struct rk_uuid version_id(uint64_t number)
{
    return (struct rk_uuid){.bytes = {(uint8_t)(number >> 8), (uint8_t)number}};
}

/* The result of a merge of the current state. A new version gets the ID version_id() of its number. */
static inline struct sm_app_merged merged_of(const char *name, enum sm_app_change change)
{
    const struct sm_app app = app_of(name);
    const struct sm_app_cause cause = sm_app_cause(now(), &app);

    return (struct sm_app_merged){.name = bytes_of(name),
                                  .definition_index = app.modify_index,
                                  .merged_index = replica.index,
                                  .stable_number = app.stable_number,
                                  .unpromoted_number = app.unpromoted_number,
                                  .keep = SM_APP_VERSIONS_MAX,
                                  .change = change,
                                  .version = {.id = version_id(app.stable_number + 1),
                                              .cause_index = cause.index,
                                              .wall_ms = cause.wall_ms,
                                              .author = cause.author,
                                              .layers = app.definition.layers,
                                              .document = bytes_of("{}"),
                                              .sources = bytes_of("s")}};
}

static inline struct sm_command merged_command(const struct sm_app_merged *merged)
{
    rk_buf_reset(&scratch);
    sm_app_merged_append(merged, &scratch);
    quick_assert(scratch.size == sm_app_merged_size(merged));
    return (struct sm_command){.type = SM_COMMAND_APP_MERGED, .app_merged = rk_buf_bytes(&scratch)};
}

static inline void merge(const char *name, enum sm_app_change change)
{
    const struct sm_app_merged merged = merged_of(name, change);

    (void)apply(merged_command(&merged));
}

static inline void merge_fails(const char *name)
{
    struct sm_app_merged merged = merged_of(name, SM_APP_KEEP_VERSION);

    merged.fault = SM_APP_SYNTAX;
    merged.fault_detail = bytes_of("quoted");
    (void)apply(merged_command(&merged));
}

/* Returns the numbers of the stored versions, newest first. */
static inline const char *versions_of(const char *name)
{
    static char text[512];
    struct sm_app_version version = {.number = UINT64_MAX};
    int size = 0;

    text[0] = '\0';
    while (sm_app_version_before(now(), bytes_of(name), version.number, &version)) {
        size += snprintf(text + size, sizeof(text) - (size_t)size, "%s%u", size > 0 ? " " : "",
                         (unsigned)version.number);
    }
    return text;
}

static inline struct sm_command report_command(const char *app, const char *node, const char *id,
                                               uint64_t applied)
{
    return (struct sm_command){.type = SM_COMMAND_APP_REPORT,
                               .app_report = {.app = bytes_of(app),
                                              .node = bytes_of(node),
                                              .service_id = bytes_of(id),
                                              .applied = version_id(applied),
                                              .rejected = version_id(9),
                                              .reason = SM_APP_REASON_EXITED,
                                              .detail = bytes_of("why")}};
}

static inline enum sm_reason report(const char *app, const char *node, const char *id,
                                    uint64_t applied)
{
    return apply(report_command(app, node, id, applied));
}

static inline uint64_t running_count(const char *app, uint64_t number)
{
    const struct rk_uuid id = version_id(number);

    return sm_app_running_count(now(), bytes_of(app), &id);
}

/* -- a rollout of the app "a" -- */

static inline struct sm_app_definition definition_with_policy(void)
{
    struct sm_app_definition definition = definition_of("a", "f/");

    definition.policy = sm_app_policy_default();
    definition.policy.steps = (struct sm_app_steps){.count = 1, .items = {{SM_APP_PERCENT, 25}}};
    return definition;
}

static inline struct sm_command choose_command(const char *node, const char *id)
{
    struct rk_buf moves;

    rk_buf_init(&moves, RK_COMMAND_SIZE_MAX);
    sm_move_append(&(struct sm_move){.kind = SM_MOVE_TO_CANDIDATE,
                                     .node = bytes_of(node),
                                     .service_id = bytes_of(id),
                                     .health_before = SM_APP_WARNING,
                                     .slot = sm_app_implied_slot(SM_APP_WARNING)},
                   &moves);
    rk_buf_reset(&scratch);
    sm_plan_append(&(struct sm_plan){.name = bytes_of("a"),
                                     .seen_index = 99,
                                     .verdict = SM_PLAN_RUN,
                                     .is_filled = true,
                                     .ready_count = 2,
                                     .tolerated_count = 3,
                                     .moves = rk_buf_bytes(&moves)},
                   &scratch);
    rk_buf_done(&moves);
    return (struct sm_command){.type = SM_COMMAND_APP_PLAN, .app_plan = rk_buf_bytes(&scratch)};
}

/* Makes a passing instance the canary of version 2, which it has applied. */
static inline void canary_add(const char *node, const char *id)
{
    const struct sm_app_definition definition = definition_with_policy();

    (void)apply(set_command(&definition));
    merge("a", SM_APP_NEW_VERSION);
    merge("a", SM_APP_NEW_VERSION);
    (void)report("a", node, id, 2);
    (void)apply(choose_command(node, id));
}

#endif
