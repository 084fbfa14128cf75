/* The table of policy fields, and the encoding of tagged fields. */
#include "base/equal.h"
#include "statemachine/apps/apps.h"
#include "support/run.h"

#define BYTES(text) {(const uint8_t *)(text), sizeof(text) - 1}
#define FIXED       "\7\0\0\0"

struct sample {
    uint64_t fixed_ms;
    uint64_t count;
    uint64_t margin;
    struct sm_app_amount share;
};

static const struct sm_policy_field fields[] = {
    {"Fixed", "", offsetof(struct sample, fixed_ms), SM_POLICY_DURATION, 0, 7, 0, 9},
    {"Count", "", offsetof(struct sample, count), SM_POLICY_COUNT, 1, 2, 1, 6},
    {"Margin", "", offsetof(struct sample, margin), SM_POLICY_PERCENT, 2, 50, 0, 300},
    {"Share", "", offsetof(struct sample, share), SM_POLICY_AMOUNT, 3, 5, 0, 1000},
    {.name = NULL},
};

static const struct {
    struct sample sample;
    struct rk_bytes bytes;
} valid[] = {
    {{7, 2, 50, {SM_APP_PERCENT, 5}}, BYTES(FIXED)},
    {{7, 6, 50, {SM_APP_PERCENT, 5}}, BYTES(FIXED "\1\6\0\0\0")},
    {{7, 2, 50, {SM_APP_INSTANCES, 5}}, BYTES(FIXED "\3\0\5\0\0\0")},
    {{7, 1, 256, {SM_APP_PERCENT, 0}}, BYTES(FIXED "\1\1\0\0\0\2\0\1\0\0\3\1\0\0\0\0")},
};

static void expect_encoding(const struct sm_policy_field *table, const void *policy,
                            struct rk_bytes expected)
{
    struct rk_buf out;

    rk_buf_init(&out, SM_APP_RECORD_SIZE_MAX);
    sm_policy_fields_write(table, policy, &out);
    ck_assert(rk_bytes_equal(rk_buf_bytes(&out), expected));
    rk_buf_done(&out);
}

START_TEST(tail_holds_only_values_that_differ_from_their_defaults)
{
    struct rk_reader in = {.rest = valid[_i].bytes};
    struct sample decoded = {.count = 0};

    expect_encoding(fields, &valid[_i].sample, valid[_i].bytes);
    sm_policy_fields_read(fields, &decoded, &in);
    ck_assert_int_eq(rk_read_end(&in), RK_OK);
    ck_assert_mem_eq(&decoded, &valid[_i].sample, sizeof(decoded));
}
END_TEST

static const struct rk_bytes malformed[] = {
    BYTES(FIXED "\4\1\0\0\0"),           /* unknown tag */
    BYTES(FIXED "\0\1\0\0\0"),           /* tag 0 */
    BYTES(FIXED "\1\3\0\0\0\1\4\0\0\0"), /* repeated */
    BYTES(FIXED "\2\3\0\0\0\1\4\0\0\0"), /* out of order */
    BYTES(FIXED "\1\0\0\0\0"),           /* below the minimum */
    BYTES(FIXED "\1\7\0\0\0"),           /* above the maximum */
    BYTES(FIXED "\3\1\x65\0\0\0"),       /* 101% of the instances */
    BYTES(FIXED "\3\2\0\0\0\0"),         /* pause */
    BYTES(FIXED "\1\2\0\0\0"),           /* the default */
    BYTES(FIXED "\2\3\0\0"),             /* truncated */
};

START_TEST(malformed_tail_is_rejected)
{
    struct rk_reader in = {.rest = malformed[_i]};
    struct sample decoded;

    sm_policy_fields_read(fields, &decoded, &in);
    ck_assert(in.has_failed);
}
END_TEST

START_TEST(counts_and_percentages_accept_only_their_own_unit)
{
    const struct sm_app_amount value = {(enum sm_app_unit)_i, 3};
    struct sample sample;

    ck_assert(sm_policy_set(&fields[1], &sample, value) == (_i == SM_APP_INSTANCES));
    ck_assert(sm_policy_set(&fields[2], &sample, value) == (_i == SM_APP_PERCENT));
}
END_TEST

START_TEST(default_policy_has_the_bytes_of_level_9)
{
    const struct rk_bytes expected = BYTES("\x30\x75\0\0\x60\xea\0\0\1\5\0\0\0\1\x19\0\0\0");
    const struct sm_app_policy policy = sm_app_policy_default();

    expect_encoding(sm_policy_fields, &policy, expected);
}
END_TEST

START_TEST(later_rows_have_consecutive_tags)
{
    uint32_t last_tag = 0;

    for (const struct sm_policy_field *field = sm_policy_fields; field->name != NULL; field++) {
        last_tag += field - sm_policy_fields >= 4; /* the first rows are encoded by position */
        ck_assert_uint_eq(field->tag, last_tag);
        ck_assert_uint_lt(field->max, UINT32_MAX); /* larger values saturate */
    }
}
END_TEST

TEST_SUITE(app_policy)
{
    tcase_add_loop_test(tcase, tail_holds_only_values_that_differ_from_their_defaults, 0,
                        sizeof(valid) / sizeof(valid[0]));
    tcase_add_loop_test(tcase, malformed_tail_is_rejected, 0,
                        sizeof(malformed) / sizeof(malformed[0]));
    tcase_add_loop_test(tcase, counts_and_percentages_accept_only_their_own_unit, 0,
                        SM_APP_PAUSE + 1);
    tcase_add_test(tcase, default_policy_has_the_bytes_of_level_9);
    tcase_add_test(tcase, later_rows_have_consecutive_tags);
}
