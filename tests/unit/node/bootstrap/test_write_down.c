/* What a leader writes into the configuration about members that have come up. */
#include "node/bootstrap/write_down.h"

#include <check.h>
#include <string.h>

#include "node/propose/levels.h"
#include "node/request/propose.h"
#include "support/run.h"

enum { SELF = 1, OTHER = 2, INCARNATION = 22 };

static struct options options;
static struct node_context context;
static struct member *other;
static struct wire_identity asker;
static struct membership proposed;
static uint32_t proposals;
static bool is_too_old;

/* -- what the part asks of the others -- */

enum rk_status node_propose_membership(struct node *node, const struct membership *membership)
{
    (void)node;
    proposed = *membership;
    proposals++;
    return RK_OK;
}

bool node_feature_may_join(struct node *node, const struct member *member,
                           const struct wire_envelope *envelope)
{
    (void)node;
    ck_assert_uint_eq(member->id, OTHER);
    ck_assert_uint_eq(envelope->from_incarnation, asker.envelope.from_incarnation);
    return !is_too_old;
}

/* -- */

/* n2 has come up for the first time and says so. */
static void setup(void)
{
    options = (struct options){
        .peer_advertise = "10.0.0.1:8301",
        .client_advertise = "10.0.0.1:8300",
    };
    context = (struct node_context){
        .options = &options,
        .id = SELF,
        .membership = {.members_count = 2,
                       .members = {{.id = SELF,
                                    .incarnation = 11,
                                    .name = "n1",
                                    .peer_address = "10.0.0.1:8301",
                                    .client_address = "10.0.0.1:8300",
                                    .is_voter = true},
                                   {.id = OTHER,
                                    .name = "n2",
                                    .peer_address = "10.0.0.2:8301",
                                    .is_voter = true}}},
        .view = {.role = RAFT_LEADER, .is_term_committed = true, .is_config_committed = true},
    };
    other = &context.membership.members[1];
    asker = (struct wire_identity){
        .envelope = {.from = OTHER, .from_incarnation = INCARNATION},
        .node_name = "n2",
        .peer_address = "10.0.0.2:8301",
        .client_address = "10.0.0.2:8300",
    };
    proposals = 0;
    is_too_old = false;
}

static bool is_written_down(void)
{
    const uint32_t before = proposals;

    write_down_heard(&context, &asker, NULL);
    return proposals > before;
}

START_TEST(newcomer_is_written_down_with_its_incarnation_and_address)
{
    ck_assert(is_written_down());
    ck_assert_uint_eq(proposed.members[1].incarnation, INCARNATION);
    ck_assert_str_eq(proposed.members[1].client_address, "10.0.0.2:8300");
    ck_assert_uint_eq(proposed.members[0].incarnation, 11);
}
END_TEST

START_TEST(only_a_leader_whose_term_is_committed_writes_down)
{
    context.view.is_term_committed = false;
    ck_assert(!is_written_down());
    context.view.is_term_committed = true;
    context.view.role = RAFT_FOLLOWER;
    ck_assert(!is_written_down());
}
END_TEST

/* Who does not know its id, is at another address or names no directory has no place of that kind. */
START_TEST(newcomer_must_be_the_one_that_is_waited_for)
{
    asker.envelope.from = OTHER + 1;
    ck_assert(!is_written_down());
    asker.envelope.from = OTHER;
    asker.peer_address[0] = '\0';
    ck_assert(!is_written_down());
    memcpy(asker.peer_address, other->peer_address, sizeof(asker.peer_address));
    asker.envelope.from_incarnation = 0;
    ck_assert(!is_written_down());
    asker.envelope.from_incarnation = INCARNATION;
    asker.node_name[1] = '9';
    ck_assert(!is_written_down());
}
END_TEST

START_TEST(newcomer_that_cannot_read_the_log_is_not_written_down)
{
    is_too_old = true;
    ck_assert(!is_written_down());
}
END_TEST

START_TEST(known_member_is_written_down_anew_where_clients_reach_it_elsewhere)
{
    other->incarnation = INCARNATION;
    ck_assert(is_written_down());
    *other = proposed.members[1];
    ck_assert(!is_written_down());
}
END_TEST

/* Its disk was lost: that is for an operator to settle. */
START_TEST(known_member_with_another_directory_is_never_written_down)
{
    other->incarnation = INCARNATION + 1;
    ck_assert(!is_written_down());
}
END_TEST

static bool writes_itself_down(void)
{
    const uint32_t before = proposals;

    write_down_turn(&context, NULL);
    return proposals > before;
}

START_TEST(leader_writes_its_own_addresses_down_where_they_changed)
{
    ck_assert(!writes_itself_down());
    context.membership.members[0].client_address[0] = '\0';
    context.membership.members[0].peer_address[0] = '\0';
    ck_assert(writes_itself_down());
    ck_assert_str_eq(proposed.members[0].client_address, options.client_advertise);
    ck_assert_str_eq(proposed.members[0].peer_address, options.peer_advertise);
}
END_TEST

/* It may have been elected by others that had heard of it, when the entry that wrote it down was lost. */
START_TEST(leader_writes_its_own_incarnation_down_where_it_is_missing)
{
    context.incarnation = 11;
    context.membership.members[0].incarnation = 0;
    ck_assert(writes_itself_down());
    ck_assert_uint_eq(proposed.members[0].incarnation, 11);
}
END_TEST

START_TEST(leader_waits_with_its_own_addresses_for_a_change_under_way)
{
    context.membership.members[0].client_address[0] = '\0';
    context.view.is_config_committed = false;
    ck_assert(!writes_itself_down());
    context.view.is_config_committed = true;
    context.membership.is_joint = true;
    ck_assert(!writes_itself_down());
}
END_TEST

TEST_SUITE(write_down)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, newcomer_is_written_down_with_its_incarnation_and_address);
    tcase_add_test(tcase, only_a_leader_whose_term_is_committed_writes_down);
    tcase_add_test(tcase, newcomer_must_be_the_one_that_is_waited_for);
    tcase_add_test(tcase, newcomer_that_cannot_read_the_log_is_not_written_down);
    tcase_add_test(tcase, known_member_is_written_down_anew_where_clients_reach_it_elsewhere);
    tcase_add_test(tcase, known_member_with_another_directory_is_never_written_down);
    tcase_add_test(tcase, leader_writes_its_own_addresses_down_where_they_changed);
    tcase_add_test(tcase, leader_writes_its_own_incarnation_down_where_it_is_missing);
    tcase_add_test(tcase, leader_waits_with_its_own_addresses_for_a_change_under_way);
}
