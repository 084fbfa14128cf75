/* States that another has taken the place of. */
#include "node/snapshot/replaced_states.h"

#include <check.h>

#include "node/snapshot/snapshots.h"
#include "support/run.h"

enum { MANY = 20 };

static struct replaced_sm *former;
static struct root_board *board;
static uint32_t freed;

void node_snap_submit(struct node *node, struct snap_job *job)
{
    (void)node;
    ck_assert_int_eq(job->type, SNAP_FREE);
    ck_assert_ptr_nonnull(job->sm);
    freed++;
    snap_job_free(job);
}

static void setup(void)
{
    board = root_board_new(1);
}

static void teardown(void)
{
    replaced_free_all(&former);
    ck_assert_ptr_null(former);
    root_board_free(board);
}

static void publish(uint64_t version)
{
    root_publish(board, &(struct sm_root){.version = version});
}

static void turn(void)
{
    replaced_turn(&former, board, NULL);
}

START_TEST(state_is_freed_once_nobody_reads_a_root_of_it)
{
    publish(4);
    (void)root_acquire(board, 0);
    replaced_add(&former, sm_new(), 5);
    publish(5);
    turn();
    ck_assert_uint_eq(freed, 0);
    root_release(board, 0);
    turn();
    ck_assert_uint_eq(freed, 1);
    ck_assert_ptr_null(former);
}
END_TEST

START_TEST(older_state_goes_before_a_newer_one)
{
    publish(7);
    replaced_add(&former, sm_new(), 5);
    replaced_add(&former, sm_new(), 8);
    turn();
    ck_assert_uint_eq(freed, 1);
    ck_assert_uint_eq(former->version, 8);
}
END_TEST

/* The worker's queue has an end. */
START_TEST(many_are_freed_over_several_turns)
{
    publish(1);
    for (uint32_t i = 0; i < MANY; i++) {
        replaced_add(&former, sm_new(), 0);
    }
    turn();
    ck_assert_uint_lt(freed, MANY);
    turn();
    turn();
    ck_assert_uint_eq(freed, MANY);
}
END_TEST

TEST_SUITE(replaced_states)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, state_is_freed_once_nobody_reads_a_root_of_it);
    tcase_add_test(tcase, older_state_goes_before_a_newer_one);
    tcase_add_test(tcase, many_are_freed_over_several_turns);
}
