/* Read batches are served in order, once their read index is confirmed and applied. */
#include "node/request/read_batches.h"

#include <check.h>

#include "support/run.h"

static struct read_batches batches;

static void setup(void)
{
    batches = (struct read_batches){.first = NULL};
}

static void teardown(void)
{
    while (batches.first != NULL) {
        read_batches_drop_first(&batches);
    }
}

static struct read_batch *add(uint64_t number)
{
    struct read_batch *batch = read_batches_add(&batches);

    batch->number = number;
    return batch;
}

static void confirm(uint64_t number, raft_index read_index)
{
    struct read_batch *batch = read_batches_find(&batches, number);

    batch->is_confirmed = true;
    batch->read_index = read_index;
}

START_TEST(read_is_due_when_it_is_confirmed_and_its_index_applied)
{
    struct read_batch *batch = add(1);

    ck_assert_ptr_null(read_batches_due(&batches, 9));
    confirm(1, 9);
    ck_assert_ptr_null(read_batches_due(&batches, 8));
    ck_assert_ptr_eq(read_batches_due(&batches, 9), batch);
}
END_TEST

START_TEST(later_read_waits_for_the_one_before)
{
    (void)add(1);
    (void)add(2);
    confirm(2, 5);
    ck_assert_ptr_null(read_batches_due(&batches, 5));
    confirm(1, 5);
    read_batches_drop_first(&batches);
    ck_assert_uint_eq(read_batches_due(&batches, 5)->number, 2);
}
END_TEST

START_TEST(drop_last_removes_only_the_newest_batch)
{
    struct read_batch *first = add(1);

    (void)add(2);
    read_batches_drop_last(&batches);
    ck_assert_ptr_eq(batches.last, first);
    ck_assert_ptr_null(read_batches_find(&batches, 2));
    read_batches_drop_last(&batches);
    ck_assert_ptr_null(batches.first);
    ck_assert_ptr_eq(add(3), batches.first);
}
END_TEST

START_TEST(confirmed_batches_survive_a_change_of_leader)
{
    for (uint64_t number = 1; number <= 4; number++) {
        (void)add(number);
    }
    confirm(2, 5);
    struct read_batches unconfirmed = read_batches_take_unconfirmed(&batches);
    ck_assert_uint_eq(batches.first->number, 2);
    ck_assert_ptr_eq(batches.first, batches.last);
    for (uint64_t number = 1; number <= 4; number += number == 1 ? 2 : 1) {
        ck_assert_uint_eq(unconfirmed.first->number, number);
        read_batches_drop_first(&unconfirmed);
    }
    ck_assert_ptr_null(unconfirmed.last);
}
END_TEST

TEST_SUITE(read_batches)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, read_is_due_when_it_is_confirmed_and_its_index_applied);
    tcase_add_test(tcase, later_read_waits_for_the_one_before);
    tcase_add_test(tcase, drop_last_removes_only_the_newest_batch);
    tcase_add_test(tcase, confirmed_batches_survive_a_change_of_leader);
}
