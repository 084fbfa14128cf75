/* Early elections after RAFT_EVENT_LEADER_LOST. With a 1000 ms timeout, followers start 51 ms apart. */
#include <string.h>

#include "support/raft_puppet.h"
#include "support/run.h"

enum { TIMEOUT_MS = 1000, TURN_MS = 51, SEEDS = 8 };

static raft_node_id leader;
static raft_term term;

/* Elects a leader, and lets all nodes catch up with it. */
static void start(struct cluster_options options)
{
    options.latency_ms_max = 2;
    cluster = cluster_new(&options);
    leader = cluster_await_leader(cluster, 20 * (uint64_t)TIMEOUT_MS);
    ck_assert_uint_ne(leader, 0);
    cluster_elapse(cluster, TIMEOUT_MS);
    term = cluster_view(cluster, leader).hard_state.term;
}

/* The followers in the order of their IDs, from 0. */
static raft_node_id follower(raft_node_id rank)
{
    return rank + 1 < leader ? rank + 1 : rank + 2;
}

/* Crashes the leader and delivers its last messages, which would otherwise cancel the leader-lost hints. */
static void crash_leader(void)
{
    cluster_crash(cluster, leader);
    cluster_elapse(cluster, 3);
}

static void hint(raft_node_id id)
{
    const struct raft_event event = {.type = RAFT_EVENT_LEADER_LOST, .peer = leader};

    ck_assert_int_eq(cluster_step(cluster, id, event), RK_OK);
}

static void hint_followers(uint32_t count)
{
    for (uint32_t rank = 0; rank < count; rank++) {
        hint(follower(rank));
    }
}

static void expect_leader_after(uint64_t ms, raft_node_id id)
{
    cluster_elapse(cluster, ms);
    ck_assert_uint_eq(cluster_leader(cluster), id);
    ck_assert_uint_eq(cluster_view(cluster, id).hard_state.term, term + 1);
}

static void expect_no_election(void)
{
    cluster_elapse(cluster, TIMEOUT_MS * 8 / 10);
    for (uint32_t rank = 0; rank + 1 < cluster->nodes_count; rank++) {
        ck_assert_uint_eq(cluster_view(cluster, follower(rank)).hard_state.term, term);
    }
}

START_TEST(the_lowest_surviving_id_wins_in_its_first_turn)
{
    const uint32_t count = _i % 2 == 0 ? 3 : 5;

    start((struct cluster_options){.nodes_count = count, .seed = (uint64_t)_i});
    crash_leader();
    hint_followers(count - 1);
    expect_leader_after(TURN_MS / 2, follower(0));
}
END_TEST

START_TEST(a_candidate_whose_log_is_behind_costs_no_turn)
{
    const uint32_t count = _i % 2 == 0 ? 3 : 5;

    start((struct cluster_options){.nodes_count = count, .seed = (uint64_t)_i});
    cluster_cut(cluster, leader, follower(0));
    ck_assert_int_eq(cluster_propose(cluster, leader, 7), RK_OK);
    cluster_elapse(cluster, 20);
    crash_leader();
    hint_followers(count - 1);
    expect_leader_after(TURN_MS / 2, follower(1));
}
END_TEST

START_TEST(the_next_voter_campaigns_when_the_first_is_down_too)
{
    start((struct cluster_options){.nodes_count = 5});
    crash_leader();
    hint_followers(4);
    cluster_crash(cluster, follower(0));
    expect_leader_after(TURN_MS + TURN_MS / 2, follower(1));
}
END_TEST

/* The followers cannot reach each other at first, so the first campaign of each fails. */
START_TEST(a_campaign_that_came_too_early_is_repeated)
{
    start((struct cluster_options){.nodes_count = 3, .seed = (uint64_t)_i});
    crash_leader();
    cluster_cut(cluster, follower(0), follower(1));
    hint_followers(2);
    cluster_elapse(cluster, TURN_MS + TURN_MS / 2);
    cluster_heal(cluster);
    cluster_elapse(cluster, TIMEOUT_MS * 7 / 10);
    ck_assert_uint_ne(cluster_leader(cluster), 0);
}
END_TEST

