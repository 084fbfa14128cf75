/* The cluster's feature level in the state, its digest and its image. */
#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "base/heap.h"
#include "statemachine/image/image.h"
#include "statemachine/levels.h"
#include "support/run.h"
#include "support/sm_commands.h"

static struct sm *sm;
static struct rk_buf buf;

static void setup(void)
{
    sm = sm_new();
    rk_buf_init(&buf, RK_COMMAND_SIZE_MAX);
}

static void teardown(void)
{
    sm_free(sm);
    rk_buf_done(&buf);
}

static void raise(raft_index index, uint32_t level)
{
    (void)sm_do(
        sm, index,
        &(struct sm_command){.type = SM_COMMAND_FEATURE_LEVEL, .feature_level.level = level});
}

static struct sm_command_put put_of(const char *key)
{
    return (struct sm_command_put){.key = bytes_of(key), .value = bytes_of("v")};
}

static uint64_t digest(void)
{
    const struct sm_root root = sm_publish(sm);
    return sm_digest(&root);
}

START_TEST(the_level_rises_and_never_falls)
{
    ck_assert_uint_eq(sm_feature_level(sm), SM_FIRST_LEVEL);
    raise(1, 3);
    ck_assert_uint_eq(sm_feature_level(sm), 3);
    raise(2, 2);
    ck_assert_uint_eq(sm_feature_level(sm), 3);
}
END_TEST

/* Pitfall 141: members of both versions compare digests while they are upgraded. */
START_TEST(at_the_first_level_the_digest_is_as_before_there_were_levels)
{
    const struct sm_command_put put = put_of("k");

    (void)sm_do_put(sm, 1, &put);
    ck_assert_uint_eq(digest(), UINT64_C(16260633181145784891));
}
END_TEST

START_TEST(the_level_is_in_the_digest)
{
    struct sm *other = sm_new();

    raise(1, 2);
    sm_skip(other, &(struct sm_place){.term = 1, .index = 1});
    const struct sm_root root = sm_publish(other);
    ck_assert_uint_ne(digest(), sm_digest(&root));
    sm_free(other);
}
END_TEST

static uint32_t bit(uint8_t type)
{
    return UINT32_C(1) << type;
}

/* The records of the state, read back; NULL: refused. *ret_types has a bit for each type. */
static struct sm *read_back(uint32_t *ret_types)
{
    const struct sm_root root = sm_publish(sm);
    struct sm_image_reader *reader = sm_image_reader_new();
    struct sm_image_writer writer;
    struct sm *back = NULL;
    enum rk_status status = RK_OK;
    uint8_t type = 0;

    sm_image_writer_init(&writer, &root);
    rk_buf_reset(&buf);
    *ret_types = 0;
    while (status == RK_OK && sm_image_write(&writer, &buf, &type)) {
        *ret_types |= bit(type);
        status = sm_image_read(reader, type, rk_buf_bytes(&buf));
        rk_buf_reset(&buf);
    }
    if (status == RK_OK) {
        status = sm_image_finish(reader, &back);
    }
    ck_assert(status == RK_OK || back == NULL);
    sm_image_reader_free(reader);
    return back;
}

START_TEST(the_level_goes_with_the_image)
{
    const struct sm_command_put put = put_of("k");
    uint32_t types = 0;

    raise(1, 2);
    (void)sm_do_put(sm, 2, &put);
    struct sm *back = read_back(&types);
    ck_assert_ptr_nonnull(back);
    ck_assert_uint_ne(types & bit(SM_IMAGE_FEATURE_LEVEL), 0);
    ck_assert_uint_eq(sm_feature_level(back), 2);
    sm_free(back);
}
END_TEST

/* So that a member that is not upgraded yet can read it. */
START_TEST(at_the_first_level_the_image_does_not_speak_of_it)
{
    const struct sm_command_put put = put_of("k");
    uint32_t types = 0;

    (void)sm_do_put(sm, 1, &put);
    struct sm *back = read_back(&types);
    ck_assert_ptr_nonnull(back);
    ck_assert_uint_eq(types, bit(SM_IMAGE_NUMBERS) | bit(SM_IMAGE_KV));
    ck_assert_uint_eq(sm_feature_level(back), SM_FIRST_LEVEL);
    sm_free(back);
}
END_TEST

TEST_SUITE(feature)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, the_level_rises_and_never_falls);
    tcase_add_test(tcase, at_the_first_level_the_digest_is_as_before_there_were_levels);
    tcase_add_test(tcase, the_level_is_in_the_digest);
    tcase_add_test(tcase, the_level_goes_with_the_image);
    tcase_add_test(tcase, at_the_first_level_the_image_does_not_speak_of_it);
}
