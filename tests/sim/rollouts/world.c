/* world.c -- draws the parameters of a run, and records its trace and its violations. */
#include "sim/rollouts/world.h"

#include <stdarg.h>
#include <string.h>

#include "base/assert.h"

struct world world;

uint32_t draw(enum tape_lane lane, uint32_t bound)
{
    return tape_draw(world.tape, lane, bound);
}

bool one_in(enum tape_lane lane, uint32_t count)
{
    return tape_chance(world.tape, lane, 1000000 / count);
}

bool has_pause_from(uint32_t step)
{
    const struct sm_app_steps *steps = &world.knobs.policy.steps;

    while (step < steps->count && steps->items[step].unit != SM_APP_PAUSE) {
        step++;
    }
    return step < steps->count;
}

void trace(const char *format, ...)
{
    va_list arguments;

    if (world.is_traced) {
        printf("%7.1f ", (double)world.now_ms / 1000);
        va_start(arguments, format);
        vprintf(format, arguments);
        va_end(arguments);
        putchar('\n');
    }
}

void violation(enum guarantee guarantee, const char *format, ...)
{
    char *text = world.violations[guarantee];

    va_list arguments;

    if (text[0] == '\0') {
        va_start(arguments, format);
        (void)vsnprintf(text, sizeof(world.violations[0]), format, arguments);
        va_end(arguments);
        trace("VIOLATION: %s", text);
    }
}

/* Consumes one item of a comma-separated list. */
static struct sm_app_amount amount_next(const char **list)
{
    const struct rk_bytes text = {(const uint8_t *)*list, (uint32_t)strcspn(*list, ",")};
    struct sm_app_amount amount;
    const bool is_valid = sm_app_amount_parse(text, &amount);

    RK_ASSERT(is_valid);
    *list += text.size + (text.data[text.size] == ',');
    return amount;
}

#define ONE_OF(texts) (texts)[draw(TAPE_KNOB, sizeof(texts) / sizeof(*(texts)))]

static void policy_draw(struct sm_app_policy *policy)
{
    static const char *const all_steps[] = {"1",      "1,100%",   "1,50%,100%",    "1,pause,100%",
                                            "2,100%", "25%,100%", "10%,50%,pause", "pause,1,50%",
                                            "100%"};
    static const char *const all_unavailable[] = {"1", "25%", "25%", "2", "50%"};
    static const char *const all_failures[] = {"0", "5%", "1", "25%"};
    const char *steps = ONE_OF(all_steps);
    const char *unavailable = ONE_OF(all_unavailable);
    const char *failures = ONE_OF(all_failures);

    *policy = sm_app_policy_default();
    policy->bake_ms = 6000 + 1000 * draw(TAPE_KNOB, 5);
    policy->ready_timeout_ms = 12000 + 1000 * draw(TAPE_KNOB, 7);
    trace("--steps %s --max-unavailable %s --max-failures %s --bake %ums --ready-timeout %ums",
          steps, unavailable, failures, (unsigned)policy->bake_ms,
          (unsigned)policy->ready_timeout_ms);
    policy->max_unavailable = amount_next(&unavailable);
    policy->max_failures = amount_next(&failures);
    while (*steps != '\0') {
        policy->steps.items[policy->steps.count++] = amount_next(&steps);
    }
}

void world_begin(struct tape *tape, bool is_traced)
{
    struct knobs *knobs = &world.knobs;

    memset(&world, 0, sizeof(world));
    world.tape = tape;
    world.is_traced = is_traced;
    policy_draw(&knobs->policy);
    knobs->fleet_count = 1 + draw(TAPE_KNOB, one_in(TAPE_KNOB, 25) ? FLEET_MAX : 8);
    knobs->start_ms = TICK_MS + draw(TAPE_KNOB, START_MS_MAX / 2);
    knobs->stop_ms = draw(TAPE_KNOB, STOP_MS_MAX);
    knobs->late_ms = 1000 + draw(TAPE_KNOB, one_in(TAPE_KNOB, 3) ? 30000 : 4000);
    const uint32_t liveness_ms = 9000 + draw(TAPE_KNOB, 15000);
    knobs->liveness_ms = one_in(TAPE_KNOB, 3) ? liveness_ms : 0;
    knobs->reloads = one_in(TAPE_KNOB, 4);
    knobs->has_cache = one_in(TAPE_KNOB, 2);
    knobs->deregisters_itself = one_in(TAPE_KNOB, 5);
    knobs->keeps_names = !one_in(TAPE_KNOB, 2);
    knobs->has_slow_log = one_in(TAPE_KNOB, 2);
}
