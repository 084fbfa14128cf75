/* The rules for joining a cluster, changing address and being removed. */
#include "node/bootstrap/join.h"

#include <check.h>
#include <stdio.h>
#include <string.h>

#include "node/peer/formation.h"
#include "support/run.h"

enum { SELF = 21, INCARNATION = 71, CLUSTER = 7, LEVEL = 3, TERM = 5, TIMEOUT_MS = 400 };

static struct options options;
static struct node_context context;
static struct membership previous;
static struct node_peers peers;
static struct wire_identity response;

/* A new node n1, and a response from a cluster that has added it. */
static void setup(void)
{
    options = (struct options){
        .node_id = "n1",
        .peer_advertise = "10.0.0.1:8301",
        .initial_cluster = {{.name = "n1", .address = "10.0.0.1:8301"},
                            {.name = "n2", .address = "10.0.0.2:8301"}},
        .initial_cluster_count = 2,
        .feature_level_max = LEVEL,
        .election_timeout_ms = TIMEOUT_MS,
    };
    context = (struct node_context){
        .options = &options, .incarnation = INCARNATION, .standing = STANDING_ASKING};
    previous = (struct membership){.members_count = 0};
    memset(&peers, 0, sizeof(peers));
    response = (struct wire_identity){
        .envelope = {.cluster_high = CLUSTER}, .asked_is_member = true, .cluster_level = LEVEL};
}

/* Adds the voter "n1" at 10.0.0.1, and so on. */
static void add(struct membership *membership, raft_node_id id, uint32_t number,
                uint64_t incarnation)
{
    struct member member = {.id = id, .incarnation = incarnation, .is_voter = true};

    (void)snprintf(member.name, sizeof(member.name), "n%u", number);
    (void)snprintf(member.peer_address, sizeof(member.peer_address), "10.0.0.%u:8301", number);
    ck_assert_int_eq(membership_add(membership, &member), RK_OK);
}

static void log_has_node(uint64_t incarnation)
{
    context.membership.cluster.high = CLUSTER;
    add(&context.membership, SELF, 1, incarnation);
    add(&context.membership, 22, 2, 5);
}

static void be_member(void)
{
    log_has_node(INCARNATION);
    context.id = SELF;
    context.standing = STANDING_MEMBER;
    context.is_firm = true;
}

static void move(void)
{
    options.peer_advertise[7] = '9';
}

/* -- startup -- */

static struct join_start start(void)
{
    return join_at_start(&context, &previous, false);
}

static raft_node_id bootstrap_id(void)
{
    return formation_id(formation_of(&options), "n1");
}

START_TEST(new_directory_looks_for_a_cluster)
{
    ck_assert_int_eq(start().standing, STANDING_ASKING);
    ck_assert_uint_eq(start().id, bootstrap_id());
    ck_assert_ptr_null(start().error);
}
END_TEST

/* The leader's first message leaves only a term on a joining node's disk. */
START_TEST(term_without_log_resumes_bootstrap_only_for_an_initial_node)
{
    context.view.hard_state.term = 1;
    ck_assert_int_eq(start().standing, STANDING_FORMING);
    ck_assert_int_eq(join_at_start(&context, &previous, true).standing, STANDING_ASKING);
    options.join[0] = 'a';
    ck_assert_int_eq(start().standing, STANDING_ASKING);
}
END_TEST

START_TEST(recorded_directory_gets_its_id)
{
    log_has_node(INCARNATION);
    ck_assert_int_eq(start().standing, STANDING_CLAIMING);
    ck_assert_uint_eq(start().id, SELF);
    ck_assert_ptr_null(start().moved);
}
END_TEST

/* Dissertation 4.2.2: it may be the only node with the entry, and no other can win an election then. */
START_TEST(leader_that_removed_itself_starts_as_a_member)
{
    add(&previous, SELF, 1, INCARNATION);
    add(&previous, 22, 2, 5);
    add(&context.membership, 22, 2, 5);
    add(&context.membership, 23, 1, 6); /* a new member with the same name */
    ck_assert_int_eq(start().standing, STANDING_MEMBER);
    ck_assert_uint_eq(start().id, SELF);
}
END_TEST

