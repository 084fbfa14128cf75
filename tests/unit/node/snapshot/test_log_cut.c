/* The log that a snapshot stands for goes: up to where the core says, and slice by slice. */
#include "node/snapshot/log_cut.h"

#include <check.h>

#include "node/common/end.h"
#include "node/consensus/step.h"
#include "node/snapshot/noted.h"
#include "support/run.h"

enum { TRAILING = 100, LAST = 1000 };

static struct options options = {.trailing_entries = TRAILING, .snapshot_entries = 500};
static struct node_context context;
static struct log_cut cut;
static struct snap_info newest;
static struct disk_job *asked; /* of the disk */
static uint32_t told;          /* times that the core heard of a snapshot */
static raft_index told_base;
static raft_index needed; /* a peer that is behind needs the log from there on */

/* -- what the part asks of the others -- */

void node_end(struct node *node, enum rk_status status, const char *event, raft_index index)
{
    (void)node;
    (void)index;
    ck_abort_msg("the node ended: %s, %s", event, rk_status_text(status));
}

void node_disk_submit(struct node *node, struct disk_job *job)
{
    (void)node;
    ck_assert_ptr_null(asked);
    asked = job;
}

void noted_to_raft(const struct snap_info *info, struct raft_snapshot *ret)
{
    *ret = (struct raft_snapshot){.id = info->ref.id};
}

enum rk_status node_step(struct node *node, const struct raft_event *event)
{
    (void)node;
    ck_assert_int_eq(event->type, RAFT_EVENT_COMPACTED);
    told++;
    told_base = event->compacted.base_index;
    context.view.snapshot = event->compacted.snapshot->id;
    context.view.base.index = told_base < needed ? told_base : needed;
    return RK_OK;
}

/* -- */

static void setup(void)
{
    context = (struct node_context){
        .options = &options,
        .now_ms = 5000,
        .view = {.last_applied = LAST, .last = {.index = LAST}},
    };
    newest = (struct snap_info){.ref = {.id = {.term = 1, .index = LAST}}};
    needed = UINT64_MAX;
    log_cut_open(&cut, &(struct log_bounds){.base = {.term = 1, .index = 0}});
}

static void teardown(void)
{
    if (asked != NULL) {
        disk_job_free(asked);
    }
}

static void turn(void)
{
    log_cut_turn(&cut, &context, &newest, NULL);
}

/* The slice is done, up to that entry. */
static void come_back(raft_index base, uint64_t took_us)
{
    asked->base = (struct raft_entry_id){.term = 1, .index = base};
    asked->base_chain = base + 1;
    asked->took_us = took_us;
    log_cut_done(&cut, &context, asked, NULL);
    disk_job_free(asked);
    asked = NULL;
}

START_TEST(log_goes_but_for_what_trails)
{
    turn();
    ck_assert_ptr_null(asked); /* nothing is known to have come to count */
    log_cut_begin(&cut, &context, &newest, NULL);
    ck_assert_uint_eq(told_base, LAST - TRAILING);
    turn();
    ck_assert_int_eq(asked->type, DISK_COMPACT);
    ck_assert_uint_eq(asked->last, LAST - TRAILING);
    turn(); /* one slice at a time */
    come_back(300, 0);
    ck_assert_uint_eq(cut.base.id.index, 300);
    ck_assert_uint_eq(cut.base.chain, 301);
}
END_TEST

START_TEST(without_a_snapshot_nothing_goes)
{
    log_cut_turn(&cut, &context, NULL, NULL);
    ck_assert_uint_eq(told, 0);
    ck_assert_uint_eq(log_cut_deadline_ms(&cut, &context), UINT64_MAX);
}
END_TEST

START_TEST(writes_have_the_disk_for_twice_as_long_as_a_slice_took)
{
    log_cut_begin(&cut, &context, &newest, NULL);
    turn();
    come_back(300, 10 * 1000);
    ck_assert_uint_eq(log_cut_deadline_ms(&cut, &context), context.now_ms + 21);
    context.now_ms += 20;
    turn();
    ck_assert_ptr_null(asked);
    context.now_ms++;
    turn();
    ck_assert_ptr_nonnull(asked);
}
END_TEST

static uint32_t next_slice(uint64_t took_us)
{
    context.now_ms += 1000;
    turn();
    come_back(cut.base.id.index + 1, took_us);
    return cut.slice_entries;
}

START_TEST(slices_are_of_the_disks_own_measure)
{
    log_cut_begin(&cut, &context, &newest, NULL);
    const uint32_t first = cut.slice_entries;
    ck_assert_uint_eq(next_slice(LOG_CUT_SLICE_US), first * 2);
    ck_assert_uint_eq(next_slice(LOG_CUT_SLICE_US + 1), first);
    for (uint32_t i = 0; i < 20; i++) {
        (void)next_slice(0);
    }
    ck_assert_uint_eq(cut.slice_entries, LOG_CUT_ENTRIES_MAX);
    for (uint32_t i = 0; i < 20; i++) {
        (void)next_slice(LOG_CUT_SLICE_US + 1);
    }
    ck_assert_uint_gt(cut.slice_entries, 0);
}
END_TEST

/* A transfer kept the log, and may be over. */
START_TEST(core_is_asked_again_while_a_peer_needs_more)
{
    needed = 0;
    log_cut_begin(&cut, &context, &newest, NULL);
    ck_assert_uint_eq(log_cut_deadline_ms(&cut, &context), context.now_ms + LOG_CUT_ASK_MS);
    turn();
    ck_assert_uint_eq(told, 1);
    ck_assert_ptr_null(asked);
    needed = UINT64_MAX;
    context.now_ms += LOG_CUT_ASK_MS;
    turn();
    ck_assert_uint_eq(told, 2);
    ck_assert_ptr_nonnull(asked);
}
END_TEST

/* One from a leader that came too late to be installed. */
START_TEST(core_hears_of_the_newest_once_it_is_applied)
{
    context.view.last_applied = LAST - 1;
    turn();
    ck_assert_uint_eq(told, 0);
    context.view.last_applied = LAST;
    turn();
    ck_assert_uint_eq(told, 1);
}
END_TEST

START_TEST(log_that_a_snapshot_replaced_begins_there)
{
    log_cut_replaced(&cut, &(struct log_base){.id = {.term = 1, .index = LAST}, .chain = 9});
    context.view.base.index = LAST;
    context.view.snapshot.index = LAST;
    turn();
    ck_assert_uint_eq(told, 0);
    ck_assert_ptr_null(asked);
    ck_assert_uint_eq(cut.base.chain, 9);
}
END_TEST

START_TEST(peer_may_hold_back_many_snapshots_worth)
{
    ck_assert_uint_ge(log_cut_lag_max(&context), 200000);
    options.snapshot_entries = 1000000;
    ck_assert_uint_eq(log_cut_lag_max(&context), 8 * 1000000 + TRAILING);
}
END_TEST

TEST_SUITE(log_cut)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, log_goes_but_for_what_trails);
    tcase_add_test(tcase, without_a_snapshot_nothing_goes);
    tcase_add_test(tcase, writes_have_the_disk_for_twice_as_long_as_a_slice_took);
    tcase_add_test(tcase, slices_are_of_the_disks_own_measure);
    tcase_add_test(tcase, core_is_asked_again_while_a_peer_needs_more);
    tcase_add_test(tcase, core_hears_of_the_newest_once_it_is_applied);
    tcase_add_test(tcase, log_that_a_snapshot_replaced_begins_there);
    tcase_add_test(tcase, peer_may_hold_back_many_snapshots_worth);
}
