/* Reading cgroup quotas from a fake cgroup tree. */
#include "base/os/cgroup.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "support/run.h"
#include "support/test_dir.h"

static char directory[] = "cpu-quota-XXXXXX";

static void setup(void)
{
    ck_assert_ptr_nonnull(mkdtemp(directory));
    ck_assert_int_eq(chdir(directory), 0);
    ck_assert(mkdir("a", 0700) == 0 && mkdir("a/b", 0700) == 0 && mkdir("cpu", 0700) == 0);
}

static void teardown(void)
{
    ck_assert_int_eq(chdir(".."), 0);
    test_dir_remove(directory);
}

static uint32_t cores_with(const char *path, const char *text)
{
    FILE *file = fopen(path, "we");

    ck_assert(file != NULL && fputs(text, file) >= 0 && fclose(file) == 0);
    return rk_cpu_quota_read("groups", ".");
}

START_TEST(what_cannot_be_read_sets_none)
{
    ck_assert_uint_eq(rk_cpu_quota_read("groups", "."), RK_CPU_QUOTA_NONE);
    ck_assert_uint_eq(cores_with("groups", "nonsense\n\n0::/gone\n"), RK_CPU_QUOTA_NONE);
    ck_assert_uint_eq(cores_with("cpu.max", "50000\n"), RK_CPU_QUOTA_NONE);
    ck_assert_uint_eq(cores_with("cpu.max", "50000 0\n"), RK_CPU_QUOTA_NONE);
}
END_TEST

START_TEST(own_group_and_those_above_count)
{
    ck_assert_uint_eq(cores_with("groups", "0::/a/b\n"), RK_CPU_QUOTA_NONE);
    ck_assert_uint_eq(cores_with("a/b/cpu.max", "max 100000\n"), RK_CPU_QUOTA_NONE);
    ck_assert_uint_eq(cores_with("a/cpu.max", "250000 100000\n"), 3);
    ck_assert_uint_eq(cores_with("a/b/cpu.max", "800000 100000\n"), 3);
    ck_assert_uint_eq(cores_with("a/b/cpu.max", "50000 100000\n"), 1);
}
END_TEST

START_TEST(container_sees_its_quota_at_the_root)
{
    ck_assert_uint_eq(cores_with("groups", "0::/\n"), RK_CPU_QUOTA_NONE);
    ck_assert_uint_eq(cores_with("cpu.max", "200000 100000\n"), 2);
}
END_TEST

START_TEST(version_1_is_read_too)
{
    ck_assert_uint_eq(cores_with("groups", "3:cpu,cpuacct:/docker/1f\n"), RK_CPU_QUOTA_NONE);
    ck_assert_uint_eq(cores_with("cpu/cpu.cfs_period_us", "10000\n"), RK_CPU_QUOTA_NONE);
    ck_assert_uint_eq(cores_with("cpu/cpu.cfs_quota_us", "-1\n"), RK_CPU_QUOTA_NONE);
    ck_assert_uint_eq(cores_with("cpu/cpu.cfs_quota_us", "50000\n"), 5);
}
END_TEST

START_TEST(groups_of_other_controllers_are_ignored)
{
    ck_assert_int_eq(mkdir("cpu/a", 0700), 0);
    ck_assert_uint_eq(cores_with("groups", "4:cpuset:/a\n3:cpu:/\n"), RK_CPU_QUOTA_NONE);
    ck_assert_uint_eq(cores_with("cpu/a/cpu.cfs_period_us", "10000\n"), RK_CPU_QUOTA_NONE);
    ck_assert_uint_eq(cores_with("cpu/a/cpu.cfs_quota_us", "20000\n"), RK_CPU_QUOTA_NONE);
    ck_assert_uint_eq(cores_with("groups", "3:cpuacct,cpu:/a\n"), 2);
}
END_TEST

static uint64_t memory_with(const char *path, const char *text)
{
    (void)cores_with(path, text);
    return rk_cgroup_memory_read("groups", ".");
}

START_TEST(smallest_memory_limit_along_the_path_counts)
{
    ck_assert_uint_eq(memory_with("groups", "0::/a/b\n"), UINT64_MAX);
    ck_assert_uint_eq(memory_with("a/b/memory.max", "max\n"), UINT64_MAX);
    ck_assert_uint_eq(memory_with("a/memory.max", "8589934592\n"), UINT64_C(8) << 30);
    ck_assert_uint_eq(memory_with("a/b/memory.high", "4096\n"), 4096);
}
END_TEST

START_TEST(memory_limit_of_version_1_is_read)
{
    ck_assert_int_eq(mkdir("memory", 0700), 0);
    ck_assert_uint_eq(memory_with("groups", "3:cpu:/\n"), UINT64_MAX);
    ck_assert_uint_eq(memory_with("memory/memory.limit_in_bytes", "8192\n"), UINT64_MAX);
    ck_assert_uint_eq(memory_with("groups", "3:cpu:/\n4:memory:/docker/1f\n"), 8192);
}
END_TEST

TEST_SUITE(cgroup)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, what_cannot_be_read_sets_none);
    tcase_add_test(tcase, own_group_and_those_above_count);
    tcase_add_test(tcase, container_sees_its_quota_at_the_root);
    tcase_add_test(tcase, version_1_is_read_too);
    tcase_add_test(tcase, groups_of_other_controllers_are_ignored);
    tcase_add_test(tcase, smallest_memory_limit_along_the_path_counts);
    tcase_add_test(tcase, memory_limit_of_version_1_is_read);
}