/* It must not vote under the ID of the lost directory, whatever its address is. */
START_TEST(other_incarnation_gets_an_unused_id)
{
    log_has_node(INCARNATION + 1);
    if (_i == 1) {
        move();
    }
    ck_assert_int_eq(start().standing, STANDING_ASKING);
    ck_assert_ptr_null(start().moved);
    ck_assert_uint_ne(start().id, SELF);
    ck_assert_uint_ne(start().id, bootstrap_id());
}
END_TEST

START_TEST(moved_node_waits_under_an_unused_id)
{
    log_has_node(INCARNATION);
    move();
    ck_assert_int_eq(start().standing, STANDING_REFUSED);
    ck_assert_uint_eq(start().moved->id, SELF);
    ck_assert_uint_ne(start().id, SELF);
}
END_TEST

START_TEST(moved_sole_voter_does_not_wait)
{
    log_has_node(INCARNATION);
    move();
    context.membership.members[1].is_voter = false;
    ck_assert_ptr_null(start().moved);
    context.membership.members[1].is_old_voter = true;
    ck_assert_ptr_nonnull(start().moved);
}
END_TEST

START_TEST(directory_of_another_node_is_an_error)
{
    add(&context.membership, 22, 2, 5);
    ck_assert_ptr_nonnull(start().error);
    ck_assert_ptr_null(join_at_start(&context, &previous, true).error);
    options.join[0] = 'a';
    ck_assert_ptr_null(start().error);
}
END_TEST

START_TEST(directory_of_another_cluster_is_an_error)
{
    add(&context.membership, SELF, 1, INCARNATION);
    add(&context.membership, 23, 3, 5);
    ck_assert_ptr_nonnull(start().error);
    setup();
    add(&context.membership, bootstrap_id(), 1, INCARNATION);
    add(&context.membership, 23, 3, 5);
    ck_assert_ptr_null(start().error); /* the members have changed since the bootstrap */
}
END_TEST

/* -- joining -- */

static enum join_action decide(void)
{
    return join_decide(&context, &response).action;
}

static void assert_refused(const char *text)
{
    const struct join_decision decision = join_decide(&context, &response);

    ck_assert_int_eq(decision.action, JOIN_REFUSE);
    ck_assert_msg(strstr(decision.reason, text) != NULL, "%s", decision.reason);
}

START_TEST(added_node_begins_to_join_once)
{
    response.asked_incarnation = _i == 0 ? 0 : INCARNATION;
    ck_assert_int_eq(decide(), JOIN_BEGIN);
    context.standing = STANDING_REFUSED; /* an operator has added it since */
    ck_assert_int_eq(decide(), JOIN_BEGIN);
    context.standing = STANDING_CLAIMING;
    ck_assert_int_eq(decide(), JOIN_CONTINUE);
}
END_TEST

START_TEST(other_incarnation_is_refused)
{
    response.asked_incarnation = INCARNATION + 1;
    assert_refused("another data directory");
    context.standing = STANDING_CLAIMING;
    ck_assert_int_eq(decide(), JOIN_WITHDRAWN);
}
END_TEST

START_TEST(unknown_name_is_refused_unless_configured_to_join)
{
    response.asked_is_member = false;
    assert_refused("does not know this node's name");
    options.join[0] = 'a';
    ck_assert_int_eq(decide(), JOIN_WAIT_FOR_ADD);
    context.standing = STANDING_CLAIMING;
    ck_assert_int_eq(decide(), JOIN_WITHDRAWN);
}
END_TEST

START_TEST(old_version_is_refused_before_it_is_added)
{
    options.join[0] = 'a';
    response.asked_is_member = false;
    response.cluster_level = LEVEL + 1;
    assert_refused("too old");
}
END_TEST

START_TEST(member_ignores_a_peer_that_is_behind)
{
    be_member();
    response.asked_is_member = false;
    ck_assert_int_eq(decide(), JOIN_IGNORE);
}
END_TEST

