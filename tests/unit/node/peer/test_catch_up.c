/* Dissertation 4.2.1: a learner has caught up when a round took it less than an election timeout. */
#include "node/peer/catch_up.h"

#include <check.h>

#include "support/run.h"

enum { TIMEOUT_MS = 400, TERM = 3 };

static struct options options = {.election_timeout_ms = TIMEOUT_MS};
static struct node_context context;
static struct catch_up learner;

static void setup(void)
{
    context = (struct node_context){
        .options = &options,
        .now_ms = 1000,
        .view = {.hard_state = {.term = TERM}, .last = {.term = TERM, .index = 100}},
    };
    learner = (struct catch_up){.term = 0};
    catch_up_turn(&learner, &context, true, 0);
}

/* It gets to `match_index` within `ms`, in which the log has grown by 10 entries. */
static void advance(uint64_t ms, raft_index match_index)
{
    context.now_ms += ms;
    context.view.last.index += 10;
    catch_up_turn(&learner, &context, true, match_index);
}

START_TEST(short_round_ends_it)
{
    advance(TIMEOUT_MS - 1, 100);
    ck_assert(learner.is_done);
}
END_TEST

START_TEST(long_rounds_are_counted_until_a_short_one)
{
    advance(TIMEOUT_MS, 100);
    ck_assert(!learner.is_done);
    advance(TIMEOUT_MS, 110);
    ck_assert_uint_eq(learner.rounds, 2);
    advance(1, 120);
    ck_assert(learner.is_done);
    ck_assert_uint_eq(learner.rounds, 0);
}
END_TEST

START_TEST(round_lasts_until_it_has_what_the_log_had_at_its_begin)
{
    advance(TIMEOUT_MS, 99);
    ck_assert_uint_eq(learner.rounds, 0);
    advance(1, 100);
    ck_assert_uint_eq(learner.rounds, 1);
}
END_TEST

START_TEST(silence_or_another_term_begins_anew)
{
    advance(1, 100);
    catch_up_turn(&learner, &context, false, 0);
    ck_assert(!learner.is_done);
    advance(1, 110);
    ck_assert(learner.is_done);
    context.view.hard_state.term++;
    advance(1, 120);
    ck_assert(!learner.is_done);
}
END_TEST

TEST_SUITE(catch_up)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, short_round_ends_it);
    tcase_add_test(tcase, long_rounds_are_counted_until_a_short_one);
    tcase_add_test(tcase, round_lasts_until_it_has_what_the_log_had_at_its_begin);
    tcase_add_test(tcase, silence_or_another_term_begins_anew);
}
