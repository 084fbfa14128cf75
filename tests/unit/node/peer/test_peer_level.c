/* A peer that does not support the cluster's feature level takes no part. */
#include <string.h>

#include "base/feature_levels.h"
#include "node/status/status.h"
#include "unit/node/propose/leader_fixture.h"

static const struct {
    uint32_t cluster;
    uint32_t peer;
    bool is_refused;
} levels[] = {
    {2, 0, true}, /* it states no level */
    {2, RK_FEATURE_LEVEL_MIN - 1, true},
    {2, RK_FEATURE_LEVEL_MIN, false},
    {RK_FEATURE_LEVEL_MIN, RK_FEATURE_LEVEL_MIN, false},
    {RK_FEATURE_LEVEL_MAX, RK_FEATURE_LEVEL_MIN, true},
    {RK_FEATURE_LEVEL_MAX, RK_FEATURE_LEVEL_MAX + 1, false},
};

static const struct node_view *view_now(void)
{
    context->is_status_stale = true;
    status_turn(&fixture.node->status);
    return &fixture.node->status.view;
}

START_TEST(leader_that_is_too_old_is_refused_with_the_reason)
{
    const struct raft_message heartbeat = {.type = RAFT_HEARTBEAT_REQUEST, .term = 5};
    struct http_exchange exchange;

    fixture_set_level(levels[_i].cluster);
    fixture.others_level = levels[_i].peer;
    fixture_receive(&exchange, "n2", &heartbeat);
    fixture_persist();
    ck_assert(context_has_leader(context) != levels[_i].is_refused);
    ck_assert_uint_eq(exchange.status, levels[_i].is_refused ? 403 : 200);
    ck_assert((memmem(exchange.body.data, exchange.body.size, "too old", 7) != NULL) ==
              levels[_i].is_refused);
    fixture_exchange_done(&exchange);
}
END_TEST

/* Returns the number of requests that n3 gets for a write and a round of heartbeats. All are then lost. */
static uint32_t requests_to_n3(bool counts_heartbeats)
{
    static struct wire_message sent;
    struct fixture_post *post = NULL;
    uint32_t count = 0;

    ck_assert_int_eq(add_command(&(struct sm_command){.type = SM_COMMAND_KV_DELETE_PREFIX}), RK_OK);
    commit();
    fixture_wait(fixture.options.heartbeat_interval_ms);
    while ((post = fixture_post_to("/raft/append", "n3")) != NULL) {
        fixture_decode(post, &sent);
        count += counts_heartbeats || sent.message.type == RAFT_APPEND_REQUEST;
        fixture_lose(post, RK_UNKNOWN);
    }
    return count;
}

START_TEST(member_that_is_too_old_is_sent_nothing_until_it_is_upgraded)
{
    const struct raft_message pre_vote = {
        .type = RAFT_VOTE_REQUEST, .term = 2, .vote_request = {.pre_vote = true, .last = {1, 1}}};
    struct http_exchange exchange;

    fixture.others_level = RK_FEATURE_LEVEL_MIN - 1;
    fixture_accept("n3", 1, 1);
    (void)requests_to_n3(true); /* those in flight */
    ck_assert_uint_eq(requests_to_n3(true), 0);
    const struct member *n3 = membership_by_name(&context->membership, "n3");
    ck_assert_ptr_nonnull(
        strstr(view_now()->members[n3 - context->membership.members].failure, "too old"));

    fixture.others_level = RK_FEATURE_LEVEL_MAX;
    fixture_receive(&exchange, "n3", &pre_vote);
    ck_assert_uint_gt(requests_to_n3(true), 0);
    ck_assert_ptr_null(
        strstr(view_now()->members[n3 - context->membership.members].failure, "too old"));
    fixture_exchange_done(&exchange);
}
END_TEST

START_TEST(member_of_an_unknown_level_gets_no_entries)
{
    fixture_accept("n3", 1, 1);
    fixture_peer("n3")->feature_level = _i == 0 ? 0 : RK_FEATURE_LEVEL_MAX;
    ck_assert((requests_to_n3(false) > 0) == (_i == 1));
}
END_TEST

START_TEST(node_without_a_leader_names_the_member_that_is_too_old)
{
    fixture_peer("n3")->feature_level = RK_FEATURE_LEVEL_MIN - 1;
    ck_assert_str_eq(view_now()->not_ready_reason, "");
    ck_assert_int_eq(consensus_step(&fixture.node->consensus,
                                    &(struct raft_event){.type = RAFT_EVENT_STEP_DOWN}),
                     RK_OK);
    ck_assert_ptr_nonnull(strstr(view_now()->not_ready_reason, "\"n3\" is refused: it is too old"));
}
END_TEST

TEST_SUITE(peer_level)
{
    tcase_add_checked_fixture(tcase, leader_open, fixture_close);
    tcase_add_loop_test(tcase, leader_that_is_too_old_is_refused_with_the_reason, 0,
                        sizeof(levels) / sizeof(levels[0]));
    tcase_add_test(tcase, member_that_is_too_old_is_sent_nothing_until_it_is_upgraded);
    tcase_add_loop_test(tcase, member_of_an_unknown_level_gets_no_entries, 0, 2);
    tcase_add_test(tcase, node_without_a_leader_names_the_member_that_is_too_old);
}
