#include "server/descriptors.h"

#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

#include "support/run.h"

/* For every descriptor limit that startup accepts, the shares add up to at most that limit. */
START_TEST(shares_fit_into_what_is_allowed)
{
    const struct options options = {.http_threads = 1 + (uint32_t)_i, .max_connections = 16384};
    const uint64_t wanted = descriptors_wanted(&options);

    for (uint64_t allowed = descriptors_needed(&options); allowed <= wanted; allowed++) {
        const struct descriptors shares = descriptors_share(&options, allowed);
        const uint64_t shards = (shares.clients_max + 255) / 256;
        const uint64_t own = 64 + 16 + 64 + 8 * (uint64_t)options.http_threads;
        ck_assert_uint_ge(shares.clients_max, 16);
        ck_assert_uint_ge(shares.peers_max, 8);
        ck_assert_uint_ge(shares.probes_max, 8);
        ck_assert_uint_le(own + shares.probes_max + 2 * shares.peers_max + shares.clients_max +
                              3 * shards,
                          allowed);
    }
}
END_TEST

START_TEST(whole_limit_gives_all_that_is_configured)
{
    const struct options options = {.http_threads = 4, .max_connections = 16384};
    const struct descriptors shares = descriptors_share(&options, descriptors_wanted(&options));

    ck_assert_uint_eq(shares.clients_max, 16384);
    ck_assert_uint_eq(shares.peers_max, 1024);
    ck_assert_uint_eq(shares.probes_max, 1024);
}
END_TEST

START_TEST(more_than_configured_is_given_to_nobody)
{
    const struct options options = {.http_threads = 1, .max_connections = 10};

    ck_assert_uint_eq(descriptors_share(&options, 1 << 20).clients_max, 10);
}
END_TEST

/* Blocks prlimit64, as the seccomp filter of a hardened service does. */
static void forbid_limits(void)
{
    struct sock_filter code[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_prlimit64, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    const struct sock_fprog filter = {.len = sizeof(code) / sizeof(code[0]), .filter = code};

    ck_assert_int_eq(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), 0);
    ck_assert_int_eq(prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter), 0);
}

START_TEST(node_starts_where_it_may_not_ask_for_its_limit)
{
    struct options options = {.http_threads = 1, .max_connections = 100};
    struct descriptors shares;
    char message[256] = "";

    forbid_limits();
    ck_assert_int_eq(descriptors_settle(&options, &shares, message, sizeof(message)), RK_OK);
    ck_assert_uint_eq(options.max_connections, 100);
}
END_TEST

TEST_SUITE(descriptors)
{
    tcase_add_loop_test(tcase, shares_fit_into_what_is_allowed, 0, 3);
    tcase_add_test(tcase, whole_limit_gives_all_that_is_configured);
    tcase_add_test(tcase, more_than_configured_is_given_to_nobody);
}

/* The tag lets a run under qemu-user, which has no seccomp, exclude this suite. */
TEST_SUITE(descriptors_seccomp)
{
    tcase_set_tags(tcase, "native");
    tcase_add_test(tcase, node_starts_where_it_may_not_ask_for_its_limit);
}
