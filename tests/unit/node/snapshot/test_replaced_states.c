/* Tests of snapshot/replaced_states.c: deferred freeing of state machines. */
#include "unit/node/snapshot/snapshot_support.h"

static struct replaced_sm *list;

static void teardown(void)
{
    replaced_free_all(&list);
    ck_assert_ptr_null(list);
    fixture_close();
}

static void publish(uint64_t version)
{
    root_publish(fixture.board, &(struct sm_root){.version = version});
}

/* Returns how many have been freed so far. */
static uint32_t free_unused(void)
{
    replaced_turn(&list, fixture.board, snaps->env.thread);
    return snap_jobs(SNAP_FREE);
}

START_TEST(state_is_freed_when_its_last_reader_is_done)
{
    publish(4);
    (void)root_acquire(fixture.board, 0);
    replaced_add(&list, sm_new(), 5);
    publish(5);
    ck_assert_uint_eq(free_unused(), 0);
    root_release(fixture.board, 0);
    ck_assert_uint_eq(free_unused(), 1);
    ck_assert_ptr_nonnull(snap_job(SNAP_FREE)->sm);
    ck_assert_ptr_null(list);
}
END_TEST

START_TEST(older_state_does_not_wait_for_a_newer_one)
{
    publish(7);
    replaced_add(&list, sm_new(), 5);
    replaced_add(&list, sm_new(), 8);
    ck_assert_uint_eq(free_unused(), 1);
    ck_assert_uint_eq(list->version, 8);
}
END_TEST

START_TEST(many_states_are_freed_over_several_iterations)
{
    enum { MANY = 20 };

    publish(1);
    for (uint32_t i = 0; i < MANY; i++) {
        replaced_add(&list, sm_new(), 0);
    }
    ck_assert_uint_lt(free_unused(), MANY);
    (void)free_unused();
    ck_assert_uint_eq(free_unused(), MANY);
}
END_TEST

TEST_SUITE(replaced_states)
{
    tcase_add_checked_fixture(tcase, open_node, teardown);
    tcase_add_test(tcase, state_is_freed_when_its_last_reader_is_done);
    tcase_add_test(tcase, older_state_does_not_wait_for_a_newer_one);
    tcase_add_test(tcase, many_states_are_freed_over_several_iterations);
}
