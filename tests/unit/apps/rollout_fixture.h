/* rollout_fixture.h -- the app "a" with the layer "a.json", its instances, and a leader that merges and plans.
 *
 * Instance N has the ID "cN" and a TTL check of that ID. The first ten sort by their numbers. */
#ifndef RK_TESTS_UNIT_APPS_ROLLOUT_FIXTURE_H
#define RK_TESTS_UNIT_APPS_ROLLOUT_FIXTURE_H

#include "apps/result.h"
#include "base/feature_levels.h"
#include "registry/check.h"
#include "registry/report.h"
#include "rollouts/planner.h"
#include "support/run.h"
#include "unit/statemachine/apps/apps_fixture.h"

enum { TICK_MS = 500, BAKE_MS = 30000, TIMEOUT_MS = 60000, GRACE_MS = 5000, MARGIN_MS = 3000 };

static struct {
    struct app_planner *planner;
    struct sm_app_definition definition;
    bool is_blind; /* the cluster cannot judge health */
    uint32_t count;
    uint64_t versions_count;
} fleet;

static inline void rollout_open(void)
{
    apps_open();
    (void)apply((struct sm_command){.type = SM_COMMAND_FEATURE_LEVEL,
                                    .feature_level.level = RK_FEATURE_LEVEL_MAX});
    memset(&fleet, 0, sizeof(fleet));
    fleet.planner = app_planner_new();
    fleet.definition = definition_of("a", "a.json");
    fleet.definition.policy = sm_app_policy_default();
}

static inline void rollout_close(void)
{
    app_planner_free(fleet.planner);
    apps_close();
}

/* -- the leader -- */

static inline void merge_layers(void)
{
    const struct rk_uuid id = version_id(fleet.versions_count + 1);
    const struct sm_app app = app_of("a");
    struct sm_app_merged merged;
    struct app_merge result;

    app_merge(now(), &app.definition, &result);
    app_result_make(now(), &app, &result, &id, EPOCH_MS, &merged);
    fleet.versions_count += merged.change == SM_APP_NEW_VERSION;
    (void)apply(merged_command(&merged));
    app_merge_done(&result);
}

static inline struct sm_command push_command(const char *document)
{
    return (struct sm_command){.type = SM_COMMAND_KV_PUT,
                               .put = {.key = bytes_of("a.json"), .value = bytes_of(document)}};
}

static inline void push(const char *document)
{
    (void)apply(push_command(document));
    merge_layers();
}

/* Runs one slice, and returns its command without applying it. */
static inline struct sm_command plan_next(void)
{
    return (struct sm_command){
        .type = SM_COMMAND_APP_PLAN,
        .app_plan = app_planner_run(fleet.planner, now(), replica.time_ms, !fleet.is_blind)};
}

/* A small state goes through a snapshot after each plan, so every test also verifies that its rollout survives one. */
static inline void tick(void)
{
    const uint64_t began_ms = replica.time_ms += TICK_MS;

    do {
        const struct sm_command command = plan_next();
        if (command.app_plan.size > 0 && apply(command) == SM_DONE && fleet.count <= 10) {
            const uint64_t digest = omap_total(now()->apps.orders).digest;
            replica_reload(&replica);
            quick_assert(omap_total(now()->apps.orders).digest == digest);
        }
    } while (app_planner_due_ms(fleet.planner, now()) <= began_ms);
}

/* Lets the planner see the state before and after this time. */
static inline void wait_ms(uint64_t duration_ms)
{
    tick();
    replica.time_ms += duration_ms;
    tick();
    tick();
}

static inline struct sm_command control_command(enum sm_app_action action, uint64_t number)
{
    return (struct sm_command){.type = SM_COMMAND_APP_CONTROL,
                               .app_control = {.action = action,
                                               .name = bytes_of("a"),
                                               .number = number,
                                               .new_id = version_id(fleet.versions_count + 1)}};
}

static inline bool control(enum sm_app_action action, uint64_t number)
{
    const bool is_done = apply(control_command(action, number)) == SM_DONE;

    fleet.versions_count += is_done && action == SM_APP_RETRY;
    return is_done;
}

static inline struct sm_rollout rollout_now(void)
{
    return sm_rollout_get(now(), bytes_of("a"));
}

/* -- instances -- */

static inline const char *id_of(uint32_t i)
{
    static char text[16];

    (void)snprintf(text, sizeof(text), "c%u", i);
    return text;
}

static inline const char *node_of(uint32_t i)
{
    static char text[16];

    (void)snprintf(text, sizeof(text), "h%.0u", i / 100);
    return text;
}

static inline uint64_t target_of(uint32_t i)
{
    const struct sm_app app = app_of("a");

    return sm_app_target(now(), &app, bytes_of(node_of(i)), bytes_of(id_of(i))).number;
}

static inline struct sm_app_instance instance_of(uint32_t i)
{
    const struct sm_rollout rollout = rollout_now();
    const struct sm_app app = app_of("a");
    struct sm_app_instance instance;
    struct registry_item item;

    quick_assert(registry_get(&now()->registry, REGISTRY_SERVICE, bytes_of(node_of(i)),
                              bytes_of(id_of(i)), &item));
    sm_app_instance_read(now(), &app, &rollout, &item, &instance);
    return instance;
}

/* Registers the instance with one more check. `tag` is REGISTRY_CHECK_TTL, REGISTRY_CHECK_TCP or 0. */
static inline void check_register(uint32_t i, const char *check, uint8_t tag,
                                  enum registry_status status)
{
    struct sm_command command = {.type = SM_COMMAND_REGISTER,
                                 .registration =
                                     registration_begin(&parts, node_of(i), "192.0.2.1")};
    struct registry_writer writer = {.kind = REGISTRY_CHECK, .buf = &scratch};

