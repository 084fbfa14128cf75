/* The rules by which new nodes bootstrap a cluster: never two, and never one beside an existing cluster. */
#include "node/bootstrap/forming.h"

#include <check.h>
#include <stdio.h>
#include <string.h>

#include "node/peer/formation.h"
#include "support/run.h"

enum { NODES = 5 };

static struct options options;
static struct node_context context;
static struct node_peers peers;
static struct forming_round forming;

static void setup(void)
{
    options = (struct options){.initial_cluster_count = NODES};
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
    forming = (struct forming_round){.number = 1, .has_listened = true};
}

static bool may_begin(uint32_t new_nodes, uint32_t others)
{
    forming.new_nodes = new_nodes;
    forming.responses = new_nodes + others;
    return forming_may_begin(&forming, &context, false);
}

START_TEST(all_initial_nodes_bootstrap_at_once)
{
    ck_assert(may_begin(NODES - 1, 0));
    ck_assert(!may_begin(NODES - 2, 0));
}
END_TEST

START_TEST(no_node_bootstraps_before_it_has_listened)
{
    forming.has_listened = false;
    forming.is_late = true;
    ck_assert(!may_begin(NODES - 1, 0));
    ck_assert(!may_begin(2, 0));
}
END_TEST

START_TEST(node_listens_for_two_election_timeouts_unless_that_is_needless)
{
    options.election_timeout_ms = 5000;
    (void)snprintf(options.peer_advertise, sizeof(options.peer_advertise), "10.0.0.1:8301");
    ck_assert_uint_eq(forming_listen_ms(&options), 10000);
    (void)snprintf(options.peer_advertise, sizeof(options.peer_advertise), "127.0.0.1:8301");
    ck_assert_uint_eq(forming_listen_ms(&options), 1200);
    options.dev = true;
    ck_assert_uint_eq(forming_listen_ms(&options), 0);
}
END_TEST

START_TEST(majority_is_not_enough_if_all_are_waited_for)
{
    options.bootstrap_waits_for_all = true;
    ck_assert(may_begin(NODES - 1, 0));
    forming.is_late = true;
    ck_assert(!may_begin(NODES - 2, 0));
}
END_TEST

START_TEST(majority_bootstraps_after_the_grace_period)
{
    ck_assert(!may_begin(2, 0));
    forming.is_late = true;
    ck_assert(may_begin(2, 0));
    ck_assert(!may_begin(1, 0));
}
END_TEST

/* A node with a used data directory may hold entries that a cluster has acknowledged. */
START_TEST(one_used_directory_prevents_bootstrap)
{
    forming.is_late = true;
    ck_assert(!may_begin(3, 1));
}
END_TEST

START_TEST(node_that_has_or_had_a_cluster_does_not_bootstrap)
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

static struct wire_identity response_from(uint64_t incarnation)
{
    return (struct wire_identity){
        .envelope = {.from_incarnation = incarnation}, .client_address = "c2", .is_forming = true};
}

START_TEST(round_ends_once_all_have_responded)
{
    const struct wire_identity response = response_from(72);

    for (uint32_t i = 1; i < NODES; i++) {
        const bool are_all = forming_add_response(&forming, &context, &peers.items[i], &response);
        ck_assert(are_all == (i == NODES - 1));
    }
    ck_assert_uint_eq(forming.new_nodes, NODES - 1);
}
END_TEST

/* A node whose disk was wiped during the election may have voted with its first incarnation. */
START_TEST(incarnation_is_fixed_once_bootstrap_begins)
{
    struct peer *peer = &peers.items[0];
    const struct wire_identity first = response_from(72);
    const struct wire_identity second = response_from(73);
    const struct wire_identity third = response_from(74);

    (void)forming_add_response(&forming, &context, peer, &first);
    (void)forming_add_response(&forming, &context, peer, &second);
    ck_assert_uint_eq(peer->reported_incarnation, 73);
    context.standing = STANDING_FORMING;
    (void)forming_add_response(&forming, &context, peer, &third);
    ck_assert_uint_eq(peer->reported_incarnation, 73);
}
END_TEST

START_TEST(bootstrap_is_abandoned_if_a_cluster_assigns_another_id)
{
    const struct raft_restored restored = {.hard_state = {.term = 5}};
    struct wire_identity response = {.asked_is_member = true, .asked_id = context.id + 1};

    context.standing = STANDING_FORMING;
    ck_assert(forming_must_abandon(&context, &restored, &response));
    ck_assert(!forming_must_abandon(&context, NULL, &response));
    response.asked_id = context.id;
    ck_assert(!forming_must_abandon(&context, &restored, &response));
    response.asked_id++;
    context.view.last.index = 1;
    ck_assert(!forming_must_abandon(&context, &restored, &response));
}
END_TEST

TEST_SUITE(forming)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, all_initial_nodes_bootstrap_at_once);
    tcase_add_test(tcase, no_node_bootstraps_before_it_has_listened);
    tcase_add_test(tcase, node_listens_for_two_election_timeouts_unless_that_is_needless);
    tcase_add_test(tcase, majority_is_not_enough_if_all_are_waited_for);
    tcase_add_test(tcase, majority_bootstraps_after_the_grace_period);
    tcase_add_test(tcase, one_used_directory_prevents_bootstrap);
    tcase_add_test(tcase, node_that_has_or_had_a_cluster_does_not_bootstrap);
    tcase_add_test(tcase, round_ends_once_all_have_responded);
    tcase_add_test(tcase, incarnation_is_fixed_once_bootstrap_begins);
    tcase_add_test(tcase, bootstrap_is_abandoned_if_a_cluster_assigns_another_id);
}
