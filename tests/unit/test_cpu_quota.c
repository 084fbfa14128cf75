/* Quotas of control groups, in a tree of the test's own. */
#include "server/cpu_quota.h"

#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "support/run.h"

static char directory[] = "cpu-quota-XXXXXX";

static void setup(void)
{
    ck_assert_ptr_nonnull(mkdtemp(directory));
    ck_assert_int_eq(chdir(directory), 0);
    ck_assert(mkdir("a", 0700) == 0 && mkdir("a/b", 0700) == 0 && mkdir("cpu", 0700) == 0);
}

static int remove_one(const char *path, const struct stat *status, int type, struct FTW *walk)
{
    (void)status;
    (void)type;
    (void)walk;
    return remove(path);
}

static void teardown(void)
{
    ck_assert_int_eq(chdir(".."), 0);
    ck_assert_int_eq(nftw(directory, remove_one, 4, FTW_DEPTH | FTW_PHYS), 0);
}

static bool is_set_with(const char *path, const char *text)
{
    FILE *file = fopen(path, "we");

    ck_assert(file != NULL && fputs(text, file) >= 0 && fclose(file) == 0);
    return cpu_quota_is_set("groups", ".");
}

START_TEST(what_cannot_be_read_sets_none)
{
    ck_assert(!cpu_quota_is_set("groups", "."));
    ck_assert(!is_set_with("groups", "nonsense\n\n0::/gone"));
}
END_TEST

START_TEST(own_group_and_those_above_count)
{
    ck_assert(!is_set_with("groups", "0::/a/b\n"));
    ck_assert(is_set_with("a/b/cpu.max", "50000 100000\n"));
    ck_assert(!is_set_with("a/b/cpu.max", "max 100000\n"));
    ck_assert(is_set_with("a/cpu.max", "50000 100000\n"));
}
END_TEST

START_TEST(container_sees_its_quota_at_the_root)
{
    ck_assert(!is_set_with("groups", "0::/\n"));
    ck_assert(is_set_with("cpu.max", "200000 100000\n"));
}
END_TEST

START_TEST(version_1_is_read_too)
{
    ck_assert(!is_set_with("groups", "3:cpu,cpuacct:/docker/1f\n"));
    ck_assert(!is_set_with("cpu/cpu.cfs_quota_us", "-1\n"));
    ck_assert(is_set_with("cpu/cpu.cfs_quota_us", "50000\n"));
}
END_TEST

TEST_SUITE(cpu_quota)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, what_cannot_be_read_sets_none);
    tcase_add_test(tcase, own_group_and_those_above_count);
    tcase_add_test(tcase, container_sees_its_quota_at_the_root);
    tcase_add_test(tcase, version_1_is_read_too);
}
