/* The leader records the incarnations and addresses of members. */
#include "base/feature_levels.h"
#include "node/bootstrap/record_member.h"

#include <stdio.h>
#include <string.h>

#include "support/run.h"
#include "unit/node/node_fixture.h"

static struct node_context *context;
static struct wire_identity sender;

static struct member *member(const char *name)
{
    struct membership *membership = &context->membership;

    return &membership->members[membership_by_name(membership, name) - membership->members];
}

/* This node leads, and n2 sends its first handshake. */
static void setup(void)
{
    fixture_open();
    fixture_lead();
    context = &fixture.node->context;
    member("n2")->incarnation = 0;
    sender = fixture_new_identity("n2");
    (void)snprintf(sender.client_address, sizeof(sender.client_address), "127.0.0.1:8502");
}

static bool records_sender(void)
{
    const raft_index before = context->membership_index;

    record_member_from_handshake(&fixture.node->proposals, &sender);
    return context->membership_index > before;
}

static bool records_itself(void)
{
    const raft_index before = context->membership_index;

    record_member_turn(context, &fixture.node->proposals);
    return context->membership_index > before;
}

START_TEST(new_member_is_recorded_with_incarnation_and_client_address)
{
    ck_assert(records_sender());
    ck_assert_uint_eq(member("n2")->incarnation, fixture_incarnation("n2"));
    ck_assert_str_eq(member("n2")->client_address, "127.0.0.1:8502");
    ck_assert_uint_eq(member("n1")->incarnation, fixture_incarnation("n1"));
}
END_TEST

START_TEST(only_a_leader_with_a_committed_term_records)
{
    context->view.is_term_committed = false;
    ck_assert(!records_sender());
    context->view.is_term_committed = true;
    context->view.role = RAFT_FOLLOWER;
    ck_assert(!records_sender());
}
END_TEST

START_TEST(sender_must_match_the_member)
{
    const struct wire_identity valid = sender;

    sender.envelope.from++;
    ck_assert(!records_sender());
    sender = valid;
    sender.peer_address[0] = '\0';
    ck_assert(!records_sender());
    sender = valid;
    sender.envelope.from_incarnation = 0;
    ck_assert(!records_sender());
    sender = valid;
    sender.node_name[1] = '9';
    ck_assert(!records_sender());
}
END_TEST

START_TEST(old_version_is_recorded_only_after_its_upgrade)
{
    sender.envelope.feature_level = RK_FEATURE_LEVEL_MAX - 1;

    ck_assert(!records_sender());
    sender.envelope.feature_level = RK_FEATURE_LEVEL_MAX;
    ck_assert(records_sender());
}
END_TEST

START_TEST(known_member_is_recorded_again_only_for_a_new_client_address)
{
    member("n2")->incarnation = fixture_incarnation("n2");
    memcpy(member("n2")->client_address, sender.client_address, sizeof(sender.client_address));
    ck_assert(!records_sender());
    sender.client_address[0] = '2';
    ck_assert(records_sender());
    ck_assert_str_eq(member("n2")->client_address, sender.client_address);
}
END_TEST

/* A member with another incarnation has lost its data directory, and an operator must replace it. */
START_TEST(other_incarnation_is_never_recorded)
{
    member("n2")->incarnation = fixture_incarnation("n2") + 1;
    ck_assert(!records_sender());
}
END_TEST

START_TEST(leader_records_its_changed_addresses)
{
    ck_assert(!records_itself());
    (_i == 0 ? member("n1")->client_address : member("n1")->peer_address)[0] = '2';
    ck_assert(records_itself());
    ck_assert_str_eq(member("n1")->client_address, fixture.options.client_advertise);
    ck_assert_str_eq(member("n1")->peer_address, fixture.options.peer_advertise);
}
END_TEST

/* Peers that know a node can elect it even if the entry that recorded its incarnation was lost. */
START_TEST(leader_records_its_missing_incarnation)
{
    member("n1")->incarnation = 0;
    ck_assert(records_itself());
    ck_assert_uint_eq(member("n1")->incarnation, context->incarnation);
}
END_TEST

START_TEST(leader_waits_for_a_change_in_progress)
{
    member("n1")->client_address[0] = '2';
    context->view.is_config_committed = false;
    ck_assert(!records_itself());
    context->view.is_config_committed = true;
    context->membership.is_joint = true;
    ck_assert(!records_itself());
}
END_TEST

TEST_SUITE(record_member)
{
    tcase_add_checked_fixture(tcase, setup, fixture_close);
    tcase_add_test(tcase, new_member_is_recorded_with_incarnation_and_client_address);
    tcase_add_test(tcase, only_a_leader_with_a_committed_term_records);
    tcase_add_test(tcase, sender_must_match_the_member);
    tcase_add_test(tcase, old_version_is_recorded_only_after_its_upgrade);
    tcase_add_test(tcase, known_member_is_recorded_again_only_for_a_new_client_address);
    tcase_add_test(tcase, other_incarnation_is_never_recorded);
    tcase_add_loop_test(tcase, leader_records_its_changed_addresses, 0, 2);
    tcase_add_test(tcase, leader_records_its_missing_incarnation);
    tcase_add_test(tcase, leader_waits_for_a_change_in_progress);
}
