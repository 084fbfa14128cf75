/* max-state-size and its default. */
#include "options/memory.h"

#include <sys/resource.h>

#include "options/options.h"
#include "support/run.h"

static struct options options;

/* Loads the first `count` arguments. */
static enum rk_status load(int count)
{
    static char words[][20] = {"raftkvd", "--node-id", "n1", "--max-state-size", "6GiB"};
    static char *arguments[6];
    char message[OPTIONS_MESSAGE_SIZE];

    for (int i = 0; i < count; i++) {
        arguments[i] = words[i];
    }
    return options_load(count, arguments, &options, message, sizeof(message));
}

START_TEST(state_size_defaults_to_a_third_of_the_spare_memory)
{
    ck_assert_uint_eq(options_state_size_for(1 << 30), 320 << 20);
    ck_assert_uint_eq(options_state_size_for(0), 8 << 20);
    ck_assert_int_eq(load(3), RK_OK);
    ck_assert_uint_eq(options.max_state_size,
                      options_state_size_for(options_memory_usable(options.http_threads)));
    ck_assert_int_eq(load(5), RK_OK);
    ck_assert_uint_eq(options.max_state_size, UINT64_C(6) << 30);
}
END_TEST

START_TEST(resource_limits_lower_the_usable_memory)
{
    const unsigned resource = _i == 0 ? RLIMIT_AS : RLIMIT_DATA;
    struct rlimit saved;

    const uint64_t before = options_memory_usable(1);
    ck_assert_int_eq(getrlimit(resource, &saved), 0);
    const int failed = setrlimit(resource, &(struct rlimit){before, saved.rlim_max});
    const uint64_t after = options_memory_usable(1);
    ck_assert_int_eq(setrlimit(resource, &saved) | failed, 0);
    ck_assert_uint_lt(after, before);
}
END_TEST

TEST_SUITE(options_memory)
{
    tcase_add_test(tcase, state_size_defaults_to_a_third_of_the_spare_memory);
}

/* qemu-user ignores limits on memory. */
TEST_SUITE(options_memory_limits)
{
    tcase_set_tags(tcase, "native");
    /* A sanitizer cannot allocate under such a limit: its mappings already exceed it. */
    if (!TEST_IS_SANITIZED) {
        tcase_add_loop_test(tcase, resource_limits_lower_the_usable_memory, 0, 2);
    }
}
