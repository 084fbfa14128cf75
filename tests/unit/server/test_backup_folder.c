/* Which backups backup_folder_prune() deletes. */
#include "server/backup_folder.h"

#include <fcntl.h>
#include <limits.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/log.h"
#include "storage/files.h"
#include "support/run.h"
#include "support/test_dir.h"

enum { HOUR_MS = 3600 * 1000, DISK_BLOCKS = 1 << 20 };

static char directory[TEST_DIR_SIZE];
static struct backup_folder folder;
static struct backup_folder undos;
static bool is_disk_full;

/* Replaces the C library's function, so that the free space of the machine does not matter. */
int statvfs(const char *restrict file, struct statvfs *restrict buf)
{
    (void)file;
    *buf = (struct statvfs){
        .f_frsize = 4096, .f_blocks = DISK_BLOCKS, .f_bavail = is_disk_full ? 0 : DISK_BLOCKS};
    return 0;
}

/* The time is between two seconds, whereas the name of a file has only the second. */
static void setup(void)
{
    rk_log_set_level(RK_LOG_ERROR);
    test_dir_make(directory);
    folder = (struct backup_folder){
        .path = directory,
        .keep_count = 3,
        .interval_ms = HOUR_MS,
        .about = {.cluster_id = "0123abcd", .node = "n1", .made_ms = 1800000000500}};
    undos = folder;
    undos.is_undo = true;
    is_disk_full = false;
}

static void teardown(void)
{
    test_dir_remove(directory);
}

static const char *path_of(const struct backup_folder *kind, int64_t age_hours)
{
    static char path[PATH_MAX];

    return backup_folder_path(kind, kind->about.made_ms - (uint64_t)(age_hours * HOUR_MS), path);
}

/* Creates a file for each hour of age from `newest` to `oldest`. */
static void backups_make(const struct backup_folder *kind, int64_t newest, int64_t oldest)
{
    for (int64_t age = newest; age <= oldest; age++) {
        const int fd = open(path_of(kind, age), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
        ck_assert_int_ge(fd, 0);
        ck_assert_int_eq(close(fd), 0);
    }
}

/* Returns the ages of the files, up to nine hours, as digits. */
static const char *ages_of(const struct backup_folder *kind)
{
    static char ages[11];
    size_t count = 0;

    for (int64_t age = 0; age <= 9; age++) {
        if (files_exists(path_of(kind, age))) {
            ages[count++] = (char)('0' + age);
        }
    }
    ages[count] = '\0';
    return ages;
}

static void prune_leaves(const char *ages)
{
    ck_assert_int_eq(backup_folder_prune(&folder), 0);
    ck_assert_str_eq(ages_of(&folder), ages);
}

START_TEST(only_backup_stays_when_the_next_one_would_lack_room)
{
    is_disk_full = true;
    backups_make(&folder, 0, 0);
    prune_leaves("0");
}
END_TEST

START_TEST(lack_of_room_displaces_only_the_two_oldest)
{
    is_disk_full = true;
    folder.keep_count = 10;
    backups_make(&folder, 0, 4);
    prune_leaves("012");
}
END_TEST

START_TEST(lack_of_room_displaces_the_undo_files_between_the_first_and_the_last)
{
    is_disk_full = true;
    folder.keep_count = 10;
    backups_make(&folder, 0, 1);
    backups_make(&undos, 2, 5);
    prune_leaves("01");
    ck_assert_str_eq(ages_of(&undos), "25");
}
END_TEST

START_TEST(backups_beyond_the_count_expire_by_age)
{
    backups_make(&folder, 0, 5);
    prune_leaves("012");
}
END_TEST

START_TEST(old_backups_stay_within_the_count)
{
    backups_make(&folder, 0, 0);
    backups_make(&folder, 7, 9);
    prune_leaves("078");
}
END_TEST

START_TEST(young_backups_stay_beyond_the_count)
{
    folder.interval_ms = 2 * (uint64_t)HOUR_MS;
    backups_make(&folder, 0, 7);
    prune_leaves("012345");
}
END_TEST

START_TEST(backup_from_the_future_counts_as_the_oldest)
{
    backups_make(&folder, -1, 2);
    prune_leaves("012");
    ck_assert(!files_exists(path_of(&folder, -1)));
}
END_TEST

START_TEST(backup_that_a_restore_causes_displaces_none)
{
    is_disk_full = folder.is_extra = true;
    backups_make(&folder, 0, 5);
    prune_leaves("012345");
}
END_TEST

START_TEST(backups_of_another_cluster_stay)
{
    struct backup_folder other = folder;

    other.about.cluster_id[0] = 'f';
    is_disk_full = true;
    backups_make(&other, 1, 5);
    backups_make(&folder, 0, 0);
    prune_leaves("0");
    ck_assert_str_eq(ages_of(&other), "12345");
}
END_TEST

TEST_SUITE(backup_folder)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, only_backup_stays_when_the_next_one_would_lack_room);
    tcase_add_test(tcase, lack_of_room_displaces_only_the_two_oldest);
    tcase_add_test(tcase, lack_of_room_displaces_the_undo_files_between_the_first_and_the_last);
    tcase_add_test(tcase, backups_beyond_the_count_expire_by_age);
    tcase_add_test(tcase, old_backups_stay_within_the_count);
    tcase_add_test(tcase, young_backups_stay_beyond_the_count);
    tcase_add_test(tcase, backup_from_the_future_counts_as_the_oldest);
    tcase_add_test(tcase, backup_that_a_restore_causes_displaces_none);
    tcase_add_test(tcase, backups_of_another_cluster_stay);
}
