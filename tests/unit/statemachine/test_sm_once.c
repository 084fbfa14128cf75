/* How clients share the idempotency keys. */
#include "base/feature_levels.h"
#include "statemachine/once.h"

#include "statemachine/image/image.h"
#include "support/run.h"
#include "unit/statemachine/sm_fixture.h"

enum { WINDOW_MS = 1000, GREEDY = 7, MODEST = 3, SHARE_OF_ONE = 58254 };

static enum sm_reason use_key(uint8_t address, uint32_t key)
{
    const uint8_t client[SM_ONCE_CLIENT_SIZE] = {SM_ONCE_CLIENT_ADDRESS, address};
    struct rk_buf inner;

    rk_buf_init(&inner, 64);
    sm_command_encode(&(struct sm_command){.type = SM_COMMAND_KV_DELETE_PREFIX}, &inner);
    const struct sm_command command = {
        .type = SM_COMMAND_ONCE,
        .once = {.client = {.data = client, .size = sizeof(client)},
                 .token = {.data = (const uint8_t *)&key, .size = sizeof(key)},
                 .window_ms = WINDOW_MS,
                 .command = rk_buf_bytes(&inner)}};
    const enum sm_reason reason = sm_do(sm, ++last_index, &command).reason;
    rk_buf_done(&inner);
    return reason;
}

static void reload(void)
{
    const struct sm_root root = sm_publish(sm);
    struct sm_image_reader *reader = sm_image_reader_new();
    struct sm_image_writer writer;
    struct rk_buf body;
    uint8_t type = 0;

    rk_buf_init(&body, SM_IMAGE_RECORD_SIZE_MAX);
    sm_image_writer_init(&writer, &root);
    while (sm_image_write(&writer, &body, &type)) {
        ck_assert_int_eq(sm_image_read(reader, type, rk_buf_bytes(&body)), RK_OK);
        rk_buf_reset(&body);
    }
    sm_free(sm);
    ck_assert_int_eq(sm_image_finish(reader, &sm), RK_OK);
    sm_image_reader_free(reader);
    rk_buf_done(&body);
}

static void expect_heaviest(uint8_t address, uint64_t keys_count)
{
    const struct sm_root root = sm_view(sm);
    const struct sm_once_usage usage = sm_once_usage(&root);

    ck_assert_uint_eq(usage.client_keys_count, keys_count);
    ck_assert_uint_eq(usage.client.data[1], address);
}

static void setup(void)
{
    state_open_timed();
    (void)sm_do(sm, ++last_index,
                &(struct sm_command){.type = SM_COMMAND_FEATURE_LEVEL,
                                     .feature_level.level = RK_FEATURE_LEVEL_MAX});
}

/* The exact number is part of feature level 12. */
START_TEST(only_the_client_with_most_keys_is_refused)
{
    uint32_t count = 0;

    while (use_key(GREEDY, count) == SM_DONE) {
        count++;
    }
    ck_assert_uint_eq(count, SHARE_OF_ONE);
    ck_assert_int_eq(use_key(MODEST, count), SM_DONE);
    ck_assert_int_eq(use_key(GREEDY, count + 1), SM_TOO_MANY_TOKENS);
    ck_assert_int_eq(use_key(GREEDY, 0), SM_DONE);
    expect_heaviest(GREEDY, count);
}
END_TEST

START_TEST(shares_survive_a_snapshot_and_end_with_their_keys)
{
    for (uint32_t key = 0; key < 5; key++) {
        sm_now_ms = key < 3 ? 1000 : 5000;
        ck_assert_int_eq(use_key(key < 3 ? GREEDY : MODEST, key), SM_DONE);
    }
    reload();
    expect_heaviest(GREEDY, 3);
    (void)expire();
    expect_heaviest(MODEST, 2);
}
END_TEST

TEST_SUITE(sm_once)
{
    tcase_add_checked_fixture(tcase, setup, state_close);
    tcase_add_test(tcase, only_the_client_with_most_keys_is_refused);
    tcase_add_test(tcase, shares_survive_a_snapshot_and_end_with_their_keys);
}