START_TEST(an_election_on_slow_disks_is_not_interrupted_for_ever)
{
    start((struct cluster_options){
        .nodes_count = 5, .seed = (uint64_t)_i, .persist_ms_min = 80, .persist_ms_max = 120});
    crash_leader();
    hint_followers(4);
    cluster_elapse(cluster, TIMEOUT_MS * 8 / 10);
    ck_assert_uint_ne(cluster_leader(cluster), 0);
}
END_TEST

/* Each vote takes longer to persist than the delay between early campaigns. */
START_TEST(a_candidate_that_nobody_has_refused_waits_for_its_votes)
{
    start((struct cluster_options){
        .nodes_count = 3, .seed = (uint64_t)_i, .persist_ms_min = 220, .persist_ms_max = 240});
    crash_leader();
    hint_followers(2);
    expect_leader_after(TIMEOUT_MS * 6 / 10, follower(0));
}
END_TEST

/* The other voter grants the pre-vote, but then votes for somebody else. */
START_TEST(a_candidate_that_was_refused_campaigns_again_early)
{
    start((struct cluster_options){.nodes_count = 3, .persist_ms_min = 20, .persist_ms_max = 20});
    crash_leader();
    hint_followers(2);
    cluster_elapse(cluster, TURN_MS / 4);
    ck_assert_int_eq(cluster_view(cluster, follower(0)).role, RAFT_CANDIDATE);
    cluster_inject(cluster, &(struct raft_message){
                                .type = RAFT_VOTE_REQUEST,
                                .from = 9,
                                .to = follower(1),
                                .term = term + 1,
                                .vote_request = {.last = cluster_view(cluster, follower(1)).last}});
    cluster_elapse(cluster, 2 * TURN_MS - TURN_MS / 2);
    cluster_cut(cluster, follower(0), follower(1));
    cluster_elapse(cluster, 4 * (uint64_t)TURN_MS);
    ck_assert_int_eq(cluster_view(cluster, follower(0)).role, RAFT_PRE_CANDIDATE);
}
END_TEST

START_TEST(a_pre_vote_that_arrived_before_the_hint_costs_no_turn)
{
    start((struct cluster_options){.nodes_count = 3, .seed = (uint64_t)_i});
    crash_leader();
    hint(follower(0));
    cluster_elapse(cluster, TURN_MS / 4);
    hint(follower(1));
    expect_leader_after(TURN_MS / 2, follower(1));
}
END_TEST

START_TEST(hints_at_a_minority_cause_no_election)
{
    const uint32_t count = _i == 0 ? 3 : 5;

    start((struct cluster_options){.nodes_count = count});
    cluster_isolate(cluster, leader);
    hint_followers(count / 2);
    expect_no_election();
}
END_TEST

START_TEST(a_leader_with_a_lease_is_waited_for)
{
    start((struct cluster_options){.nodes_count = 3, .lease_ms = 900});
    crash_leader();
    hint_followers(2);
    expect_no_election();
}
END_TEST

START_TEST(a_message_from_the_leader_withdraws_the_hint)
{
    static const enum raft_message_type types[] = {RAFT_HEARTBEAT_REQUEST, RAFT_APPEND_REQUEST,
                                                   RAFT_VOTE_RESPONSE};

    start((struct cluster_options){.nodes_count = 3});
    cluster_isolate(cluster, leader);
    hint_followers(2);
    cluster_inject(
        cluster,
        &(struct raft_message){.type = types[_i], .from = leader, .to = follower(1), .term = term});
    expect_no_election();
}
END_TEST

/* Makes node 1 follow `from` in `in_term`. Returns whether a leader-lost hint then takes effect. */
static bool takes_hint(raft_node_id from, raft_term in_term, bool is_leaseless)
{
    say((struct raft_message){.type = RAFT_HEARTBEAT_REQUEST,
                              .from = from,
                              .term = in_term,
                              .heartbeat_request = {.round = 1, .is_leaseless = is_leaseless}});
    leader = from;
    hint(1);
    return view().is_leader_lost;
}

/* is_leaseless applies to one term: the leader may be restarted with leases, or with an older release. */
START_TEST(a_declaration_holds_for_its_term_only)
{
    puppet_start(3);
    ck_assert(takes_hint(2, 1, true));
    ck_assert(!takes_hint(2, 2, false));
    ck_assert(!takes_hint(2, 1, true)); /* a delayed heartbeat */
    ck_assert(takes_hint(3, 3, true));
}
END_TEST

