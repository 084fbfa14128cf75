/* Tests of applying committed entries and publishing the state, on a leader. */
#include "node/consensus/apply.h"

#include "node/common/command_frame.h"
#include "statemachine/sm_internal.h"
#include "support/run.h"
#include "unit/node/node_fixture.h"

enum { FIRST = 2, TURNED_US = 77 }; /* entry 1 is the configuration */

static struct node *node;
static struct rk_buf on_disk; /* the entries that were dropped from memory */

static void setup(void)
{
    fixture_open();
    fixture_lead();
    node = fixture.node;
    rk_buf_init(&on_disk, 4096);
}

static void teardown(void)
{
    rk_buf_done(&on_disk);
    fixture_close();
}

static void append_put(uint32_t size, struct origin origin)
{
    static const uint8_t value[1 << 19];
    struct rk_buf frame = command_frame(&(struct sm_command){
        .type = SM_COMMAND_KV_PUT,
        .put = {.key = {.data = (const uint8_t *)"k", .size = 1},
                .value = {.data = value, .size = size}},
    });

    ck_assert_int_eq(proposals_add(&node->proposals, &frame, origin), RK_OK);
    proposals_flush(&node->proposals);
    fixture_persist();
}

static void append_puts(uint32_t count, uint32_t size)
{
    for (uint32_t i = 0; i < count; i++) {
        append_put(size, (struct origin){.type = ORIGIN_NOBODY});
    }
}

/* One follower's acknowledgment commits the entries. It does not apply them. */
static void acknowledge(const char *name, raft_index index)
{
    fixture_accept(name, index, 1);
    ck_assert_uint_ge(node->context.view.commit_index, index);
}

static void commit_all(void)
{
    acknowledge("n2", node->log.tail.last);
}

START_TEST(committed_entries_are_applied_and_published)
{
    append_puts(3, 10);
    acknowledge("n2", FIRST + 1);
    fixture_apply();

    const struct sm_root *root = root_acquire(fixture.board, 0);
    ck_assert_uint_eq(node->context.last_applied, FIRST + 1);
    ck_assert_uint_eq(root->last_applied, FIRST + 1);
    ck_assert_uint_eq(root->last_term, 1);
    root_release(fixture.board, 0);
}
END_TEST

START_TEST(run_applies_more_entries_than_are_prefetched_at_once)
{
    enum { COUNT = 2 * SM_PREFETCH_MAX + 1 };

    append_puts(COUNT, 10);
    commit_all();
    fixture_apply();
    ck_assert_uint_eq(node->context.last_applied, FIRST + COUNT - 1);
}
END_TEST

START_TEST(applied_configuration_commits_the_cluster_id)
{
    const struct membership membership = node->context.membership;

    ck_assert_int_eq(proposals_add_membership(&node->proposals, &membership), RK_OK);
    fixture_persist();
    commit_all();
    node->context.is_firm = false;
    fixture_apply();
    ck_assert(node->context.is_firm);
}
END_TEST

START_TEST(run_stops_at_its_time_limit_and_the_next_is_due)
{
    append_puts(3, 64 << 10);
    commit_all();
    fixture.look_us = NODE_APPLY_TURN_US + 1;
    fixture_apply();
    ck_assert_uint_eq(node->context.last_applied, FIRST);
    ck_assert(node->applier.is_due);

    fixture.look_us = 0;
    fixture_apply();
    ck_assert_uint_eq(node->context.last_applied, FIRST + 2);
    ck_assert(!node->applier.is_due);
}
END_TEST

static void append(const struct sm_command *command)
{
    ck_assert_uint_ne(proposals_add_own(&node->proposals, command).index, 0);
    fixture_persist();
}

START_TEST(time_limit_applies_after_each_small_command_that_may_be_slow)
{
    append(&(struct sm_command){.type = SM_COMMAND_KV_DELETE_PREFIX});
    append(&(struct sm_command){.type = SM_COMMAND_KV_DELETE_PREFIX});
    commit_all();
    fixture.look_us = NODE_APPLY_TURN_US + 1;
    fixture_apply();
    ck_assert_uint_eq(node->context.last_applied, FIRST);
    ck_assert(node->applier.is_due);
}
END_TEST

