/* Delayed replication to followers outside the fastest quorum. This node is 1; peer i is member i + 2. */
#include "node/peer/standby.h"

#include <string.h>

#include "node/peer/peers.h"
#include "support/run.h"

static struct node_context context;
static struct node_peers peers;
static struct standby *const second = &peers.items[1].standby;

static void have_voters(uint32_t count)
{
    context.membership.members_count = count;
    peers.count = count - 1;
    for (uint32_t i = 0; i < count; i++) {
        context.membership.members[i] = (struct member){.id = i + 1, .is_voter = true};
        peers.items[i].id = i + 2;
    }
}

static void setup(void)
{
    context = (struct node_context){.id = 1, .now_ms = 1000, .view = {.durable_index = 1000}};
    memset(&peers, 0, sizeof(peers));
    have_voters(3);
}

static void receive(uint32_t peer, struct raft_message response)
{
    standby_on_response(&peers.items[peer].standby, &response);
    standby_choose(&peers, &context);
}

static void accept_in(raft_term term, uint32_t peer, raft_index match)
{
    receive(peer, (struct raft_message){.type = RAFT_APPEND_RESPONSE,
                                        .term = term,
                                        .append_response = {.accepted = true, .match = match}});
}

static void confirm(uint32_t peer, uint64_t round)
{
    receive(peer, (struct raft_message){.type = RAFT_HEARTBEAT_RESPONSE,
                                        .term = 1,
                                        .heartbeat_response = {.round = round}});
}

/* An s for each peer whose appends are on standby. */
static const char *standby_map(void)
{
    static char text[RAFT_MEMBERS_MAX + 1];

    memset(text, 0, sizeof(text));
    for (uint32_t i = 0; i < peers.count; i++) {
        text[i] = peers.items[i].standby.is_on[STANDBY_APPENDS] ? 's' : '-';
    }
    return text;
}

static uint32_t passing_of_100(void)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < 100; i++) {
        count += standby_may_send(second, STANDBY_APPENDS, context.now_ms);
    }
    return count;
}

START_TEST(slower_follower_is_on_standby_until_it_overtakes)
{
    accept_in(1, 0, 5);
    accept_in(1, 1, 5);
    ck_assert_str_eq(standby_map(), "-s");
    accept_in(1, 1, 6);
    ck_assert_str_eq(standby_map(), "s-");
}
END_TEST

START_TEST(heartbeat_standby_is_independent_of_append_standby)
{
    accept_in(1, 0, 5);
    confirm(0, 7);
    confirm(1, 8);
    ck_assert_str_eq(standby_map(), "-s");
    ck_assert(peers.items[0].standby.is_on[STANDBY_HEARTBEATS]);
    ck_assert(!second->is_on[STANDBY_HEARTBEATS]);
}
END_TEST

START_TEST(responses_of_an_earlier_term_do_not_count)
{
    accept_in(1, 0, 50);
    accept_in(2, 1, 6);
    accept_in(2, 0, 5);
    ck_assert_str_eq(standby_map(), "s-");
}
END_TEST

START_TEST(learner_does_not_count_toward_the_majority)
{
    context.membership.members[1].is_voter = false;
    accept_in(1, 0, 5);
    ck_assert_str_eq(standby_map(), "--");
}
END_TEST

START_TEST(joint_configuration_has_no_standby)
{
    context.membership.is_joint = true;
    accept_in(1, 0, 5);
    ck_assert_str_eq(standby_map(), "--");
}
END_TEST

START_TEST(majority_is_never_on_standby)
{
    struct rk_prng prng;

    rk_prng_seed(&prng, 1);
    for (uint32_t step = 0; step < 4000; step++) {
        const uint32_t voters = 2 + step / 500;
        uint32_t prompt = 1;
        have_voters(voters);
        accept_in(1, (uint32_t)rk_prng_below(&prng, peers.count),
                  step / 16 + rk_prng_below(&prng, 2));
        for (uint32_t i = 0; i < peers.count; i++) {
            prompt += !peers.items[i].standby.is_on[STANDBY_APPENDS];
        }
        ck_assert_uint_gt(prompt, voters / 2);
    }
}
END_TEST

START_TEST(after_a_burst_one_message_passes_per_pause)
{
    accept_in(1, 0, 5);
    ck_assert_uint_eq(passing_of_100(), STANDBY_BURST);
    ck_assert_uint_eq(standby_deadline_ms(&peers), context.now_ms + STANDBY_PAUSE_MS);
    context.now_ms += STANDBY_PAUSE_MS;
    ck_assert(!standby_release(second, STANDBY_APPENDS, context.now_ms - 1));
    ck_assert(standby_release(second, STANDBY_APPENDS, context.now_ms));
    ck_assert_uint_eq(standby_deadline_ms(&peers), UINT64_MAX);
    ck_assert_uint_eq(passing_of_100(), 1);
}
END_TEST

START_TEST(undelayed_messages_incur_no_debt)
{
    ck_assert_uint_eq(passing_of_100(), 100);
    accept_in(1, 0, 5);
    context.now_ms += STANDBY_PAUSE_MS;
    ck_assert_uint_eq(passing_of_100(), 1);
}
END_TEST

START_TEST(follower_that_serves_reads_is_not_delayed)
{
    accept_in(1, 0, 5);
    (void)passing_of_100();
    standby_on_read(second, context.now_ms);
    ck_assert(standby_release(second, STANDBY_APPENDS, context.now_ms));
    accept_in(1, 0, 6);
    ck_assert_str_eq(standby_map(), "--");
    context.now_ms += STANDBY_SERVING_MS;
    accept_in(1, 0, 7);
    ck_assert_str_eq(standby_map(), "-s");
}
END_TEST

START_TEST(leader_with_a_slow_disk_needs_both_followers)
{
    context.view.durable_index = 3;
    accept_in(1, 0, 5);
    accept_in(1, 1, 4);
    ck_assert_str_eq(standby_map(), "--");
}
END_TEST

TEST_SUITE(standby)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, slower_follower_is_on_standby_until_it_overtakes);
    tcase_add_test(tcase, heartbeat_standby_is_independent_of_append_standby);
    tcase_add_test(tcase, responses_of_an_earlier_term_do_not_count);
    tcase_add_test(tcase, learner_does_not_count_toward_the_majority);
    tcase_add_test(tcase, joint_configuration_has_no_standby);
    tcase_add_test(tcase, majority_is_never_on_standby);
    tcase_add_test(tcase, after_a_burst_one_message_passes_per_pause);
    tcase_add_test(tcase, undelayed_messages_incur_no_debt);
    tcase_add_test(tcase, follower_that_serves_reads_is_not_delayed);
    tcase_add_test(tcase, leader_with_a_slow_disk_needs_both_followers);
}
