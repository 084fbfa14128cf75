/* The table of peers. */
#include "node/peer/peers.h"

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
    peers_update(&peers, &context);
}

static void join_at(const char *address)
{
    (void)snprintf(options.join, sizeof(options.join), "%s", address);
    peers_update(&peers, &context);
}

static const char *leader_address(void)
{
    const struct peer *leader = peers_find(&peers, NODE_CONTACT_LEADER);

    return leader == NULL ? "" : leader->address;
}

START_TEST(peers_are_the_other_members)
{
    set_three_members();
    ck_assert_uint_eq(peers.count, 2);
    ck_assert_ptr_null(peers_find(&peers, SELF));
    ck_assert_str_eq(peers_find(&peers, 12)->address, "10.0.1.12:8301");
    ck_assert_str_eq(peers_find(&peers, 13)->name, "n13");
}
END_TEST

START_TEST(remaining_member_keeps_its_state)
{
    set_three_members();
    peers_find(&peers, 13)->feature_level = 5;
    context.membership.members_count = 0;
    add_member(SELF);
    add_member(13);
    add_member(14);
    peers_update(&peers, &context);
    ck_assert_uint_eq(peers.count, 2);
    ck_assert_uint_eq(peers_find(&peers, 13)->feature_level, 5);
    ck_assert_uint_eq(peers_find(&peers, 14)->feature_level, 0);
    ck_assert_ptr_null(peers_find(&peers, 12));
}
END_TEST

START_TEST(peers_come_from_initial_cluster_without_a_configuration)
{
    context.id = formation_id(formation_of(&options), "n1");
    peers_update(&peers, &context);
    ck_assert_uint_eq(peers.count, 1);
    ck_assert_str_eq(peers.items[0].name, "n2");
    ck_assert_str_eq(peers.items[0].address, "10.0.0.2:8301");
}
END_TEST

START_TEST(joining_node_keeps_the_join_and_leader_addresses)
{
    join_at("10.0.0.2:8301");
    ck_assert_uint_eq(peers.count, 1);
    ck_assert_str_eq(peers_find(&peers, NODE_CONTACT_GIVEN)->address, "10.0.0.2:8301");
    peers_add_leader(&peers, &context, "10.0.0.3:8301");
    peers_update(&peers, &context);
    ck_assert_uint_eq(peers.count, 2);
    ck_assert_str_eq(leader_address(), "10.0.0.3:8301");
}
END_TEST

START_TEST(leader_is_added_once_and_is_never_this_node)
{
    join_at("10.0.0.2:8301");
    peers_add_leader(&peers, &context, "");
    peers_add_leader(&peers, &context, "10.0.0.1:8301");
    peers_add_leader(&peers, &context, "10.0.0.2:8301");
    ck_assert_str_eq(leader_address(), "");
    peers_add_leader(&peers, &context, "10.0.0.3:8301");
    peers_add_leader(&peers, &context, "10.0.0.4:8301");
    ck_assert_str_eq(leader_address(), "10.0.0.4:8301");
    ck_assert_uint_eq(peers.count, 2);
}
END_TEST

START_TEST(leaderless_peer_does_not_replace_a_known_leader)
{
    const struct wire_identity follower = {.leader = 12};
    const struct wire_identity lost = {.leader = 0};

    set_three_members();
    const struct peer *peer = peers_find(&peers, 13);
    ck_assert(peers_should_update_leader(&peers, peer, &lost));
    peers_add_leader(&peers, &context, "10.0.0.9:8301");
    ck_assert(!peers_should_update_leader(&peers, peer, &lost));
    ck_assert(peers_should_update_leader(&peers, peer, &follower));
    ck_assert(peers_should_update_leader(&peers, peers_find(&peers, NODE_CONTACT_LEADER), &lost));
}
END_TEST

START_TEST(leader_address_comes_from_the_configuration_or_the_informant)
{
    char address[RK_ADDRESS_SIZE_MAX + 1] = "";

    set_three_members();
    peers.claimed_leader = 13;
    peers_copy_leader_address(&peers, &context, address);
    ck_assert_str_eq(address, ""); /* only non-members use claimed_leader */
    context.standing = STANDING_REMOVED;
    peers_copy_leader_address(&peers, &context, address);
    ck_assert_str_eq(address, "10.0.1.13:8301");
    context.view.leader = 12;
    peers_copy_leader_address(&peers, &context, address);
    ck_assert_str_eq(address, "10.0.1.12:8301");
}
END_TEST

START_TEST(first_configuration_has_the_reported_incarnations)
{
    const struct cluster_id cluster = {.high = 7, .low = 8};
    struct membership first;

    options.initial_cluster[2] = (struct options_peer){.name = "n3", .address = "10.0.0.3:8301"};
    options.initial_cluster_count = 3;
    memcpy(options.client_advertise, "c1", 3);
    context.id = formation_id(formation_of(&options), "n1");
    context.incarnation = 71;
    peers_update(&peers, &context);
    struct peer *heard = peers_find(&peers, formation_id(formation_of(&options), "n2"));
    heard->reported_incarnation = 72;
    memcpy(heard->reported_client_address, "c2", 3);
    peers_first_configuration(&peers, &context, cluster, &first);
    ck_assert_uint_eq(first.members_count, 3);
    ck_assert(cluster_id_equal(first.cluster, cluster));
    ck_assert_uint_eq(membership_by_name(&first, "n1")->incarnation, 71);
    ck_assert_str_eq(membership_by_name(&first, "n1")->client_address, "c1");
    ck_assert_uint_eq(membership_by_name(&first, "n2")->incarnation, 72);
    ck_assert_str_eq(membership_by_name(&first, "n2")->client_address, "c2");
    ck_assert_uint_eq(membership_by_name(&first, "n3")->incarnation, 0);
}
END_TEST

TEST_SUITE(peers)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, peers_are_the_other_members);
    tcase_add_test(tcase, remaining_member_keeps_its_state);
    tcase_add_test(tcase, peers_come_from_initial_cluster_without_a_configuration);
    tcase_add_test(tcase, joining_node_keeps_the_join_and_leader_addresses);
    tcase_add_test(tcase, leader_is_added_once_and_is_never_this_node);
    tcase_add_test(tcase, leaderless_peer_does_not_replace_a_known_leader);
    tcase_add_test(tcase, leader_address_comes_from_the_configuration_or_the_informant);
    tcase_add_test(tcase, first_configuration_has_the_reported_incarnations);
}