static uint64_t keys_count(void)
{
    return omap_total(sm_view(node->context.sm).kv).count;
}

/* In the first case, the node stops during the revert. */
START_TEST(large_revert_takes_several_runs_and_later_entries_wait)
{
    static const uint8_t value[1 << 19];

    append(&(struct sm_command){
        .type = SM_COMMAND_VERSIONS_CONFIG,
        .versions_config = {.fields = SM_VERSIONS_FIELD_ENABLED, .is_enabled = true}});
    for (uint8_t key = 'a'; key != 'g'; key++) {
        append(&(struct sm_command){.type = SM_COMMAND_KV_PUT,
                                    .put = {.key = {&key, 1}, .value = {value, sizeof(value)}}});
    }
    const raft_index before = node->log.tail.last;
    append(&(struct sm_command){.type = SM_COMMAND_KV_REVERT,
                                .revert = {.is_prefix = true, .to = FIRST, .guard = before}});
    append_puts(1, 10);
    commit_all();
    fixture_apply();
    ck_assert_uint_eq(node->context.published_index, before);
    ck_assert(node->applier.is_due && keys_count() == 6);
    if (_i == 1) {
        fixture_apply();
        ck_assert_uint_eq(node->context.published_index, before + 2);
        ck_assert(!node->applier.is_due && keys_count() == 1);
    }
}
END_TEST

/* -- entries that are only on disk -- */

/* Commits FIRST .. FIRST + 2, of which only the last is in memory, and starts to apply them. */
static void start_disk_read(struct origin first_origin)
{
    struct tail *tail = &node->log.tail;

    append_put(10, first_origin);
    append_puts(1, 10);
    for (raft_index index = FIRST; index <= tail->last; index++) {
        const struct rk_bytes frame = tail_get(tail, index)->frame;
        rk_buf_append(&on_disk, frame.data, frame.size);
    }
    const uint64_t chain = tail_get(tail, tail->last)->chain;
    tail_done(tail);
    tail_init(tail, node->context.view.last, chain);
    append_puts(1, 10);
    commit_all();
    fixture_apply();
}

static void finish_disk_read(enum rk_status status)
{
    ck_assert_uint_eq(fixture.jobs_count, 1);
    struct disk_job *job = fixture.jobs[--fixture.jobs_count];

    ck_assert_int_eq(job->type, DISK_READ);
    ck_assert_uint_eq(job->first, FIRST);
    ck_assert_uint_eq(job->last, FIRST + 1);
    job->status = status;
    rk_buf_append(&job->frames, on_disk.data, on_disk.size);
    node->turned_us = TURNED_US;
    node_apply_read(node, job);
    disk_job_free(job);
}

START_TEST(entries_that_are_not_in_memory_are_read_from_disk_once)
{
    static struct http_exchange exchange;
    static struct client_request write = {
        .kind = CLIENT_WRITE, .exchange = &exchange, .passed_us = 1};

    start_disk_read((struct origin){.type = ORIGIN_CLIENT, .client = &write});
    fixture_apply();
    finish_disk_read(RK_OK);
    ck_assert_uint_eq(node->context.last_applied, FIRST + 1);
    ck_assert_uint_eq(write.result.index, FIRST);
    ck_assert_uint_eq(write.passed_us, TURNED_US);

    fixture_apply();
    ck_assert_uint_eq(node->context.last_applied, FIRST + 2);
    ck_assert_uint_eq(fixture.jobs_count, 0);
    sm_result_done(&write.result);
}
END_TEST

START_TEST(read_is_ignored_if_a_snapshot_was_installed_meanwhile)
{
    start_disk_read((struct origin){.type = ORIGIN_NOBODY});
    apply_set(&node->context, (struct raft_entry_id){.term = 1, .index = FIRST + 1}, 0);
    finish_disk_read(RK_OK);
    ck_assert_uint_eq(sm_publish(node->context.sm).last_applied, FIRST - 1);
}
END_TEST