START_TEST(a_voter_that_has_just_restarted_takes_part)
{
    start((struct cluster_options){.nodes_count = 3});
    cluster_crash(cluster, follower(1));
    cluster_start(cluster, follower(1));
    cluster_elapse(cluster, 150);
    crash_leader();
    hint_followers(2);
    expect_leader_after(TURN_MS / 2, follower(0));
}
END_TEST

START_TEST(a_learner_neither_campaigns_nor_takes_a_turn)
{
    start((struct cluster_options){.nodes_count = 4});
    struct raft_config config = *cluster_view(cluster, leader).config;
    memcpy(config.old_voters, config.voters, sizeof(config.voters));
    config.old_voters_count = 4;
    config.voters_count = 0;
    for (raft_node_id id = 1; id <= 4; id++) {
        if (id != follower(0)) {
            config.voters[config.voters_count++] = id;
        }
    }
    ck_assert_int_eq(cluster_propose_config(cluster, leader, &config), RK_OK);
    cluster_elapse(cluster, 200);
    config.old_voters_count = 0;
    config.learners[config.learners_count++] = follower(0);
    ck_assert_int_eq(cluster_propose_config(cluster, leader, &config), RK_OK);
    cluster_elapse(cluster, 200);

    crash_leader();
    hint_followers(3);
    expect_leader_after(TURN_MS / 2, follower(1));
}
END_TEST

START_TEST(an_early_timer_does_not_advance_the_turn)
{
    start((struct cluster_options){.nodes_count = 3});
    crash_leader();
    hint_followers(2);
    ck_assert_int_eq(
        cluster_step(cluster, follower(1), (struct raft_event){.type = RAFT_EVENT_DEADLINE}),
        RK_OK);
    ck_assert_int_eq(cluster_view(cluster, follower(1)).role, RAFT_FOLLOWER);
    expect_leader_after(TURN_MS / 2, follower(0));
}
END_TEST

START_TEST(a_hint_that_names_no_node_is_ignored)
{
    const struct raft_event event = {.type = RAFT_EVENT_LEADER_LOST, .peer = 0};

    start((struct cluster_options){.nodes_count = 3});
    crash_leader();
    ck_assert_int_eq(cluster_step(cluster, follower(0), event), RK_OK);
    ck_assert_int_eq(cluster_step(cluster, follower(1), event), RK_OK);
    expect_no_election();
}
END_TEST

TEST_SUITE(raft_loss_hint)
{
    tcase_add_checked_fixture(tcase, NULL, puppet_stop);
    tcase_add_loop_test(tcase, the_lowest_surviving_id_wins_in_its_first_turn, 0, SEEDS);
    tcase_add_loop_test(tcase, a_candidate_whose_log_is_behind_costs_no_turn, 0, SEEDS);
    tcase_add_test(tcase, the_next_voter_campaigns_when_the_first_is_down_too);
    tcase_add_loop_test(tcase, a_campaign_that_came_too_early_is_repeated, 0, SEEDS);
    tcase_add_loop_test(tcase, an_election_on_slow_disks_is_not_interrupted_for_ever, 0, SEEDS);
    tcase_add_loop_test(tcase, a_candidate_that_nobody_has_refused_waits_for_its_votes, 0, SEEDS);
    tcase_add_loop_test(tcase, a_pre_vote_that_arrived_before_the_hint_costs_no_turn, 0, SEEDS);
    tcase_add_test(tcase, a_candidate_that_was_refused_campaigns_again_early);
    tcase_add_loop_test(tcase, hints_at_a_minority_cause_no_election, 0, 2);
    tcase_add_test(tcase, a_leader_with_a_lease_is_waited_for);
    tcase_add_loop_test(tcase, a_message_from_the_leader_withdraws_the_hint, 0, 3);
    tcase_add_test(tcase, a_declaration_holds_for_its_term_only);
    tcase_add_test(tcase, a_voter_that_has_just_restarted_takes_part);
    tcase_add_test(tcase, a_learner_neither_campaigns_nor_takes_a_turn);
    tcase_add_test(tcase, an_early_timer_does_not_advance_the_turn);
    tcase_add_test(tcase, a_hint_that_names_no_node_is_ignored);
}
