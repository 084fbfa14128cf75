/* Whose word removes a member, and when it asks (pitfalls 85, 86). */
#include "node/bootstrap/removed.h"

#include <check.h>

#include "support/run.h"

enum { SELF = 21, TERM = 5, TIMEOUT_MS = 400, SILENCE_MS = 3 * TIMEOUT_MS };

static struct options options = {.election_timeout_ms = TIMEOUT_MS};
static struct node_context context;
static struct membership before;
static struct wire_identity word;

/* A member, and a leader that does not know it any more. */
static void setup(void)
{
    const struct member self = {.id = SELF, .name = "n1", .peer_address = "a", .is_voter = true};

    context = (struct node_context){
        .options = &options,
        .now_ms = 10000,
        .standing = STANDING_MEMBER,
        .is_firm = true,
        .id = SELF,
        .membership = {.cluster = {.high = 7}},
        .view = {.last = {.term = TERM, .index = 9}, .leader_contact_ms = 10000},
    };
    ck_assert_int_eq(membership_add(&context.membership, &self), RK_OK);
    before = (struct membership){.members_count = 0};
    word = (struct wire_identity){
        .envelope = {.cluster_high = 7, .from = 22}, .leader = 22, .term = TERM};
}

static enum standing hear(void)
{
    return removed_standing(&context, &before, &word);
}

START_TEST(member_asks_once_no_leader_has_talked_to_it_for_long)
{
    context.now_ms += SILENCE_MS - 1;
    ck_assert(!removed_asks(&context));
    context.now_ms++;
    ck_assert(removed_asks(&context));
    context.core_since_ms = context.now_ms; /* it has only just started */
    ck_assert(!removed_asks(&context));
    context.core_since_ms = 0;
    context.view.role = RAFT_LEADER;
    ck_assert(!removed_asks(&context));
    context.standing = STANDING_REMOVED;
    ck_assert(removed_asks(&context));
}
END_TEST

START_TEST(word_of_a_leader_removes)
{
    ck_assert_int_eq(hear(), STANDING_REMOVED);
    word.asked_is_member = true; /* somebody else has its name */
    word.asked_id = SELF + 1;
    ck_assert_int_eq(hear(), STANDING_REMOVED);
    word.asked_id = SELF;
    ck_assert_int_eq(hear(), STANDING_MEMBER);
}
END_TEST

START_TEST(word_of_nobody_else_removes)
{
    word.leader = 23;
    ck_assert_int_eq(hear(), STANDING_MEMBER); /* a follower's log may be older */
    setup();
    word.term = TERM - 1;
    ck_assert_int_eq(hear(), STANDING_MEMBER);
    setup();
    word.envelope.cluster_high++;
    ck_assert_int_eq(hear(), STANDING_MEMBER);
}
END_TEST

/* Another leader may have taken the entry back. */
START_TEST(removed_member_comes_back_to_what_it_was)
{
    context.standing = STANDING_REMOVED;
    ck_assert_int_eq(hear(), STANDING_REMOVED);
    word.asked_is_member = true;
    word.asked_id = SELF;
    ck_assert_int_eq(hear(), STANDING_MEMBER);
    before = context.membership;
    context.membership.members_count = 0;
    ck_assert_int_eq(hear(), STANDING_MEMBER);
    before.members_count = 0; /* the entry that names it never came */
    ck_assert_int_eq(hear(), STANDING_CLAIMING);
}
END_TEST

TEST_SUITE(removed)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, member_asks_once_no_leader_has_talked_to_it_for_long);
    tcase_add_test(tcase, word_of_a_leader_removes);
    tcase_add_test(tcase, word_of_nobody_else_removes);
    tcase_add_test(tcase, removed_member_comes_back_to_what_it_was);
}