/* -- reporting -- */

static void apply_large_entries(void)
{
    append_puts(4, 1 << 19);
    commit_all();
    fixture_apply();
    apply_report(&node->applier);
}

START_TEST(core_is_told_the_last_applied_index)
{
    apply_large_entries();
    ck_assert_uint_eq(node->context.view.last_applied, FIRST + 3);
}
END_TEST

START_TEST(leader_keeps_entries_in_memory_until_all_followers_have_them)
{
    apply_large_entries();
    ck_assert_uint_le(node->log.tail.first, FIRST);
    acknowledge("n3", node->log.tail.last);
    apply_large_entries();
    ck_assert_uint_gt(node->log.tail.first, FIRST);
}
END_TEST

/* -- fatal errors -- */

static void expect_exit(enum rk_status status)
{
    fixture.is_end_expected = true;
    fixture.end_status = status;
}

START_TEST(unreadable_entry_is_fatal)
{
    struct tail *tail = &node->log.tail;

    append_puts(1, 10);
    commit_all();
    tail->slots[FIRST & (tail->slots_count - 1)].frame.size--;
    expect_exit(RK_CORRUPT);
    fixture_apply();
}
END_TEST

/* Other members apply the command, so this one must not skip it. */
START_TEST(pitfall_141_unknown_command_is_fatal)
{
    struct rk_buf frame;

    rk_buf_init(&frame, 4096);
    const size_t begin = rk_frame_begin(&frame, RAFT_ENTRY_COMMAND);
    rk_buf_append_text(&frame, "\xff");
    rk_frame_end(&frame, begin);
    struct raft_entry entry = {.type = RAFT_ENTRY_COMMAND, .frame = rk_buf_bytes(&frame)};
    struct block *block = block_take(&frame);
    ck_assert_int_eq(consensus_propose(&node->consensus, &entry, &block, 1), RK_OK);
    block_unref(block);
    fixture_persist();
    commit_all();
    expect_exit(RK_CORRUPT);
    fixture_apply();
}
END_TEST

START_TEST(pitfall_141_state_of_a_newer_version_is_fatal)
{
    append_puts(1, 10);
    commit_all();
    fixture.options.feature_level_max = sm_feature_level(node->context.sm) - 1;
    expect_exit(RK_BEHIND);
    fixture_apply();
}
END_TEST

START_TEST(failed_disk_read_is_fatal)
{
    start_disk_read((struct origin){.type = ORIGIN_NOBODY});
    expect_exit(RK_IO);
    finish_disk_read(RK_IO);
}
END_TEST

TEST_SUITE(apply)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, committed_entries_are_applied_and_published);
    tcase_add_test(tcase, run_applies_more_entries_than_are_prefetched_at_once);
    tcase_add_test(tcase, applied_configuration_commits_the_cluster_id);
    tcase_add_test(tcase, run_stops_at_its_time_limit_and_the_next_is_due);
    tcase_add_test(tcase, time_limit_applies_after_each_small_command_that_may_be_slow);
    tcase_add_loop_test(tcase, large_revert_takes_several_runs_and_later_entries_wait, 0, 2);
    tcase_add_test(tcase, entries_that_are_not_in_memory_are_read_from_disk_once);
    tcase_add_test(tcase, read_is_ignored_if_a_snapshot_was_installed_meanwhile);
    tcase_add_test(tcase, core_is_told_the_last_applied_index);
    tcase_add_test(tcase, leader_keeps_entries_in_memory_until_all_followers_have_them);
    tcase_add_exit_test(tcase, unreadable_entry_is_fatal, FIXTURE_ENDED);
    tcase_add_exit_test(tcase, pitfall_141_unknown_command_is_fatal, FIXTURE_ENDED);
    tcase_add_exit_test(tcase, pitfall_141_state_of_a_newer_version_is_fatal, FIXTURE_ENDED);
    tcase_add_exit_test(tcase, failed_disk_read_is_fatal, FIXTURE_ENDED);
}
