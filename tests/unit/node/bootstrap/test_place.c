/* What a data directory makes of the node that starts with it. */
#include "node/bootstrap/place.h"

#include <check.h>
#include <stdio.h>

#include "node/peer/formation.h"
#include "support/run.h"

enum { INCARNATION = 71 };

static struct options options;
static struct node_context context;
static struct membership before;

static void setup(void)
{
    options = (struct options){
        .node_id = "n1",
        .peer_advertise = "10.0.0.1:8301",
        .initial_cluster = {{.name = "n1", .address = "10.0.0.1:8301"},
                            {.name = "n2", .address = "10.0.0.2:8301"}},
        .initial_cluster_count = 2,
    };
    context = (struct node_context){.options = &options, .incarnation = INCARNATION};
    before = (struct membership){.members_count = 0};
}

/* "n1" at 10.0.0.1, and so on. */
static void add(struct membership *membership, raft_node_id id, uint32_t number,
                uint64_t incarnation)
{
    struct member member = {.id = id, .incarnation = incarnation, .is_voter = true};

    (void)snprintf(member.name, sizeof(member.name), "n%u", number);
    (void)snprintf(member.peer_address, sizeof(member.peer_address), "10.0.0.%u:8301", number);
    ck_assert_int_eq(membership_add(membership, &member), RK_OK);
}

static struct place start(void)
{
    return place_at_start(&context, &before, false);
}

static raft_node_id id_by_initial_cluster(void)
{
    return formation_id(formation_of(&options), "n1");
}

START_TEST(new_directory_asks)
{
    const struct place place = start();

    ck_assert_int_eq(place.standing, STANDING_ASKING);
    ck_assert_uint_eq(place.id, id_by_initial_cluster());
    ck_assert_ptr_null(place.refusal);
}
END_TEST

/* Pitfall 94: of one that joins, the term is all that the leader's first message has left on its disk. */
START_TEST(term_without_a_log_is_of_forming_and_of_nothing_else)
{
    context.view.hard_state.term = 1;
    ck_assert_int_eq(start().standing, STANDING_FORMING);
    ck_assert_int_eq(place_at_start(&context, &before, true).standing, STANDING_ASKING);
    options.join[0] = 'a';
    ck_assert_int_eq(start().standing, STANDING_ASKING);
}
END_TEST

START_TEST(directory_in_the_configuration_has_its_place)
{
    add(&context.membership, 21, 1, INCARNATION);
    add(&context.membership, 22, 2, 5);
    const struct place place = start();
    ck_assert_int_eq(place.standing, STANDING_CLAIMING); /* of what the log has for it */
    ck_assert_uint_eq(place.id, 21);
    ck_assert_ptr_eq(place_in(&context.membership, &context), &context.membership.members[0]);
}
END_TEST

/* Dissertation 4.2.2: it may be the only one that has the entry, and nobody else can win then. */
START_TEST(leader_that_removed_itself_keeps_its_place)
{
    add(&before, 21, 1, INCARNATION);
    add(&before, 22, 2, 5);
    add(&context.membership, 22, 2, 5);
    add(&context.membership, 23, 1, 6); /* a newcomer with its name */
    const struct place place = start();
    ck_assert_int_eq(place.standing, STANDING_MEMBER);
    ck_assert_uint_eq(place.id, 21);
}
END_TEST

/* It votes for nobody under an id that the cluster gave another directory. */
START_TEST(directory_that_is_not_the_known_one_has_an_id_that_is_nobodys)
{
    add(&context.membership, 21, 1, INCARNATION + 1);
    add(&context.membership, 22, 2, 5);
    const struct place place = start();
    ck_assert_int_eq(place.standing, STANDING_ASKING);
    ck_assert_uint_ne(place.id, 21);
    ck_assert_uint_ne(place.id, id_by_initial_cluster());
}
END_TEST

START_TEST(node_at_another_address_waits_with_an_id_that_is_nobodys)
{
    add(&context.membership, 21, 1, INCARNATION);
    add(&context.membership, 22, 2, 5);
    options.peer_advertise[7] = '9';
    const struct place place = start();
    ck_assert_int_eq(place.standing, STANDING_REFUSED);
    ck_assert_uint_eq(place.moved->id, 21);
    ck_assert_uint_ne(place.id, 21);
}
END_TEST

START_TEST(configuration_without_the_node_is_another_nodes_directory)
{
    add(&context.membership, 22, 2, 5);
    ck_assert_ptr_nonnull(start().refusal);
    ck_assert_ptr_null(place_at_start(&context, &before, true).refusal);
    options.join[0] = 'a';
    ck_assert_ptr_null(start().refusal);
}
END_TEST

START_TEST(configuration_without_any_of_initial_cluster_is_another_clusters_directory)
{
    add(&context.membership, 21, 1, INCARNATION);
    add(&context.membership, 23, 3, 5);
    ck_assert_ptr_nonnull(start().refusal);
    setup();
    add(&context.membership, id_by_initial_cluster(), 1, INCARNATION);
    add(&context.membership, 23, 3, 5);
    ck_assert_ptr_null(start().refusal); /* the members have changed since */
}
END_TEST

TEST_SUITE(place)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, new_directory_asks);
    tcase_add_test(tcase, term_without_a_log_is_of_forming_and_of_nothing_else);
    tcase_add_test(tcase, directory_in_the_configuration_has_its_place);
    tcase_add_test(tcase, leader_that_removed_itself_keeps_its_place);
    tcase_add_test(tcase, directory_that_is_not_the_known_one_has_an_id_that_is_nobodys);
    tcase_add_test(tcase, node_at_another_address_waits_with_an_id_that_is_nobodys);
    tcase_add_test(tcase, configuration_without_the_node_is_another_nodes_directory);
    tcase_add_test(tcase,
                   configuration_without_any_of_initial_cluster_is_another_clusters_directory);
}