START_TEST(node_with_an_uncommitted_first_entry_joins_the_other_cluster)
{
    be_member();
    response.envelope.cluster_high++;
    ck_assert_int_eq(decide(), JOIN_BEGIN);
    response.asked_incarnation = INCARNATION;
    ck_assert_int_eq(decide(), JOIN_CONTINUE);
}
END_TEST

/* A copy of the directory may remain at the old address, and only one of the two may vote. */
START_TEST(moved_node_waits_until_its_cluster_has_the_new_address)
{
    log_has_node(INCARNATION);
    move();
    response.asked_incarnation = INCARNATION;
    ck_assert_int_eq(decide(), JOIN_WAIT_MOVED);
    response.asked_is_there = true;
    ck_assert_int_eq(decide(), JOIN_BEGIN);
    response.envelope.cluster_high++;
    ck_assert_int_eq(decide(), JOIN_WAIT_MOVED);
}
END_TEST

START_TEST(id_is_fixed_once_persistent_state_has_changed)
{
    const struct raft_restored restored = {.hard_state = {.term = TERM}};

    context.view.hard_state.term = TERM;
    ck_assert(join_may_change_id(&context, &restored));
    ck_assert(!join_may_change_id(&context, NULL));
    context.view.hard_state.vote = 2;
    ck_assert(!join_may_change_id(&context, &restored));
    context.view.hard_state = (struct raft_hard_state){.term = TERM + 1};
    ck_assert(!join_may_change_id(&context, &restored));
    context.view.hard_state.term = TERM;
    context.view.last.index = 1;
    ck_assert(!join_may_change_id(&context, &restored));
    context.view.last.index = 0;
    context.standing = STANDING_FORMING;
    ck_assert(!join_may_change_id(&context, &restored));
}
END_TEST

START_TEST(member_notices_its_new_client_address)
{
    be_member();
    ck_assert(!join_client_address_changed(&context));
    options.client_advertise[0] = 'c';
    ck_assert(join_client_address_changed(&context));
    context.is_firm = false;
    ck_assert(!join_client_address_changed(&context));
}
END_TEST

/* -- peers of another cluster -- */

/* Adds one voter for each character; 'f' marks those that report another cluster ID. */
static void add_peers(const char *marks)
{
    for (uint32_t i = 0; marks[i] != '\0'; i++) {
        add(&context.membership, i + 1, i + 1, 0);
        peers.items[i].id = i + 1;
        peers.items[i].is_foreign = marks[i] == 'f';
        peers.count++;
    }
}

static bool is_in_wrong_cluster(void)
{
    return join_is_in_wrong_cluster(&peers, &context.membership);
}

START_TEST(wrong_cluster_takes_a_majority_of_voters)
{
    add_peers(".ff.");
    ck_assert(!is_in_wrong_cluster());
    peers.items[3].is_foreign = true;
    ck_assert(is_in_wrong_cluster());
}
END_TEST

START_TEST(foreign_learner_does_not_count)
{
    add_peers(".f.f");
    context.membership.members[3].is_voter = false;
    context.membership.members[3].replaces = 3;
    ck_assert(!is_in_wrong_cluster());
}
END_TEST

START_TEST(foreign_member_and_its_replacement_count_once)
{
    add_peers(".fff");
    context.membership.members[3].replaces = 3;
    ck_assert(!is_in_wrong_cluster());
    peers.items[0].is_foreign = true;
    ck_assert(is_in_wrong_cluster());
}
END_TEST

/* -- removal -- */

START_TEST(member_suspects_removal_after_three_timeouts_without_a_leader)
{
    be_member();
    context.view.leader_contact_ms = 10000;
    context.now_ms = 10000 + 3 * TIMEOUT_MS - 1;
    ck_assert(!join_suspects_removal(&context));
    context.now_ms++;
    ck_assert(join_suspects_removal(&context));
    context.core_since_ms = context.now_ms; /* it has only just started */
    ck_assert(!join_suspects_removal(&context));
    context.core_since_ms = 0;
    context.view.role = RAFT_LEADER;
    ck_assert(!join_suspects_removal(&context));
    context.standing = STANDING_REMOVED;
    ck_assert(join_suspects_removal(&context));
}
END_TEST

