/* events.c -- draws writes, operator actions and faults. Each run enables a random subset, because one kind of event can mask
 * the harm of another. */
#include "base/min.h"
#include "sim/rollouts/world.h"

enum { SICK_MS_MAX = 40000 };

/* The second half of a pair of settings, which is written later. */
static struct {
    uint32_t setting;
    uint32_t value;
} half;

/* -- authors -- */

static uint32_t setting_draw(void)
{
    return draw(TAPE_CLIENT, UNRELATED_SETTING);
}

static void value_write(uint32_t setting, uint32_t value)
{
    struct document keys = world.keys;

    keys.values[setting] = value;
    cluster_write(keys);
}

void events_write(uint32_t setting, enum effect effect)
{
    value_write(setting, value_new(effect));
}

static void write_good(void)
{
    const uint32_t value = traffic_value_new();

    value_write(setting_draw(), value);
}

static void write_any(void)
{
    const enum effect effect = (enum effect)draw(TAPE_CLIENT, EFFECTS);

    events_write(setting_draw(), effect);
}

static void write_half(void)
{
    if (half.value != 0) {
        value_write(half.setting, half.value);
        half.value = 0;
        return;
    }
    const uint32_t first = value_new(EFFECT_NONE);
    half.setting = setting_draw();
    half.value = value_new(EFFECT_NONE);
    world.values[first].partner = half.value;
    world.values[half.value].partner = first;
    value_write((half.setting + 1) % UNRELATED_SETTING, first);
}

static void revert(void)
{
    const struct document *stable = &world.versions[world.status.stable];
    const uint32_t setting = setting_draw();

    world.counts[COUNT_REVERT]++;
    if (one_in(TAPE_CLIENT, 2)) {
        value_write(setting, stable->values[setting]);
    } else {
        cluster_write(*stable);
    }
}

/* -- dependencies of the program -- */

/* As with a revoked password, the programs that already use the value keep running. */
static void revoke_old(void)
{
    const uint32_t value = 1 + draw(TAPE_FAULT, world.values_count);

    if (!document_has(&world.keys, value) &&
        !document_has(&world.versions[world.status.stable], value) &&
        world.values[value].effect == EFFECT_NONE) {
        trace("the old value %u stops working", value);
        world.counts[COUNT_REVOCATION]++;
        world.values[value].effect = one_in(TAPE_FAULT, 2) ? EFFECT_EXIT : EFFECT_HANG;
    }
}

void events_revoke(uint32_t value, enum effect effect)
{
    trace("the stable value %u stops working", value);
    world.counts[COUNT_OUTAGE]++;
    world.values[value].effect = effect;
    for (uint32_t i = 0; i < world.instances_count; i++) {
        struct instance *instance = &world.instances[i];
        if (instance->phase >= PHASE_STARTING &&
            document_has(&world.versions[instance->loaded], value)) {
            program_exit(instance);
        }
    }
}

static void revoke_stable(void)
{
    const uint32_t value = world.versions[world.status.stable].values[setting_draw()];

    if (world.values[value].effect == EFFECT_NONE) {
        events_revoke(value, one_in(TAPE_FAULT, 2) ? EFFECT_EXIT : EFFECT_HANG);
    }
}

static void write_greedy(void)
{
    const uint32_t value = value_new(EFFECT_NONE);

    trace("the value %u exhausts the database", value);
    world.is_database_small = true;
    world.values[value].sharing =
        one_in(TAPE_CLIENT, 3) ? SHARING_OVERLOADS : SHARING_TAKES_CONNECTIONS;
    value_write(setting_draw(), value);
}

/* -- operators -- */

static bool hurry_draw(void)
{
    return one_in(TAPE_MEMBER, 5);
}

static void promote(void)
{
    (void)cluster_control(SM_APP_PROMOTE, 0, false);
}

static void promote_all(void)
{
    (void)cluster_control(SM_APP_PROMOTE_ALL, 0, hurry_draw());
}

static void abort_rollout(void)
{
    (void)cluster_control(SM_APP_ABORT, 0, false);
}

static void retry(void)
{
    (void)cluster_control(SM_APP_RETRY, 0, false);
}

static void roll_back(void)
{
    const uint32_t number =
        one_in(TAPE_MEMBER, 2) ? 1 + draw(TAPE_MEMBER, world.versions_count) : 0;

    (void)cluster_control(SM_APP_ROLLBACK, number, hurry_draw());
}

