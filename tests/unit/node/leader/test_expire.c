/* When the leader proposes the expiry of keys with a TTL. */
#include "unit/node/propose/leader_fixture.h"

enum { TTL_MS = 100 };

/* Returns the number of entries that one iteration proposes after `ms`. */
static uint64_t turn_after(uint64_t ms)
{
    const raft_index before = context->view.last.index;

    fixture_advance(ms);
    expiry_turn(&fixture.node->expiry);
    return context->view.last.index - before;
}

static uint64_t deadline_ms(void)
{
    return expiry_deadline_ms(&fixture.node->expiry);
}

static uint64_t keys_count(void)
{
    return omap_total(sm_view(context->sm).kv).count;
}

static void put_keys(uint32_t count)
{
    static uint32_t number;
    const struct rk_bytes key = {.data = (const uint8_t *)&number, .size = sizeof(number)};

    for (uint32_t i = 0; i < count; i++, number++) {
        ck_assert_int_eq(add_command(&(struct sm_command){.type = SM_COMMAND_KV_PUT_TTL,
                                                          .put = {.key = key, .ttl_ms = TTL_MS}}),
                         RK_OK);
    }
    commit();
}

START_TEST(keys_expire_at_their_deadline_and_not_before)
{
    ck_assert_uint_eq(deadline_ms(), UINT64_MAX);
    put_keys(3);
    ck_assert_uint_eq(deadline_ms(), context->now_ms + TTL_MS);
    ck_assert_uint_eq(turn_after(TTL_MS - 1), 0);
    ck_assert_uint_eq(turn_after(1), 1);
    commit();
    ck_assert_uint_eq(keys_count(), 0);
}
END_TEST

START_TEST(pitfall_131_one_expiry_is_in_flight_at_a_time)
{
    put_keys(1);
    ck_assert_uint_eq(turn_after(TTL_MS), 1);
    ck_assert_uint_eq(turn_after(TTL_MS), 0);
    ck_assert_uint_eq(deadline_ms(), UINT64_MAX);
    commit();
    ck_assert_uint_eq(turn_after(0), 0);
}
END_TEST

/* An expiry entry that was proposed in an earlier term may have been lost. */
START_TEST(entry_of_an_earlier_term_does_not_delay_an_expiry)
{
    fixture.node->expiry.proposed = (struct raft_entry_id){.term = 0, .index = 1000};
    put_keys(1);
    ck_assert_uint_eq(turn_after(TTL_MS), 1);
}
END_TEST

START_TEST(pitfall_123_follower_proposes_no_expiry)
{
    put_keys(1);
    step_down();
    ck_assert_uint_eq(turn_after(TTL_MS), 0);
    ck_assert(context_may_retry(context)); /* the core has not rejected a proposal */
    ck_assert_uint_eq(deadline_ms(), UINT64_MAX);
}
END_TEST

START_TEST(rejected_expiry_is_retried_after_a_pause)
{
    put_keys(1);
    fixture.node->log.is_nearly_full = true;
    ck_assert_uint_eq(turn_after(TTL_MS + EXPIRY_RETRY_MS), 0);
    fixture.node->log.is_nearly_full = false;
    ck_assert_uint_eq(deadline_ms(), context->now_ms + EXPIRY_RETRY_MS);
    ck_assert_uint_eq(turn_after(EXPIRY_RETRY_MS - 1), 0);
    ck_assert_uint_eq(turn_after(1), 1);
}
END_TEST

START_TEST(expiries_in_close_succession_share_an_entry)
{
    for (int i = 0; i < 3; i++) {
        put_keys(1);
        fixture_advance(1);
    }
    ck_assert_uint_eq(turn_after(TTL_MS - 3), 1);
    commit();
    ck_assert_uint_eq(keys_count(), 2);
    ck_assert_uint_eq(deadline_ms(), context->now_ms + EXPIRY_RETRY_MS);
    ck_assert_uint_eq(turn_after(EXPIRY_RETRY_MS), 1);
    commit();
    ck_assert_uint_eq(keys_count(), 0);
}
END_TEST

START_TEST(backlog_is_drained_without_pauses)
{
    put_keys(SM_EXPIRE_KEYS_MAX + 1);
    ck_assert_uint_eq(turn_after(TTL_MS + EXPIRY_RETRY_MS), 1);
    commit();
    ck_assert_uint_eq(keys_count(), 1);
    ck_assert_uint_eq(deadline_ms(), context->now_ms);
    ck_assert_uint_eq(turn_after(0), 1);
}
END_TEST

TEST_SUITE(expire)
{
    tcase_add_checked_fixture(tcase, leader_open_complete, fixture_close);
    tcase_add_test(tcase, keys_expire_at_their_deadline_and_not_before);
    tcase_add_test(tcase, pitfall_131_one_expiry_is_in_flight_at_a_time);
    tcase_add_test(tcase, entry_of_an_earlier_term_does_not_delay_an_expiry);
    tcase_add_test(tcase, pitfall_123_follower_proposes_no_expiry);
    tcase_add_test(tcase, rejected_expiry_is_retried_after_a_pause);
    tcase_add_test(tcase, expiries_in_close_succession_share_an_entry);
    tcase_add_test(tcase, backlog_is_drained_without_pauses);
}
