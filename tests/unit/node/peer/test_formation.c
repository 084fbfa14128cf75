/* The members and IDs that are derived from initial-cluster. */
#include "node/peer/formation.h"

#include <check.h>

#include "support/run.h"

static struct options options;

static void setup(void)
{
    options = (struct options){
        .initial_cluster = {{.name = "n1", .address = "10.0.0.1:8301"},
                            {.name = "n2", .address = "10.0.0.2:8301"},
                            {.name = "n3", .address = "10.0.0.3:8301"}},
        .initial_cluster_count = 3,
        .election_timeout_ms = 400,
    };
}

/* Nodes of different versions must be able to bootstrap together. */
START_TEST(fingerprint_and_ids_are_the_same_in_every_version)
{
    const uint64_t formation = formation_of(&options);

    ck_assert_uint_eq(formation, UINT64_C(647329184606315214));
    ck_assert_uint_eq(formation_id(formation, "n1"), UINT64_C(6411266491918755));
}
END_TEST

START_TEST(order_of_the_nodes_does_not_matter)
{
    const uint64_t formation = formation_of(&options);
    const struct options_peer first = options.initial_cluster[0];

    options.initial_cluster[0] = options.initial_cluster[2];
    options.initial_cluster[2] = first;
    ck_assert_uint_eq(formation_of(&options), formation);
}
END_TEST

START_TEST(every_name_and_address_counts)
{
    const uint64_t formation = formation_of(&options);

    options.initial_cluster[2].address[7] = '4';
    ck_assert_uint_ne(formation_of(&options), formation);
    setup();
    options.initial_cluster[2].name[1] = '4';
    ck_assert_uint_ne(formation_of(&options), formation);
    setup();
    options.initial_cluster_count = 2;
    ck_assert_uint_ne(formation_of(&options), formation);
}
END_TEST

/* With a fingerprint, bootstrapping nodes would mistake the joining node for an initial member. */
START_TEST(node_that_joins_has_no_fingerprint)
{
    options.join[0] = 'a';
    ck_assert_uint_eq(formation_of(&options), 0);
}
END_TEST

START_TEST(members_are_voters_without_incarnations)
{
    struct membership members;
    struct raft_config config;

    formation_members(&options, &members);
    ck_assert_uint_eq(members.members_count, 3);
    ck_assert_uint_eq(members.election_timeout_ms, 400);
    for (uint32_t i = 0; i < 3; i++) {
        const char *name = options.initial_cluster[i].name;
        const struct member *member = membership_by_name(&members, name);
        ck_assert_uint_eq(member->id, formation_id(formation_of(&options), name));
        ck_assert_uint_lt(member->id, UINT64_C(1) << 53);
        ck_assert_str_eq(member->peer_address, options.initial_cluster[i].address);
        ck_assert(member->is_voter && member->incarnation == 0);
    }
    formation_config(&options, &config);
    ck_assert_uint_eq(config.voters_count, 3);
}
END_TEST

TEST_SUITE(formation)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, fingerprint_and_ids_are_the_same_in_every_version);
    tcase_add_test(tcase, order_of_the_nodes_does_not_matter);
    tcase_add_test(tcase, every_name_and_address_counts);
    tcase_add_test(tcase, node_that_joins_has_no_fingerprint);
    tcase_add_test(tcase, members_are_voters_without_incarnations);
}
