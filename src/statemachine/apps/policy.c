/* policy.c -- validates and encodes rollout policies.
 *
 *   amount   u8 unit, u32 value
 *   steps    u8 count, and for each an amount, followed by u32 bake_ms if STEP_HAS_BAKE is added to its unit
 *   value    an amount for SM_POLICY_AMOUNT, and otherwise a u32
 *   policy   steps; unless there are none: the value of each field without a tag, and then the tail
 *   tail     u8 tag and value of each other field that differs from its default, by ascending tag
 */
#include "statemachine/apps/policy.h"

#include "base/assert.h"
#include "base/equal.h"
#include "registry/check.h"
#include "statemachine/apps/record.h"

enum { STEP_HAS_BAKE = 4 };

#define FIELD(flag, name, member, type, tag, default_value, min, max, range) \
    {name,                                                                   \
     name " must be " range,                                                 \
     offsetof(struct sm_app_policy, member),                                 \
     SM_POLICY_##type,                                                       \
     tag,                                                                    \
     default_value,                                                          \
     min,                                                                    \
     max},
const struct sm_policy_field sm_policy_fields[] = {SM_POLICY_FIELDS(FIELD){.name = NULL}};
#undef FIELD

static struct sm_app_amount default_of(const struct sm_policy_field *field)
{
    const bool is_percent = field->type == SM_POLICY_PERCENT || field->type == SM_POLICY_AMOUNT;

    return (struct sm_app_amount){is_percent ? SM_APP_PERCENT : SM_APP_INSTANCES,
                                  field->default_value};
}

struct sm_app_amount sm_policy_get(const struct sm_policy_field *field, const void *policy)
{
    const void *member = (const char *)policy + field->offset;

    if (field->type == SM_POLICY_AMOUNT) {
        return *(const struct sm_app_amount *)member;
    }
    const uint64_t number = *(const uint64_t *)member;
    return (struct sm_app_amount){default_of(field).unit,
                                  number < UINT32_MAX ? (uint32_t)number : UINT32_MAX};
}

bool sm_policy_set(const struct sm_policy_field *field, void *policy, struct sm_app_amount value)
{
    void *member = (char *)policy + field->offset;

    if (field->type == SM_POLICY_AMOUNT) {
        *(struct sm_app_amount *)member = value;
        return true;
    }
    *(uint64_t *)member = value.value;
    return value.unit == default_of(field).unit;
}

struct sm_app_policy sm_app_policy_default(void)
{
    struct sm_app_policy policy = {.steps.count = 0};

    for (const struct sm_policy_field *field = sm_policy_fields; field->name != NULL; field++) {
        (void)sm_policy_set(field, &policy, default_of(field));
    }
    return policy;
}

/* -- validation -- */

static bool is_quantity(struct sm_app_amount amount, uint32_t min, uint32_t max)
{
    return amount.unit != SM_APP_PAUSE && amount.value >= min &&
           amount.value <= (amount.unit == SM_APP_PERCENT ? 100 : max);
}

static bool is_in_range(const struct sm_policy_field *field, struct sm_app_amount value)
{
    return field->type == SM_POLICY_AMOUNT ? is_quantity(value, field->min, field->max)
                                           : value.value >= field->min && value.value <= field->max;
}

