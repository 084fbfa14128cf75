/* A slow peer is not asked again and again. */
#include "node/peer/heartbeats.h"

#include <check.h>

#include "support/run.h"

static struct heartbeats heartbeats;

static void setup(void)
{
    heartbeats = (struct heartbeats){.in_flight = 0};
}

static bool begin(uint64_t round)
{
    const struct raft_message message = {.type = RAFT_HEARTBEAT_REQUEST,
                                         .heartbeat_request = {.round = round}};

    return heartbeats_begin(&heartbeats, &message);
}

START_TEST(third_one_waits_and_the_newest_is_what_the_peer_hears)
{
    ck_assert(begin(1));
    ck_assert(begin(2));
    ck_assert(!begin(3));
    ck_assert(!begin(4));
    heartbeats_ended(&heartbeats);
    const struct raft_message *waiting = heartbeats_take(&heartbeats);
    ck_assert_uint_eq(waiting->heartbeat_request.round, 4);
    ck_assert(heartbeats_begin(&heartbeats, waiting));
    ck_assert_ptr_null(heartbeats_take(&heartbeats));
}
END_TEST

/* An append was answered meanwhile, and both heartbeats are on their way still. */
START_TEST(one_that_cannot_leave_yet_waits_on)
{
    ck_assert(begin(1));
    ck_assert(begin(2));
    ck_assert(!begin(3));
    ck_assert(!heartbeats_begin(&heartbeats, heartbeats_take(&heartbeats)));
    ck_assert_uint_eq(heartbeats_take(&heartbeats)->heartbeat_request.round, 3);
}
END_TEST

/* A peer that left and came back began to count anew. */
START_TEST(more_may_end_than_have_begun)
{
    heartbeats_ended(&heartbeats);
    ck_assert(begin(1));
}
END_TEST

TEST_SUITE(heartbeats)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, third_one_waits_and_the_newest_is_what_the_peer_hears);
    tcase_add_test(tcase, one_that_cannot_leave_yet_waits_on);
    tcase_add_test(tcase, more_may_end_than_have_begun);
}