/* A member, and a response from a leader that does not list it. */
static void be_unlisted(void)
{
    setup();
    be_member();
    context.view.last.term = TERM;
    response = (struct wire_identity){
        .envelope = {.cluster_high = CLUSTER, .from = 22}, .leader = 22, .term = TERM};
}

static enum standing check_removal(void)
{
    return join_check_removal(&context, &previous, &response);
}

START_TEST(leader_response_removes_a_member)
{
    be_unlisted();
    ck_assert_int_eq(check_removal(), STANDING_REMOVED);
    response.asked_is_member = true; /* another member has its name */
    response.asked_id = SELF + 1;
    ck_assert_int_eq(check_removal(), STANDING_REMOVED);
    response.asked_id = SELF;
    ck_assert_int_eq(check_removal(), STANDING_MEMBER);
}
END_TEST

START_TEST(follower_or_old_leader_or_other_cluster_removes_nobody)
{
    be_unlisted();
    response.leader = 23;
    ck_assert_int_eq(check_removal(), STANDING_MEMBER);
    be_unlisted();
    response.term = TERM - 1;
    ck_assert_int_eq(check_removal(), STANDING_MEMBER);
    be_unlisted();
    response.envelope.cluster_high++;
    ck_assert_int_eq(check_removal(), STANDING_MEMBER);
}
END_TEST

START_TEST(truncated_removal_restores_the_previous_state)
{
    be_unlisted();
    context.standing = STANDING_REMOVED;
    ck_assert_int_eq(check_removal(), STANDING_REMOVED);
    response.asked_is_member = true;
    response.asked_id = SELF;
    ck_assert_int_eq(check_removal(), STANDING_MEMBER);
    previous = context.membership;
    context.membership.members_count = 0;
    ck_assert_int_eq(check_removal(), STANDING_MEMBER);
    previous.members_count = 0; /* it never received the entry that added it */
    ck_assert_int_eq(check_removal(), STANDING_CLAIMING);
}
END_TEST

TEST_SUITE(join)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, new_directory_looks_for_a_cluster);
    tcase_add_test(tcase, term_without_log_resumes_bootstrap_only_for_an_initial_node);
    tcase_add_test(tcase, recorded_directory_gets_its_id);
    tcase_add_test(tcase, leader_that_removed_itself_starts_as_a_member);
    tcase_add_loop_test(tcase, other_incarnation_gets_an_unused_id, 0, 2);
    tcase_add_test(tcase, moved_node_waits_under_an_unused_id);
    tcase_add_test(tcase, moved_sole_voter_does_not_wait);
    tcase_add_test(tcase, directory_of_another_node_is_an_error);
    tcase_add_test(tcase, directory_of_another_cluster_is_an_error);
    tcase_add_loop_test(tcase, added_node_begins_to_join_once, 0, 2);
    tcase_add_test(tcase, other_incarnation_is_refused);
    tcase_add_test(tcase, unknown_name_is_refused_unless_configured_to_join);
    tcase_add_test(tcase, old_version_is_refused_before_it_is_added);
    tcase_add_test(tcase, member_ignores_a_peer_that_is_behind);
    tcase_add_test(tcase, node_with_an_uncommitted_first_entry_joins_the_other_cluster);
    tcase_add_test(tcase, moved_node_waits_until_its_cluster_has_the_new_address);
    tcase_add_test(tcase, id_is_fixed_once_persistent_state_has_changed);
    tcase_add_test(tcase, member_notices_its_new_client_address);
    tcase_add_test(tcase, wrong_cluster_takes_a_majority_of_voters);
    tcase_add_test(tcase, foreign_learner_does_not_count);
    tcase_add_test(tcase, foreign_member_and_its_replacement_count_once);
    tcase_add_test(tcase, member_suspects_removal_after_three_timeouts_without_a_leader);
    tcase_add_test(tcase, leader_response_removes_a_member);
    tcase_add_test(tcase, follower_or_old_leader_or_other_cluster_removes_nobody);
    tcase_add_test(tcase, truncated_removal_restores_the_previous_state);
}
