/* What the node thread publishes, and when. */
#include "node/status/status.h"

#include <stdio.h>
#include <string.h>

#include "support/run.h"
#include "unit/node/node_fixture.h"

enum { INTERVAL_MS = 100, DIVERGED_AT = 7 };

static struct node_context *context;
static struct node_status *status;

static const struct node_view *turn(void)
{
    status_turn(status);
    return &status->view;
}

static const struct node_view *publish(void)
{
    context->is_status_stale = true;
    return turn();
}

static const struct node_view_member *member(const char *name)
{
    const struct node_view_member *found = status->view.members;

    while (strcmp(found->name, name) != 0) {
        found++;
        ck_assert(found < status->view.members + status->view.members_count);
    }
    return found;
}

static struct member *configured(const char *name)
{
    return &context->membership.members[member(name) - status->view.members];
}

/* A leader to which n2 has responded, and n3 has not. */
static void setup(void)
{
    fixture_open();
    fixture_lead();
    context = &fixture.node->context;
    status = &fixture.node->status;
    context->standing = STANDING_MEMBER;
    (void)snprintf(fixture.node->identity.refused_reason, NODE_REASON_SIZE, "refused");
    (void)publish();
}

START_TEST(numbers_are_published_at_once_and_the_view_when_it_is_stale)
{
    const uint64_t version = status->numbers.version;

    context->view.role = RAFT_FOLLOWER;
    context->view.hard_state.term = 5;
    context->last_applied = 11;
    context->now_ms += 10 * (uint64_t)INTERVAL_MS;
    status->sample_due_ms = UINT64_MAX; /* a new sample would publish the view too */
    ck_assert_uint_eq(turn()->term, 1);
    ck_assert_uint_eq(status->numbers.last_applied, 11);
    ck_assert_uint_eq(status->numbers.version, version);
    ck_assert_uint_eq(publish()->term, 5);
    ck_assert_uint_eq(status->numbers.version, version + 1);
}
END_TEST

START_TEST(former_leader_remembers_its_last_contact_with_a_quorum)
{
    context->view.leader_contact_ms = 990;
    (void)turn();
    context->view = (struct raft_view){.role = RAFT_FOLLOWER, .leader_contact_ms = 5};
    (void)turn();
    ck_assert_uint_eq(status->numbers.leader_contact_ms, 990);
    context->view.leader_contact_ms = 1500;
    (void)turn();
    ck_assert_uint_eq(status->numbers.leader_contact_ms, 1500);
}
END_TEST

START_TEST(leader_publishes_the_progress_of_peers_periodically)
{
    context->now_ms += INTERVAL_MS - 1;
    (void)turn();
    ck_assert_uint_eq(member("n2")->contact_age_ms, 0);
    context->now_ms++;
    (void)turn();
    ck_assert_uint_eq(member("n2")->contact_age_ms, INTERVAL_MS);
    ck_assert_uint_eq(member("n2")->match_index, 1);
}
END_TEST

START_TEST(leader_publishes_what_it_knows_of_each_member)
{
    fixture_peer("n2")->feature_level = 2;
    fixture_peer("n2")->found_to_differ = DIVERGED_AT;
    configured("n3")->incarnation = 0;
    (void)publish();
    ck_assert(member("n1")->is_alive && member("n2")->is_alive && !member("n3")->is_alive);
    ck_assert_uint_eq(member("n1")->feature_level, fixture.options.feature_level_max);
    ck_assert_uint_eq(member("n2")->feature_level, 2);
    ck_assert_uint_eq(member("n2")->differs, DIVERGED_AT);
    ck_assert(member("n2")->has_progress);
    ck_assert(!member("n1")->has_progress && !member("n3")->has_progress);
    ck_assert(member("n2")->is_seen && !member("n3")->is_seen);
}
END_TEST

START_TEST(leader_publishes_how_a_learner_catches_up)
{
    struct peer *peer = fixture_peer("n2");

    configured("n2")->is_learner = true;
    peer->catch_up.rounds = 4;
    peer->sending.is_active = true;
    peer->sending.offset = 30;
    peer->sending.ref.size = 90;
    (void)publish();
    ck_assert_uint_eq(member("n2")->catch_up_rounds, 4);
    ck_assert_uint_eq(member("n2")->snapshot_sent, 30);
    ck_assert_uint_eq(member("n2")->snapshot_size, 90);
}
END_TEST

START_TEST(leader_is_named_only_if_it_is_a_member)
{
    context->view.leader = fixture_peer("n2")->id;
    ck_assert(publish()->has_leader);
    ck_assert_str_eq(status->view.leader_name, "n2");
    context->view.leader = 99;
    ck_assert(!publish()->has_leader);
    ck_assert_str_eq(status->view.leader_name, "");
}
END_TEST

static void check_shown(enum standing standing, const char *role, const char *reason)
{
    context->standing = standing;
    ck_assert_str_eq(publish()->role, role);
    ck_assert_str_eq(status->view.not_ready_reason, reason);
}

