/* Tests of the memory that a disk job owns. */
#include "node/log/disk_job.h"

#include <check.h>

#include "support/run.h"

/* The core's next step overwrites its outputs, possibly before the write is done. */
START_TEST(job_copies_the_write)
{
    const struct raft_config config = {.voters_count = 1};
    struct raft_snapshot snapshot = {.id = {.term = 1, .index = 6}};
    struct raft_entry entries[2] = {{.id = {.term = 1, .index = 7}, .config = &config},
                                    {.id = {.term = 1, .index = 8}}};
    struct raft_write write = {
        .snapshot = &snapshot, .truncate_from = 7, .entries = entries, .entries_count = 2};
    struct disk_job *job = disk_job_of_write(&write, 9);

    snapshot.id.index = 0;
    entries[0].id.index = 0;
    write.entries_count = 0;
    ck_assert_int_eq(job->type, DISK_WRITE);
    ck_assert_uint_eq(job->write_number, 9);
    ck_assert_uint_eq(job->write.truncate_from, 7);
    ck_assert_uint_eq(job->write.entries_count, 2);
    ck_assert_uint_eq(job->write.entries[0].id.index, 7);
    ck_assert_ptr_null(job->write.entries[0].config);
    ck_assert_uint_eq(job->write.snapshot->id.index, 6);
    disk_job_free(job);
}
END_TEST

/* The tail may keep its own references for longer. */
START_TEST(job_holds_blocks_until_it_is_freed)
{
    const struct raft_entry entry = {.id = {.term = 1, .index = 7}};
    const struct raft_write write = {.entries = &entry, .entries_count = 1};
    struct disk_job *job = disk_job_of_write(&write, 1);
    struct rk_buf frame;

    rk_buf_init(&frame, 16);
    rk_buf_append_text(&frame, "frame");
    struct block *block = block_take(&frame);
    job->blocks[0] = block_ref(block);
    disk_job_free(job);
    ck_assert_uint_eq(block->refs, 1);
    block_unref(block);
}
END_TEST

TEST_SUITE(disk_job)
{
    tcase_add_test(tcase, job_copies_the_write);
    tcase_add_test(tcase, job_holds_blocks_until_it_is_freed);
}