static const char *steps_problem(const struct sm_app_steps *steps)
{
    uint32_t previous[SM_APP_PAUSE] = {0};

    if (steps->count == 0 || steps->count > SM_APP_STEPS_MAX) {
        return "Steps must have 1 to 16 items";
    }
    for (uint32_t i = 0; i < steps->count; i++) {
        const struct sm_app_amount step = steps->items[i];
        if (steps->has_bake[i] && step.unit == SM_APP_PAUSE) {
            return "a pause in Steps cannot have a bake time";
        }
        if (steps->has_bake[i] && steps->bakes_ms[i] > SM_APP_POLICY_MS_MAX) {
            return "a bake time in Steps must be at most 168h";
        }
        if (step.unit == SM_APP_PAUSE && step.value == 0) {
            continue;
        }
        if (!is_quantity(step, 1, SM_APP_AMOUNT_MAX)) {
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
    for (const struct sm_policy_field *field = sm_policy_fields; field->name != NULL; field++) {
        if (!is_in_range(field, sm_policy_get(field, policy))) {
            return field->problem;
        }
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
        rk_buf_append_byte(
            out, (uint8_t)(steps->items[i].unit | (steps->has_bake[i] ? STEP_HAS_BAKE : 0)));
        rk_write_u32(out, steps->items[i].value);
        if (steps->has_bake[i]) {
            rk_write_u32(out, steps->bakes_ms[i]);
        }
    }
}

void sm_app_steps_read(struct rk_reader *in, struct sm_app_steps *ret)
{
    ret->count = rk_read_u8(in, 0, SM_APP_STEPS_MAX);
    for (uint32_t i = 0; i < ret->count; i++) {
        const uint8_t unit = rk_read_u8(in, 0, STEP_HAS_BAKE | SM_APP_PERCENT);
        ret->items[i].unit = (enum sm_app_unit)(unit & ~STEP_HAS_BAKE);
        ret->items[i].value = rk_read_u32(in, 0, SM_APP_AMOUNT_MAX);
        ret->has_bake[i] = (unit & STEP_HAS_BAKE) != 0;
        ret->bakes_ms[i] = ret->has_bake[i] ? rk_read_u32(in, 0, SM_APP_POLICY_MS_MAX) : 0;
        if (ret->items[i].unit > SM_APP_PAUSE) {
            ret->items[i].unit = SM_APP_PAUSE;
            in->has_failed = true;
        }
    }
}

bool sm_policy_is_explicit(const struct sm_policy_field *field, struct sm_app_amount value)
{
    return field->tag == 0 || value.unit != default_of(field).unit ||
           value.value != field->default_value;
}

void sm_policy_fields_write(const struct sm_policy_field *fields, const void *policy,
                            struct rk_buf *out)
{
    for (const struct sm_policy_field *field = fields; field->name != NULL; field++) {
        const struct sm_app_amount value = sm_policy_get(field, policy);
        if (!sm_policy_is_explicit(field, value)) {
            continue;
        }
        if (field->tag != 0) {
            rk_buf_append_byte(out, field->tag);
        }
        if (field->type == SM_POLICY_AMOUNT) {
            amount_write(out, value);
        } else {
            rk_write_u32(out, value.value);
        }
    }
}

static bool tag_take(struct rk_reader *in, uint8_t tag)
{
    return in->rest.size > 0 && in->rest.data[0] == tag && rk_read_u8(in, tag, tag) == tag;
}

void sm_policy_fields_read(const struct sm_policy_field *fields, void *policy, struct rk_reader *in)
{
    for (const struct sm_policy_field *field = fields; field->name != NULL; field++) {
        struct sm_app_amount value = default_of(field);
        if (field->tag == 0 || tag_take(in, field->tag)) {
            if (field->type == SM_POLICY_AMOUNT) {
                value = amount_read(in);
            } else {
                value.value = rk_read_u32(in, 0, UINT32_MAX);
            }
            in->has_failed |= !is_in_range(field, value) || !sm_policy_is_explicit(field, value);
        }
        (void)sm_policy_set(field, policy, value);
    }
    in->has_failed |= in->rest.size > 0; /* a tag is unknown, repeated or out of order */
}

void sm_app_policy_write(struct rk_buf *out, const struct sm_app_policy *policy)
{
    sm_app_steps_write(out, &policy->steps);
    if (policy->steps.count > 0) {
        sm_policy_fields_write(sm_policy_fields, policy, out);
    }
}

void sm_app_policy_read(struct rk_reader *in, struct sm_app_policy *ret)
{
    *ret = sm_app_policy_default();
    sm_app_steps_read(in, &ret->steps);
    if (ret->steps.count > 0) {
        sm_policy_fields_read(sm_policy_fields, ret, in);
    }
}
