/* What is over in cluster time, proposed by the leader; the log is played here. */
#include "node/leader/expire.h"

#include "support/run.h"
#include "support/sm_commands.h"

enum { TERM = 1, TTL_MS = 100 };

static const struct node_context leader = {
    .now_ms = 1000,
    .membership = {.members_count = 3},
    .view = {.role = RAFT_LEADER, .hard_state = {.term = TERM}, .is_term_committed = true},
};

static struct node_context context;
static struct cluster_time cluster_time;
static struct node_expiry expiry;
static struct sm *sm;
static struct rk_buf entry; /* as it was proposed last */
static uint32_t ends;       /* things that it ends */
static uint32_t asked;      /* times that one was to be proposed */
static bool is_refusing;

struct raft_entry_id node_propose_own(struct node *node, const struct sm_command *command)
{
    ck_assert_ptr_null(node);
    ck_assert_uint_eq(command->expire.term, TERM);
    asked++;
    ends = command->expire.count;
    rk_buf_reset(&entry);
    sm_command_encode(command, &entry);
    return (struct raft_entry_id){.term = TERM,
                                  .index = is_refusing ? 0 : context.last_applied + 1};
}

static void commit(void)
{
    const struct sm_place place = {.term = TERM, .index = ++context.last_applied};
    struct sm_result result;

    ck_assert_int_eq(sm_apply(sm, &place, rk_buf_bytes(&entry), &result), RK_OK);
    sm_result_done(&result);
}

static void turn(void)
{
    expiry_turn(&expiry, &context, &cluster_time, sm, NULL);
}

static uint64_t deadline_ms(void)
{
    return expiry_deadline_ms(&expiry, &context, &cluster_time, sm);
}

/* So many keys that live for TTL_MS from now on. */
static void make_keys(uint32_t count)
{
    sm_now_ms = cluster_time_ms(&cluster_time, context.now_ms);
    for (uint32_t i = 0; i < count; i++) {
        const raft_index index = ++context.last_applied;
        const struct rk_bytes key = {.data = (const uint8_t *)&index, .size = sizeof(index)};
        (void)sm_do(sm, index,
                    &(struct sm_command){.type = SM_COMMAND_KV_PUT_TTL,
                                         .put = {.key = key, .ttl_ms = TTL_MS}});
    }
}

static void setup(void)
{
    context = leader;
    cluster_time = (struct cluster_time){.is_running = false};
    cluster_time_note(&cluster_time, 5000, context.now_ms);
    expiry = (struct node_expiry){.retry_ms = 0};
    sm = sm_new();
    rk_buf_init(&entry, RK_COMMAND_SIZE_MAX);
}

static void teardown(void)
{
    rk_buf_done(&entry);
    sm_free(sm);
}

START_TEST(what_is_over_is_ended_when_its_time_has_come_and_not_before)
{
    ck_assert_uint_eq(deadline_ms(), UINT64_MAX);
    make_keys(3);
    ck_assert_uint_eq(deadline_ms(), context.now_ms + TTL_MS);
    context.now_ms += TTL_MS - 1;
    turn();
    ck_assert_uint_eq(asked, 0);
    context.now_ms += 1;
    turn();
    ck_assert_uint_eq(asked, 1);
    ck_assert_uint_eq(ends, 3);
}
END_TEST

/* Pitfall 131. */
START_TEST(one_entry_is_under_way_at_a_time)
{
    make_keys(1);
    context.now_ms += 10 * TTL_MS;
    turn();
    context.now_ms += 10 * TTL_MS;
    turn();
    ck_assert_uint_eq(asked, 1);
    ck_assert_uint_eq(deadline_ms(), UINT64_MAX);
    commit();
    turn();
    ck_assert_uint_eq(asked, 1); /* nothing is left */
}
END_TEST

/* It may be lost with the leader that proposed it. */
START_TEST(entry_of_a_former_term_holds_nothing_up)
{
    expiry.proposed = (struct raft_entry_id){.term = TERM - 1, .index = 1000};
    make_keys(1);
    context.now_ms += TTL_MS;
    turn();
    ck_assert_uint_eq(asked, 1);
}
END_TEST

/* Pitfall 123. */
START_TEST(who_does_not_lead_ends_nothing)
{
    context.view.role = RAFT_FOLLOWER;
    make_keys(1);
    context.now_ms += TTL_MS;
    turn();
    ck_assert_uint_eq(asked, 0);
    ck_assert_uint_eq(deadline_ms(), UINT64_MAX);
}
END_TEST

START_TEST(what_was_not_taken_is_proposed_again_after_a_moment)
{
    is_refusing = true;
    make_keys(1);
    context.now_ms += 10 * TTL_MS;
    turn();
    ck_assert_uint_eq(deadline_ms(), context.now_ms + EXPIRY_RETRY_MS);
    context.now_ms += EXPIRY_RETRY_MS - 1;
    turn();
    ck_assert_uint_eq(asked, 1);
    context.now_ms += 1;
    turn();
    ck_assert_uint_eq(asked, 2);
}
END_TEST

START_TEST(what_ends_one_by_one_is_gathered)
{
    for (int i = 0; i < 3; i++) {
        make_keys(1);
        context.now_ms += 1;
    }
    context.now_ms += TTL_MS - 3;
    turn();
    ck_assert_uint_eq(ends, 1);
    commit();
    ck_assert_uint_eq(deadline_ms(), context.now_ms + EXPIRY_RETRY_MS);
    context.now_ms += EXPIRY_RETRY_MS;
    turn();
    ck_assert_uint_eq(ends, 2);
}
END_TEST

START_TEST(of_very_many_slice_follows_slice)
{
    make_keys(SM_EXPIRE_KEYS_MAX + 1);
    context.now_ms += TTL_MS + EXPIRY_RETRY_MS;
    turn();
    ck_assert_uint_eq(ends, SM_EXPIRE_KEYS_MAX);
    commit();
    ck_assert_uint_eq(deadline_ms(), context.now_ms);
    turn();
    ck_assert_uint_eq(ends, 1);
}
END_TEST

TEST_SUITE(expire)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, what_is_over_is_ended_when_its_time_has_come_and_not_before);
    tcase_add_test(tcase, one_entry_is_under_way_at_a_time);
    tcase_add_test(tcase, entry_of_a_former_term_holds_nothing_up);
    tcase_add_test(tcase, who_does_not_lead_ends_nothing);
    tcase_add_test(tcase, what_was_not_taken_is_proposed_again_after_a_moment);
    tcase_add_test(tcase, what_ends_one_by_one_is_gathered);
    tcase_add_test(tcase, of_very_many_slice_follows_slice);
}
