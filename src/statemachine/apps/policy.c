/* policy.c -- validates and encodes rollout policies.
 *
 *   amount   u8 unit, u32 value
 *   steps    u8 count, amounts
 *   policy   steps; unless there are none: u32 bake_ms, u32 ready_timeout_ms, max_failures, max_unavailable
 */
#include "base/assert.h"
#include "base/equal.h"
#include "registry/check.h"
#include "statemachine/apps/record.h"

struct sm_app_policy sm_app_policy_default(void)
{
    return (struct sm_app_policy){.bake_ms = 30000,
                                  .ready_timeout_ms = 60000,
                                  .max_failures = {.unit = SM_APP_PERCENT, .value = 5},
                                  .max_unavailable = {.unit = SM_APP_PERCENT, .value = 25}};
}

static bool is_quantity(struct sm_app_amount amount, uint32_t min)
{
    return amount.unit != SM_APP_PAUSE && amount.value >= min &&
           amount.value <= (amount.unit == SM_APP_PERCENT ? 100 : SM_APP_AMOUNT_MAX);
}

static const char *steps_problem(const struct sm_app_steps *steps)
{
    uint32_t previous[SM_APP_PAUSE] = {0};

    if (steps->count == 0 || steps->count > SM_APP_STEPS_MAX) {
        return "Steps must have 1 to 16 items";
    }
    for (uint32_t i = 0; i < steps->count; i++) {
        const struct sm_app_amount step = steps->items[i];
        if (step.unit == SM_APP_PAUSE && step.value == 0) {
            continue;
        }
        if (!is_quantity(step, 1)) {
            return "each of the Steps must be 1 to 1000000 instances, 1% to 100%, or pause";
        }
        if (step.value < previous[step.unit]) {
            return "Steps must not decrease, because each includes the instances of the earlier "
                   "ones";
        }
        previous[step.unit] = step.value;
    }
    return NULL;
}

const char *sm_app_policy_problem(const struct sm_app_policy *policy)
{
    if (policy->bake_ms > SM_APP_POLICY_MS_MAX) {
        return "Bake must be at most 168h";
    }
    if (policy->ready_timeout_ms == 0 || policy->ready_timeout_ms > SM_APP_POLICY_MS_MAX) {
        return "ReadyTimeout must be between 1ms and 168h";
    }
    if (!is_quantity(policy->max_failures, 0)) {
        return "MaxFailures must be 0 to 1000000 instances, or 0% to 100%";
    }
    if (!is_quantity(policy->max_unavailable, 1)) {
        return "MaxUnavailable must be 1 to 1000000 instances, or 1% to 100%";
    }
    return steps_problem(&policy->steps);
}

/* -- text -- */

bool sm_app_amount_parse(struct rk_bytes text, struct sm_app_amount *ret)
{
    enum { DIGITS_MAX = 9 };
    const bool is_percent = text.size > 0 && text.data[text.size - 1] == '%';
    const uint32_t digits = text.size - is_percent;
    uint32_t value = 0;

    if (rk_bytes_equal(text, REGISTRY_BYTES("pause"))) {
        *ret = (struct sm_app_amount){.unit = SM_APP_PAUSE};
        return true;
    }
    if (digits == 0 || digits > DIGITS_MAX) {
        return false;
    }
    for (uint32_t i = 0; i < digits; i++) {
        if (text.data[i] < '0' || text.data[i] > '9') {
            return false;
        }
        value = value * 10 + (uint32_t)(text.data[i] - '0');
    }
    *ret = (struct sm_app_amount){.unit = is_percent ? SM_APP_PERCENT : SM_APP_INSTANCES,
                                  .value = value};
    return true;
}

void sm_app_amount_format(struct sm_app_amount amount, char text[SM_APP_AMOUNT_TEXT_SIZE])
{
    char digits[RK_U64_DIGITS_MAX];
    const uint32_t size = rk_u64_write(amount.value, digits);

    if (amount.unit == SM_APP_PAUSE) {
        memcpy(text, "pause", sizeof("pause"));
        return;
    }
    memcpy(text, digits, size);
    text[size] = amount.unit == SM_APP_PERCENT ? '%' : '\0';
    text[size + 1] = '\0';
}

/* -- encoding -- */

static void amount_write(struct rk_buf *out, struct sm_app_amount amount)
{
    rk_buf_append_byte(out, (uint8_t)amount.unit);
    rk_write_u32(out, amount.value);
}

static struct sm_app_amount amount_read(struct rk_reader *in)
{
    const enum sm_app_unit unit = (enum sm_app_unit)rk_read_u8(in, 0, SM_APP_PAUSE);

    return (struct sm_app_amount){.unit = unit, .value = rk_read_u32(in, 0, SM_APP_AMOUNT_MAX)};
}

void sm_app_steps_write(struct rk_buf *out, const struct sm_app_steps *steps)
{
    RK_ASSERT(steps->count <= SM_APP_STEPS_MAX);
    rk_buf_append_byte(out, (uint8_t)steps->count);
    for (uint32_t i = 0; i < steps->count; i++) {
        amount_write(out, steps->items[i]);
    }
}

void sm_app_steps_read(struct rk_reader *in, struct sm_app_steps *ret)
{
    ret->count = rk_read_u8(in, 0, SM_APP_STEPS_MAX);
    for (uint32_t i = 0; i < ret->count; i++) {
        ret->items[i] = amount_read(in);
    }
}

void sm_app_policy_write(struct rk_buf *out, const struct sm_app_policy *policy)
{
    sm_app_steps_write(out, &policy->steps);
    if (policy->steps.count > 0) {
        rk_write_u32(out, (uint32_t)policy->bake_ms);
        rk_write_u32(out, (uint32_t)policy->ready_timeout_ms);
        amount_write(out, policy->max_failures);
        amount_write(out, policy->max_unavailable);
    }
}

void sm_app_policy_read(struct rk_reader *in, struct sm_app_policy *ret)
{
    *ret = sm_app_policy_default();
    sm_app_steps_read(in, &ret->steps);
    if (ret->steps.count > 0) {
        ret->bake_ms = rk_read_u32(in, 0, SM_APP_POLICY_MS_MAX);
        ret->ready_timeout_ms = rk_read_u32(in, 1, SM_APP_POLICY_MS_MAX);
        ret->max_failures = amount_read(in);
        ret->max_unavailable = amount_read(in);
    }
}