START_TEST(member_shows_its_raft_role)
{
    context->view.role = RAFT_FOLLOWER;
    check_shown(STANDING_MEMBER, "follower", "");
    context->view = (struct raft_view){.role = RAFT_CANDIDATE, .leader = 0};
    check_shown(STANDING_MEMBER, "candidate", "");
}
END_TEST

START_TEST(node_outside_a_cluster_shows_what_it_waits_for)
{
    check_shown(STANDING_ASKING, "forming",
                "asking the members of initial-cluster whether there is a cluster");
    check_shown(STANDING_FORMING, "forming", "forming the cluster");
    check_shown(STANDING_CLAIMING, "waiting", "waiting for the leader to write this member down");
    check_shown(STANDING_REFUSED, "waiting", "refused");
    check_shown(STANDING_REMOVED, "removed",
                "removed: the cluster has no member with this node's id any more");
    (void)snprintf(fixture.options.join, sizeof(fixture.options.join), "127.0.0.1:8302");
    check_shown(STANDING_ASKING, "forming", "asking the address of join for its cluster");
}
END_TEST

/* No leader replicates to a node that it has refused. */
START_TEST(only_a_possible_member_shows_that_it_recovers)
{
    static const char reason[] =
        "recovering: the Raft log is incomplete or corrupt; waiting for a leader to resend it";

    context->view.is_recovering = true;
    check_shown(STANDING_MEMBER, "recovering", reason);
    check_shown(STANDING_ASKING, "recovering", reason);
    check_shown(STANDING_CLAIMING, "recovering", reason);
    check_shown(STANDING_REFUSED, "waiting", "refused");
    check_shown(STANDING_FORMING, "forming", "forming the cluster");
}
END_TEST

START_TEST(divergence_takes_precedence_over_other_reasons)
{
    fixture.node->check.differs = DIVERGED_AT;
    ck_assert_str_eq(publish()->role, "differing");
    context->standing = STANDING_REFUSED;
    ck_assert_ptr_nonnull(
        strstr(publish()->not_ready_reason, "differ from the others' at entry 7"));
    ck_assert_uint_eq(status->view.differs, DIVERGED_AT);
}
END_TEST

/* Restarts the catch-up with a log that ended at entry 10. */
static bool catches_up_at(raft_index commit_index)
{
    status->numbers.has_caught_up = false;
    status->log_end_at_start = 10;
    context->view.commit_index = commit_index;
    context->last_applied = commit_index;
    (void)turn();
    return status->numbers.has_caught_up;
}

START_TEST(node_catches_up_when_it_has_applied_the_log_it_started_with)
{
    context->view.last.index = 10;
    ck_assert(!catches_up_at(0));
    ck_assert(!catches_up_at(9));
    ck_assert(catches_up_at(10));
}
END_TEST

START_TEST(truncated_entries_are_not_waited_for)
{
    context->view.last.index = 8;
    ck_assert(catches_up_at(8));
}
END_TEST

START_TEST(node_without_a_leader_does_not_catch_up)
{
    context->view.leader = 0;
    ck_assert(!catches_up_at(1));
}
END_TEST

/* Such a node must stop serving reads. */
START_TEST(diverged_or_removed_node_is_no_longer_caught_up)
{
    fixture.node->check.differs = DIVERGED_AT;
    (void)turn();
    ck_assert(!status->numbers.has_caught_up);
    fixture.node->check.differs = 0;
    (void)turn();
    ck_assert(status->numbers.has_caught_up);
    context->standing = STANDING_REMOVED;
    (void)turn();
    ck_assert(!status->numbers.has_caught_up);
}
END_TEST

START_TEST(api_options_are_a_copy_made_at_startup)
{
    const uint32_t timeout_ms = fixture.options.election_timeout_ms++;

    ck_assert_uint_eq(status->api_options.election_timeout_ms, timeout_ms);
}
END_TEST

TEST_SUITE(status)
{
    tcase_add_checked_fixture(tcase, setup, fixture_close);
    tcase_add_test(tcase, numbers_are_published_at_once_and_the_view_when_it_is_stale);
    tcase_add_test(tcase, former_leader_remembers_its_last_contact_with_a_quorum);
    tcase_add_test(tcase, leader_publishes_the_progress_of_peers_periodically);
    tcase_add_test(tcase, leader_publishes_what_it_knows_of_each_member);
    tcase_add_test(tcase, leader_publishes_how_a_learner_catches_up);
    tcase_add_test(tcase, leader_is_named_only_if_it_is_a_member);
    tcase_add_test(tcase, member_shows_its_raft_role);
    tcase_add_test(tcase, node_outside_a_cluster_shows_what_it_waits_for);
    tcase_add_test(tcase, only_a_possible_member_shows_that_it_recovers);
    tcase_add_test(tcase, divergence_takes_precedence_over_other_reasons);
    tcase_add_test(tcase, node_catches_up_when_it_has_applied_the_log_it_started_with);
    tcase_add_test(tcase, truncated_entries_are_not_waited_for);
    tcase_add_test(tcase, node_without_a_leader_does_not_catch_up);
    tcase_add_test(tcase, diverged_or_removed_node_is_no_longer_caught_up);
    tcase_add_test(tcase, api_options_are_a_copy_made_at_startup);
}