    registration_service(&parts, &command.registration, id_of(i), "web", (uint16_t)(i + 1));
    rk_buf_reset(&scratch);
    quick_assert(registry_put_number(&writer, REGISTRY_CHECK_STATUS, status) &&
                 registry_put_text(&writer, REGISTRY_CHECK_SERVICE_ID, bytes_of(id_of(i))));
    quick_assert(tag != REGISTRY_CHECK_TTL || registry_put_number(&writer, tag, 1));
    quick_assert(tag != REGISTRY_CHECK_TCP || registry_put_text(&writer, tag, bytes_of("h:1")));
    registry_check_put(&parts.checks, bytes_of(check), rk_buf_bytes(&scratch));
    command.registration.checks = rk_buf_bytes(&parts.checks);
    quick_assert(apply(command) == SM_DONE);
}

static inline struct registry_item check_of(const char *id)
{
    struct registry_item check = {.modify_index = 0};

    quick_assert(
        registry_get(&now()->registry, REGISTRY_CHECK, bytes_of("h"), bytes_of(id), &check));
    return check;
}

/* Applies a member's result for a check of node "h". Its modify_index is the current one unless it is given. */
static inline void member_report(const char *check, struct registry_report item)
{
    item.node = bytes_of("h");
    item.id = bytes_of(check);
    item.modify_index = item.modify_index > 0 ? item.modify_index : check_of(check).modify_index;
    rk_buf_reset(&scratch);
    registry_report_put(&scratch, &item);
    (void)apply(
        (struct sm_command){.type = SM_COMMAND_CHECK_REPORT, .reports = rk_buf_bytes(&scratch)});
}

static inline void fall_silent(uint32_t i)
{
    member_report(id_of(i),
                  (struct registry_report){.verb = REGISTRY_REPORT_STATUS,
                                           .status = REGISTRY_CRITICAL,
                                           .output = bytes_of(REGISTRY_TTL_EXPIRED_TEXT)});
}

static inline void update(uint32_t i, enum registry_status status)
{
    const struct sm_command_check check = {
        .status = status, .node = bytes_of(node_of(i)), .id = bytes_of(id_of(i))};

    quick_assert(apply((struct sm_command){.type = SM_COMMAND_CHECK_SET, .check = check}) ==
                 SM_DONE);
}

static inline void send_report(uint32_t i, uint64_t applied, uint64_t rejected,
                               enum sm_app_reason reason)
{
    struct sm_command command = report_command("a", node_of(i), id_of(i), applied);

    command.app_report.rejected = version_id(rejected);
    command.app_report.reason = reason;
    quick_assert(apply(command) == SM_DONE);
}

static inline void reject(uint32_t i)
{
    send_report(i, 1, target_of(i), SM_APP_REASON_INVALID);
}

/* The instance applies the version that it is served, and passes its check. */
static inline void adopt(uint32_t i)
{
    send_report(i, target_of(i), 0, SM_APP_REASON_NONE);
    update(i, REGISTRY_PASSING);
}

/* Instances `first` to `last` adopt their versions, and the planner reacts. */
static inline void adopt_range(uint32_t first, uint32_t last)
{
    for (uint32_t i = first; i <= last; i++) {
        adopt(i);
    }
    tick();
}

static inline void join(void)
{
    check_register(fleet.count, id_of(fleet.count), REGISTRY_CHECK_TTL, REGISTRY_CRITICAL);
    adopt(fleet.count++);
}

static inline void leave(uint32_t i)
{
    quick_assert(apply(deregister_command(node_of(i), id_of(i))) == SM_DONE);
}

/* -- scenarios -- */

static inline struct sm_app_steps steps_of(const char *text)
{
    struct sm_app_steps steps = {.count = 0};

    for (const char *at = text; *at != '\0'; at += *at == ',') {
        const uint32_t size = (uint32_t)strcspn(at, ",");
        quick_assert(sm_app_amount_parse((struct rk_bytes){(const uint8_t *)at, size},
                                         &steps.items[steps.count++]));
        at += size;
    }
    return steps;
}

static inline void steps_set(const char *steps)
{
    fleet.definition.policy.steps = steps_of(steps);
    quick_assert(apply(set_command(&fleet.definition)) == SM_DONE);
}

#define V1 "{\"v\":1}"
#define V2 "{\"v\":2}"
#define V3 "{\"v\":3}"

/* Leaves `count` healthy instances on version 1, under a leader that is no longer new. */
static inline void fleet_start(const char *steps, uint32_t count)
{
    steps_set(steps);
    push(V1);
    while (fleet.count < count) {
        join();
    }
    wait_ms(TIMEOUT_MS);
}

/* The same, and the first step of version 2 has begun. */
static inline void rollout_start(const char *steps, uint32_t count)
{
    fleet_start(steps, count);
    push(V2);
    tick();
}

/* Returns "STATE[/REASON] STEP TARGETS", with the version of each of the first ten instances. */
static inline const char *summary(void)
{
    static char text[128];
    const struct sm_rollout rollout = rollout_now();
    int size = snprintf(text, sizeof(text) - 16, "%s%s%s %u ", sm_rollout_state_text(rollout.state),
                        rollout.reason != SM_ROLLOUT_NO_REASON ? "/" : "",
                        sm_rollout_reason_text(rollout.reason), rollout.step + 1);

    for (uint32_t i = 0; i < fleet.count && i < 10; i++) {
        text[size++] = (char)('0' + target_of(i));
    }
    text[size] = '\0';
    return text;
}

#define EXPECT(text) ck_assert_str_eq(summary(), text)

#endif
