/* The rules by which new nodes form a cluster: never two of them, never one beside a cluster that is there. */
#include "node/bootstrap/forming.h"

#include <check.h>
#include <stdio.h>
#include <string.h>

#include "node/peer/formation.h"
#include "support/run.h"

enum { NODES = 5, PATIENCE_ROUNDS = 10 };

static struct options options;
static struct node_context context;
static struct node_peers peers;
static struct forming_round forming;

static void setup(void)
{
    options = (struct options){.initial_cluster_count = NODES, .client_advertise = "c1"};
    for (uint32_t i = 0; i < NODES; i++) {
        struct options_peer *peer = &options.initial_cluster[i];
        (void)snprintf(peer->name, sizeof(peer->name), "n%u", i + 1);
        (void)snprintf(peer->address, sizeof(peer->address), "10.0.0.%u:8301", i + 1);
    }
    context = (struct node_context){.options = &options,
                                    .incarnation = 71,
                                    .id = formation_id(formation_of(&options), "n1"),
                                    .standing = STANDING_ASKING};
    memset(&peers, 0, sizeof(peers));
    forming = (struct forming_round){.number = 1};
}

static bool may_begin(uint32_t fresh, uint32_t others)
{
    forming.fresh = fresh;
    forming.answers = fresh + others;
    return forming_may_begin(&forming, &context, false);
}

START_TEST(all_that_are_named_form_at_once)
{
    ck_assert(may_begin(NODES - 1, 0));
    ck_assert(!may_begin(NODES - 2, 0));
}
END_TEST

START_TEST(majority_forms_when_the_rest_has_had_its_time)
{
    forming.number = PATIENCE_ROUNDS;
    ck_assert(!may_begin(2, 0));
    forming.number++;
    ck_assert(may_begin(2, 0));
    ck_assert(!may_begin(1, 0));
}
END_TEST

/* It may hold what a cluster has acknowledged. */
START_TEST(one_that_is_not_new_keeps_all_from_forming)
{
    forming.number = PATIENCE_ROUNDS + 1;
    ck_assert(!may_begin(3, 1));
}
END_TEST

START_TEST(who_has_or_had_a_cluster_forms_none)
{
    ck_assert(may_begin(NODES - 1, 0));
    ck_assert(!forming_may_begin(&forming, &context, true));
    context.standing = STANDING_REFUSED;
    ck_assert(!may_begin(NODES - 1, 0));
    context.standing = STANDING_ASKING;
    context.membership.members_count = 1;
    ck_assert(!may_begin(NODES - 1, 0));
    context.membership.members_count = 0;
    options.join[0] = 'a';
    ck_assert(!may_begin(NODES - 1, 0));
}
END_TEST

static struct wire_identity word_of(uint64_t incarnation)
{
    return (struct wire_identity){
        .envelope = {.from_incarnation = incarnation}, .client_address = "c2", .is_forming = true};
}

START_TEST(nobody_is_waited_for_once_all_have_answered)
{
    const struct wire_identity word = word_of(72);

    for (uint32_t i = 1; i < NODES; i++) {
        const bool are_all = forming_heard(&forming, &context, &peers.items[i], &word);
        ck_assert(are_all == (i == NODES - 1));
    }
    ck_assert_uint_eq(forming.fresh, NODES - 1);
}
END_TEST

/* Whoever wiped its disk since may have voted with the one that was heard. */
START_TEST(directory_that_was_heard_stays_while_the_cluster_is_formed)
{
    struct peer *peer = &peers.items[0];
    const struct wire_identity first = word_of(72);
    const struct wire_identity second = word_of(73);
    const struct wire_identity third = word_of(74);

    (void)forming_heard(&forming, &context, peer, &first);
    (void)forming_heard(&forming, &context, peer, &second);
    ck_assert_uint_eq(peer->heard_incarnation, 73);
    context.standing = STANDING_FORMING;
    (void)forming_heard(&forming, &context, peer, &third);
    ck_assert_uint_eq(peer->heard_incarnation, 73);
}
END_TEST

START_TEST(first_entry_has_the_directory_of_each_node_that_was_heard)
{
    const struct cluster_id cluster = {.high = 7, .low = 8};
    struct membership first;

    peers.count = 2;
    peers.items[0].id = formation_id(formation_of(&options), "n2");
    peers.items[1].id = formation_id(formation_of(&options), "n3");
    const struct wire_identity word = word_of(72);
    (void)forming_heard(&forming, &context, &peers.items[0], &word);
    forming_configuration(&context, &peers, cluster, &first);
    ck_assert_uint_eq(first.members_count, NODES);
    ck_assert(cluster_id_equal(first.cluster, cluster));
    ck_assert_uint_eq(membership_by_name(&first, "n1")->incarnation, 71);
    ck_assert_str_eq(membership_by_name(&first, "n1")->client_address, "c1");
    ck_assert_uint_eq(membership_by_name(&first, "n2")->incarnation, 72);
    ck_assert_str_eq(membership_by_name(&first, "n2")->client_address, "c2");
    ck_assert_uint_eq(membership_by_name(&first, "n3")->incarnation, 0);
}
END_TEST

START_TEST(forming_is_given_up_for_a_cluster_that_has_the_node_elsewhere)
{
    const struct raft_restored kept = {.hard_state = {.term = 5}};
    struct wire_identity word = {.asked_is_member = true, .asked_id = context.id + 1};

    context.standing = STANDING_FORMING;
    ck_assert(forming_is_over(&context, &kept, &word));
    ck_assert(!forming_is_over(&context, NULL, &word));
    word.asked_id = context.id;
    ck_assert(!forming_is_over(&context, &kept, &word));
    word.asked_id++;
    context.view.last.index = 1;
    ck_assert(!forming_is_over(&context, &kept, &word));
}
END_TEST

TEST_SUITE(forming)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, all_that_are_named_form_at_once);
    tcase_add_test(tcase, majority_forms_when_the_rest_has_had_its_time);
    tcase_add_test(tcase, one_that_is_not_new_keeps_all_from_forming);
    tcase_add_test(tcase, who_has_or_had_a_cluster_forms_none);
    tcase_add_test(tcase, nobody_is_waited_for_once_all_have_answered);
    tcase_add_test(tcase, directory_that_was_heard_stays_while_the_cluster_is_formed);
    tcase_add_test(tcase, first_entry_has_the_directory_of_each_node_that_was_heard);
    tcase_add_test(tcase, forming_is_given_up_for_a_cluster_that_has_the_node_elsewhere);
}
