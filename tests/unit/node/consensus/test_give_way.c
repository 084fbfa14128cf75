/* When a leader gives way, and what its followers tell it. */
#include "unit/node/request/write_fixture.h"

#include "base/min.h"
#include "support/run.h"

enum { TIMEOUT_MS = 400, STEP_MS = 100, DUE_MS = 5 * TIMEOUT_MS, NEVER_MS = 10 * TIMEOUT_MS };

enum condition { WELL, DEAD, GETS_NO_ENTRIES, CANNOT_CONNECT, HAS_SLOW_DISK };

static uint64_t overloaded_until_ms;

static void answer_heartbeat(const char *name)
{
    const struct raft_message response = {
        .type = RAFT_HEARTBEAT_RESPONSE,
        .term = 1,
        .heartbeat_response = {.round = fixture_heartbeat_round(name), .last = last_index()}};

    fixture_reply("/raft/append", name, &response);
}

static void act(const char *name, enum condition condition)
{
    fixture.others_stall = condition == CANNOT_CONNECT ? WIRE_STALL_LEADER : WIRE_STALL_NONE;
    if (condition == HAS_SLOW_DISK) {
        fixture.others_stall = WIRE_STALL_DISK;
    }
    if (condition == WELL || condition == CANNOT_CONNECT) {
        acknowledge(name);
    } else if (condition != DEAD) {
        answer_heartbeat(name);
    }
}

/* Returns how long the node stays leader after a write. */
static uint64_t lead_with(enum condition second, enum condition third, uint32_t value_size)
{
    uint64_t led_ms = 0;

    (void)put(1, value_size);
    turn();
    fixture_persist();
    for (; led_ms < NEVER_MS && context_is_leader(context); led_ms += STEP_MS) {
        fixture_wait(STEP_MS);
        act("n2", second);
        act("n3", third);
        context->delayed_at_ms = rk_min_u64(context->now_ms, overloaded_until_ms);
        give_way_turn(&fixture.node->give_way);
    }
    return led_ms;
}

static const struct {
    enum condition one;
    enum condition other;
    uint64_t led_ms;
} cases[] = {
    {GETS_NO_ENTRIES, GETS_NO_ENTRIES, DUE_MS},
    {GETS_NO_ENTRIES, CANNOT_CONNECT, DUE_MS},
    {CANNOT_CONNECT, CANNOT_CONNECT, TIMEOUT_MS},
    {GETS_NO_ENTRIES, WELL, NEVER_MS},
    {CANNOT_CONNECT, WELL, NEVER_MS},
    {GETS_NO_ENTRIES, DEAD, NEVER_MS},
    {CANNOT_CONNECT, DEAD, NEVER_MS},
    {GETS_NO_ENTRIES, HAS_SLOW_DISK, NEVER_MS},
    {HAS_SLOW_DISK, HAS_SLOW_DISK, NEVER_MS},
};

START_TEST(leader_gives_way_only_to_a_majority_that_it_does_not_serve)
{
    const enum condition both[] = {cases[_i / 2].one, cases[_i / 2].other};

    lead();
    const uint64_t led_ms = lead_with(both[_i % 2], both[1 - _i % 2], SMALL);
    ck_assert_uint_ge(led_ms, cases[_i / 2].led_ms);
    ck_assert_uint_le(led_ms, cases[_i / 2].led_ms + STEP_MS);
}
END_TEST

START_TEST(overloaded_leader_stays_while_it_replicates)
{
    lead();
    context->delay_ms = TIMEOUT_MS;
    overloaded_until_ms = UINT64_MAX;
    ck_assert_uint_eq(lead_with(CANNOT_CONNECT, CANNOT_CONNECT, SMALL), NEVER_MS);
}
END_TEST

START_TEST(past_overload_is_no_reason_to_stay)
{
    lead();
    context->delay_ms = NODE_DELAY_MS_MAX;
    overloaded_until_ms = context->now_ms;
    ck_assert_uint_gt(lead_with(CANNOT_CONNECT, CANNOT_CONNECT, SMALL), DUE_MS);
    ck_assert(!context_is_leader(context));
}
END_TEST

START_TEST(large_entry_may_take_longer)
{
    lead();
    ck_assert_uint_ge(lead_with(GETS_NO_ENTRIES, GETS_NO_ENTRIES, HALF_MIB), DUE_MS + 500);
    ck_assert(!context_is_leader(context));
}
END_TEST

START_TEST(node_that_gave_way_recently_waits_longer)
{
    lead();
    fixture.node->give_way.doublings = 3;
    ck_assert_uint_ge(lead_with(CANNOT_CONNECT, CANNOT_CONNECT, SMALL), TIMEOUT_MS << 3);
    ck_assert_uint_eq(fixture.node->give_way.doublings, 4);
}
END_TEST

static uint8_t stall_after(uint64_t ms)
{
    fixture_advance(ms);
    give_way_turn(&fixture.node->give_way);
    return fixture.node->peers.own_stall;
}

START_TEST(follower_without_clients_reports_that_it_cannot_connect)
{
    lead();
    depose();
    fixture.node->reads.probed_ms = 0;
    for (int i = 0; i < 4; i++) {
        turn();
        ck_assert_uint_eq(stall_after(TIMEOUT_MS), WIRE_STALL_NONE);
        fixture_lose(fixture_post_to("/raft/read-index", "n2"), RK_NOT_FOUND);
        fixture_advance(NODE_RETRY_MS);
    }
    ck_assert_uint_eq(stall_after(STEP_MS), WIRE_STALL_LEADER);
    fixture_follow("n3", 3);
    ck_assert_uint_eq(stall_after(0), WIRE_STALL_NONE);
}
END_TEST

START_TEST(follower_reports_a_vanished_write_unless_the_leader_is_merely_slow)
{
    const bool is_slow = _i == 1;
    struct rk_buf response;

    lead();
    depose();
    for (int i = 0; i < 2; i++) {
        (void)put(1, SMALL);
        turn();
    }
    ck_assert_uint_eq(stall_after(is_slow ? TIMEOUT_MS : 1), WIRE_STALL_NONE);
    rk_buf_init(&response, 0);
    fixture_answer(fixture_post_to("/raft/forward", "n2"), &response);
    ck_assert_uint_eq(stall_after(DUE_MS - TIMEOUT_MS - 1),
                      is_slow ? WIRE_STALL_NONE : WIRE_STALL_LEADER);
}
END_TEST

TEST_SUITE(give_way)
{
    tcase_add_checked_fixture(tcase, write_fixture_open, write_fixture_close);
    tcase_add_loop_test(tcase, leader_gives_way_only_to_a_majority_that_it_does_not_serve, 0,
                        2 * (sizeof(cases) / sizeof(cases[0])));
    tcase_add_test(tcase, overloaded_leader_stays_while_it_replicates);
    tcase_add_test(tcase, past_overload_is_no_reason_to_stay);
    tcase_add_test(tcase, large_entry_may_take_longer);
    tcase_add_test(tcase, node_that_gave_way_recently_waits_longer);
    tcase_add_test(tcase, follower_without_clients_reports_that_it_cannot_connect);
    tcase_add_loop_test(tcase, follower_reports_a_vanished_write_unless_the_leader_is_merely_slow,
                        0, 2);
}