static void freeze_or_lift(void)
{
    cluster_freeze(!world.is_frozen || one_in(TAPE_MEMBER, 4));
}

static void hotfix(void)
{
    const uint32_t value = value_new(EFFECT_NONE);

    cluster_hotfix(setting_draw(), value);
}

static void define(void)
{
    const bool removes = world.has_policy && one_in(TAPE_MEMBER, 4);

    world.counts[COUNT_POLICY_REMOVAL] += removes;
    cluster_define(!removes);
}

static void back_up_or_restore(void)
{
    if (one_in(TAPE_MEMBER, 2)) {
        cluster_back_up();
    } else {

        cluster_restore();
    }
}

/* -- instances -- */

/* Returns an instance whose program runs, or NULL. In a large fleet, a uniform choice would rarely hit a canary. */
static struct instance *victim_draw(void)
{
    const bool wants_canary = one_in(TAPE_FAULT, 3);
    const uint32_t first = draw(TAPE_FAULT, world.instances_count);

    for (uint32_t i = 0; i < world.instances_count; i++) {
        struct instance *instance = &world.instances[(first + i) % world.instances_count];
        if (instance->phase >= PHASE_STARTING &&
            (!wants_canary || instance->wrapper.offer.is_candidate)) {
            return instance;
        }
    }
    return NULL;
}

static void evict(struct instance *instance)
{
    world.counts[COUNT_EVICTION]++;
    supervisor_stop(instance, true);
}

static void kill_instance(struct instance *instance)
{
    supervisor_stop(instance, false);
}

static void sicken(struct instance *instance)
{
    trace("%s: is sick with every version", instance->name);
    world.counts[COUNT_SICKNESS]++;
    oracles_on_trouble(instance);
    instance->sick_until_ms = world.now_ms + TICK_MS + draw(TAPE_FAULT, SICK_MS_MAX);
}

static void scale(void)
{
    supervisor_scale(
        1 + draw(TAPE_FAULT, (uint32_t)rk_min_u64(FLEET_MAX, world.knobs.fleet_count * 3 / 2 + 1)));
}

/* -- the choice -- */

static const struct event {
    uint32_t weight;
    uint32_t rarity; /* one run in so many has the event */
    void (*happen)(void);
    void (*strike)(struct instance *instance);
} events[] = {
    {0, 1, NULL, NULL},
    {8, 1, write_good, NULL},
    {6, 1, write_any, NULL},
    {60, 10, write_good, NULL},
    {6, 4, write_half, NULL},
    {3, 5, write_greedy, NULL},
    {3, 2, revert, NULL},
    {12, 2, revoke_old, NULL},
    {1, 5, revoke_stable, NULL},
    {10, 1, promote, NULL},
    {3, 3, promote_all, NULL},
    {3, 3, abort_rollout, NULL},
    {4, 3, retry, NULL},
    {6, 2, roll_back, NULL},
    {6, 4, freeze_or_lift, NULL},
    {3, 4, hotfix, NULL},
    {4, 6, define, NULL},
    {4, 4, back_up_or_restore, NULL},
    {3, 3, cluster_elect, NULL},
    {2, 4, cluster_blind, NULL},
    {4, 2, cluster_reload, NULL},
    {3, 3, scale, NULL},
    {2, 4, supervisor_redeploy, NULL},
    {8, 3, NULL, evict},
    {4, 4, NULL, kill_instance},
    {4, 4, NULL, program_exit},
    {4, 4, NULL, sicken},
};
enum { EVENTS_COUNT = sizeof(events) / sizeof(*events) };

static uint32_t weights[EVENTS_COUNT];

void events_open(void)
{
    half.value = 0;
    weights[0] = 200U << draw(TAPE_KNOB, 3); /* of a tick without an event */
    for (uint32_t i = 1; i < EVENTS_COUNT; i++) {
        weights[i] = one_in(TAPE_KNOB, events[i].rarity) ? events[i].weight : 0;
    }
}

/* The events have a lane of their own, so that shrinking can remove one without shifting the others. */
void events_tick(void)
{
    const struct event *event = &events[tape_pick(world.tape, TAPE_DISK, weights, EVENTS_COUNT)];
    struct instance *victim = event->strike != NULL ? victim_draw() : NULL;

    if (victim != NULL) {
        event->strike(victim);
    } else if (event->happen != NULL) {
        event->happen();
    }
}
