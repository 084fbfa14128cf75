/* Whose data directory is the wrong one: this node's, or another's. */
#include "node/bootstrap/foreign.h"

#include <check.h>
#include <stdio.h>
#include <string.h>

#include "node/peer/contacts.h"
#include "support/run.h"

static struct membership membership;
static struct node_peers peers;

static void setup(void)
{
    membership = (struct membership){.members_count = 0};
    memset(&peers, 0, sizeof(peers));
}

static struct peer *add(raft_node_id id, raft_node_id replaces)
{
    struct member member = {.id = id, .is_voter = replaces == 0, .replaces = replaces};
    struct peer *peer = &peers.items[peers.count];

    (void)snprintf(member.name, sizeof(member.name), "n%u", (unsigned)id);
    (void)snprintf(member.peer_address, sizeof(member.peer_address), "a%u", (unsigned)id);
    ck_assert_int_eq(membership_add(&membership, &member), RK_OK);
    peer->id = id;
    peers.count++;
    return peer;
}

START_TEST(more_than_half_of_the_voters_have_to_say_so)
{
    add(1, 0);
    add(2, 0)->is_foreign = true;
    add(3, 0)->is_foreign = true;
    add(4, 0);
    ck_assert(!foreign_are_most(&peers, &membership));
    contacts_find(&peers, 4)->is_foreign = true;
    ck_assert(foreign_are_most(&peers, &membership));
}
END_TEST

START_TEST(learner_has_no_say)
{
    add(1, 0);
    add(2, 0)->is_foreign = true;
    add(3, 0);
    add(4, 3)->is_foreign = true; /* is to replace a voter */
    ck_assert(!foreign_are_most(&peers, &membership));
}
END_TEST

/* Both are asked at the same address, and one answers for both. */
START_TEST(who_takes_anothers_place_counts_once)
{
    add(1, 0);
    add(2, 0);
    add(3, 0)->is_foreign = true;
    add(4, 3)->is_foreign = true;
    membership.members[3].is_voter = true;
    ck_assert(!foreign_are_most(&peers, &membership));
    contacts_find(&peers, 2)->is_foreign = true;
    ck_assert(!foreign_are_most(&peers, &membership));
    contacts_find(&peers, 1)->is_foreign = true;
    ck_assert(foreign_are_most(&peers, &membership));
}
END_TEST

TEST_SUITE(foreign)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, more_than_half_of_the_voters_have_to_say_so);
    tcase_add_test(tcase, learner_has_no_say);
    tcase_add_test(tcase, who_takes_anothers_place_counts_once);
}
