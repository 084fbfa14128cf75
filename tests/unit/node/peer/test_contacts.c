/* Whom a node may speak to, and what it keeps of whom it knows. */
#include "node/peer/contacts.h"

#include <check.h>
#include <stdio.h>
#include <string.h>

#include "node/peer/formation.h"
#include "support/run.h"

enum { SELF = 11 };

static struct options options;
static struct node_context context;
static struct node_peers peers;

static void setup(void)
{
    options = (struct options){
        .initial_cluster = {{.name = "n1", .address = "10.0.0.1:8301"},
                            {.name = "n2", .address = "10.0.0.2:8301"}},
        .initial_cluster_count = 2,
        .peer_advertise = "10.0.0.1:8301",
    };
    context = (struct node_context){.options = &options, .id = SELF};
    memset(&peers, 0, sizeof(peers));
}

static void add_member(raft_node_id id)
{
    struct member member = {.id = id, .incarnation = id, .is_voter = true};

    (void)snprintf(member.name, sizeof(member.name), "n%u", (unsigned)id);
    (void)snprintf(member.peer_address, sizeof(member.peer_address), "10.0.1.%u:8301",
                   (unsigned)id);
    ck_assert_int_eq(membership_add(&context.membership, &member), RK_OK);
}

static void set_three_members(void)
{
    add_member(SELF);
    add_member(12);
    add_member(13);
    contacts_set(&peers, &context);
}

static void join_at(const char *address)
{
    (void)snprintf(options.join, sizeof(options.join), "%s", address);
    contacts_set(&peers, &context);
}

static const char *leader_address(void)
{
    const struct peer *leader = contacts_find(&peers, NODE_CONTACT_LEADER);

    return leader == NULL ? "" : leader->address;
}

START_TEST(others_in_the_log_are_spoken_to)
{
    set_three_members();
    ck_assert_uint_eq(peers.count, 2);
    ck_assert_ptr_null(contacts_find(&peers, SELF));
    ck_assert_str_eq(contacts_find(&peers, 12)->address, "10.0.1.12:8301");
    ck_assert_str_eq(contacts_find(&peers, 13)->name, "n13");
}
END_TEST

START_TEST(what_is_known_of_a_member_that_stays_is_kept)
{
    set_three_members();
    contacts_find(&peers, 13)->feature_level = 5;
    context.membership.members_count = 0;
    add_member(SELF);
    add_member(13);
    add_member(14);
    contacts_set(&peers, &context);
    ck_assert_uint_eq(peers.count, 2);
    ck_assert_uint_eq(contacts_find(&peers, 13)->feature_level, 5);
    ck_assert_uint_eq(contacts_find(&peers, 14)->feature_level, 0);
    ck_assert_ptr_null(contacts_find(&peers, 12));
}
END_TEST

START_TEST(without_a_log_those_of_initial_cluster_are_asked)
{
    context.id = formation_id(formation_of(&options), "n1");
    contacts_set(&peers, &context);
    ck_assert_uint_eq(peers.count, 1);
    ck_assert_str_eq(peers.items[0].name, "n2");
    ck_assert_str_eq(peers.items[0].address, "10.0.0.2:8301");
}
END_TEST

START_TEST(joining_node_asks_where_it_was_told_and_the_leader)
{
    join_at("10.0.0.2:8301");
    ck_assert_uint_eq(peers.count, 1);
    ck_assert_str_eq(contacts_find(&peers, NODE_CONTACT_GIVEN)->address, "10.0.0.2:8301");
    contacts_add_leader(&peers, &context, "10.0.0.3:8301");
    contacts_set(&peers, &context);
    ck_assert_uint_eq(peers.count, 2);
    ck_assert_str_eq(leader_address(), "10.0.0.3:8301");
}
END_TEST

START_TEST(leader_is_added_once_and_never_this_node_itself)
{
    join_at("10.0.0.2:8301");
    contacts_add_leader(&peers, &context, "");
    contacts_add_leader(&peers, &context, "10.0.0.1:8301");
    contacts_add_leader(&peers, &context, "10.0.0.2:8301");
    ck_assert_str_eq(leader_address(), "");
    contacts_add_leader(&peers, &context, "10.0.0.3:8301");
    contacts_add_leader(&peers, &context, "10.0.0.4:8301");
    ck_assert_str_eq(leader_address(), "10.0.0.4:8301");
    ck_assert_uint_eq(peers.count, 2);
}
END_TEST

START_TEST(who_follows_nobody_does_not_outweigh_who_has_a_leader)
{
    const struct wire_identity follower = {.leader = 12};
    const struct wire_identity lost = {.leader = 0};

    set_three_members();
    const struct peer *peer = contacts_find(&peers, 13);
    ck_assert(contacts_is_news(&peers, peer, &lost));
    contacts_add_leader(&peers, &context, "10.0.0.9:8301");
    ck_assert(!contacts_is_news(&peers, peer, &lost));
    ck_assert(contacts_is_news(&peers, peer, &follower));
    ck_assert(contacts_is_news(&peers, contacts_find(&peers, NODE_CONTACT_LEADER), &lost));
}
END_TEST

START_TEST(others_are_told_the_leader_of_the_log_or_who_said_that_it_leads)
{
    char address[RK_ADDRESS_SIZE_MAX + 1] = "";

    set_three_members();
    peers.told_by = 13;
    contacts_tell(&peers, &context, address);
    ck_assert_str_eq(address, ""); /* a member has not heard of its removal */
    context.standing = STANDING_REMOVED;
    contacts_tell(&peers, &context, address);
    ck_assert_str_eq(address, "10.0.1.13:8301");
    context.view.leader = 12;
    contacts_tell(&peers, &context, address);
    ck_assert_str_eq(address, "10.0.1.12:8301");
}
END_TEST

TEST_SUITE(contacts)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, others_in_the_log_are_spoken_to);
    tcase_add_test(tcase, what_is_known_of_a_member_that_stays_is_kept);
    tcase_add_test(tcase, without_a_log_those_of_initial_cluster_are_asked);
    tcase_add_test(tcase, joining_node_asks_where_it_was_told_and_the_leader);
    tcase_add_test(tcase, leader_is_added_once_and_never_this_node_itself);
    tcase_add_test(tcase, who_follows_nobody_does_not_outweigh_who_has_a_leader);
    tcase_add_test(tcase, others_are_told_the_leader_of_the_log_or_who_said_that_it_leads);
}
