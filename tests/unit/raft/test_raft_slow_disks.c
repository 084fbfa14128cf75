/* Elections and leadership when a write or an append takes about as long as the election timeout, or longer. */
#include "support/raft_cluster.h"
#include "support/run.h"

enum { TIMEOUT_MS = 400, VOTE_MS = 1500, APPEND_MS = 3600, PATIENCE_MS = 30000, SEEDS = 24 };

static struct cluster *cluster;

static raft_node_id start(int seed)
{
    cluster = cluster_new(&(struct cluster_options){.nodes_count = seed % 2 == 0 ? 3 : 5,
                                                    .seed = (uint64_t)seed,
                                                    .election_timeout_ms = TIMEOUT_MS,
                                                    .heartbeat_interval_ms = 50,
                                                    .append_patience_ms = APPEND_MS,
                                                    .latency_ms_min = 1,
                                                    .latency_ms_max = 2});
    const raft_node_id leader = cluster_await_leader(cluster, PATIENCE_MS);
    cluster_elapse(cluster, TIMEOUT_MS);
    return leader;
}

static void tear_down(void)
{
    cluster_free(cluster);
}

static void writes_take(uint32_t ms)
{
    for (raft_node_id id = 1; id <= cluster->nodes_count; id++) {
        cluster_node(cluster, id)->slow_ms = ms;
    }
}

static raft_node_id next_after(raft_node_id id)
{
    return id % cluster->nodes_count + 1;
}

static raft_node_id replace(raft_node_id leader, uint64_t within_ms)
{
    cluster_crash(cluster, leader);
    const raft_node_id successor = cluster_await_leader(cluster, within_ms);
    ck_assert_uint_ne(successor, 0);
    return successor;
}

START_TEST(equally_slow_disks_elect_a_leader_that_stays)
{
    const raft_node_id first = start(_i);

    writes_take(VOTE_MS);
    const raft_node_id leader = replace(first, PATIENCE_MS);
    const raft_term term = cluster_view(cluster, leader).hard_state.term;
    cluster_elapse(cluster, PATIENCE_MS);
    ck_assert(cluster_view(cluster, leader).is_term_committed);
    ck_assert_uint_eq(cluster_view(cluster, leader).hard_state.term, term);
}
END_TEST

/* The fast node cannot tell from its own disk how long the others need. */
START_TEST(fast_node_backs_off_until_slow_voters_can_answer)
{
    const raft_node_id first = start(_i);

    writes_take(VOTE_MS);
    cluster_node(cluster, next_after(first))->slow_ms = 0;
    (void)replace(first, PATIENCE_MS);
}
END_TEST

START_TEST(failover_is_quick_right_after_a_slow_episode)
{
    const raft_node_id first = start(_i);

    writes_take(VOTE_MS);
    cluster_node(cluster, next_after(first))->slow_ms = 0;
    const raft_node_id second = replace(first, PATIENCE_MS);
    writes_take(0);
    cluster_start(cluster, first);
    cluster_elapse(cluster, 2 * (uint64_t)VOTE_MS);
    const raft_node_id third = replace(second, 4 * (uint64_t)TIMEOUT_MS); /* with a split vote */

    /* A further vote must not inherit the backoff either. */
    cluster_elapse(cluster, TIMEOUT_MS);
    const raft_node_id voter = next_after(third) == second ? next_after(second) : next_after(third);
    cluster_inject(cluster,
                   &(struct raft_message){.type = RAFT_TIMEOUT_NOW,
                                          .from = third,
                                          .to = voter,
                                          .term = cluster_view(cluster, third).hard_state.term});
    cluster_persist(cluster, voter);
    ck_assert_int_eq(cluster_view(cluster, voter).role, RAFT_CANDIDATE);
    ck_assert_uint_lt(cluster_node(cluster, voter)->deadline_ms - cluster->now_ms,
                      2 * (uint64_t)TIMEOUT_MS);
}
END_TEST

/* Both survivors ask for pre-votes before either hears of the other. */
START_TEST(distant_survivors_need_one_election)
{
    const raft_node_id first = start(2 * _i);
    const raft_term term = cluster_view(cluster, first).hard_state.term;

    cluster_crash(cluster, first);
    cluster_elapse(cluster, 5);
    cluster->options.latency_ms_min = cluster->options.latency_ms_max = 35;
    for (raft_node_id id = next_after(first); id != first; id = next_after(id)) {
        const struct raft_event lost = {.type = RAFT_EVENT_LEADER_LOST, .peer = first};
        ck_assert_int_eq(cluster_step(cluster, id, lost), RK_OK);
    }
    const raft_node_id leader = cluster_await_leader(cluster, PATIENCE_MS);
    ck_assert_uint_eq(cluster_view(cluster, leader).hard_state.term, term + 1);
}
END_TEST

START_TEST(transfer_under_load_reaches_its_slow_target)
{
    const raft_node_id leader = start(_i);

    writes_take(_i < 2 ? 500 : 0);
    cluster_node(cluster, next_after(leader))->slow_ms = 500;
    for (uint64_t value = 1; value <= 40; value++) {
        (void)cluster_propose(cluster, leader, value);
        if (value == 10) {
            ck_assert_int_eq(cluster_transfer(cluster, leader, next_after(leader)), RK_OK);
        }
        cluster_elapse(cluster, 100);
    }
    ck_assert_uint_eq(cluster_leader(cluster), next_after(leader));
}
END_TEST

/* The leader's write waits behind a checkpoint, as any other member's would. */
START_TEST(leader_with_a_long_write_stays_if_the_others_are_slow_too)
{
    const raft_node_id leader = start(_i);
    const raft_term term = cluster_view(cluster, leader).hard_state.term;

    writes_take(250);
    ck_assert_int_eq(cluster_propose(cluster, leader, 2), RK_OK);
    cluster_elapse(cluster, PATIENCE_MS);
    cluster_node(cluster, leader)->slow_ms = 8 * 250;
    ck_assert_int_eq(cluster_propose(cluster, leader, 1), RK_OK);
    cluster_elapse(cluster, PATIENCE_MS);
    ck_assert_uint_eq(cluster_view(cluster, leader).hard_state.term, term);
}
END_TEST

START_TEST(leader_whose_fast_disk_hangs_leaves_to_distant_followers)
{
    const raft_node_id leader = start(_i);

    cluster->options.latency_ms_min = cluster->options.latency_ms_max = 90;
    cluster_node(cluster, leader)->slow_ms = PATIENCE_MS;
    ck_assert_int_eq(cluster_propose(cluster, leader, 1), RK_OK);
    cluster_elapse(cluster, 3 * (uint64_t)TIMEOUT_MS);
    ck_assert_int_ne(cluster_view(cluster, leader).role, RAFT_LEADER);
}
END_TEST

START_TEST(leader_that_steps_down_leaves_the_election_to_the_others)
{
    const raft_node_id leader = start(_i);
    const struct raft_event step_down = {.type = RAFT_EVENT_STEP_DOWN};

    ck_assert_int_eq(cluster_step(cluster, next_after(leader), step_down), RK_NOT_LEADER);
    ck_assert_int_eq(cluster_step(cluster, leader, step_down), RK_OK);
    cluster_elapse(cluster, PATIENCE_MS);
    ck_assert_uint_ne(cluster_leader(cluster), 0);
    ck_assert_uint_ne(cluster_leader(cluster), leader);
}
END_TEST

/* The append never arrives, so the follower has the entry only if the leader sends it again. */
START_TEST(append_is_sent_again_only_once_it_has_stopped_arriving)
{
    const raft_node_id leader = start(_i);
    const raft_node_id follower = next_after(leader);
    const struct cluster_log *log = cluster_node(cluster, follower)->log;
    const uint32_t count = log->count;
    const struct raft_event arriving = {.type = RAFT_EVENT_APPEND_PROGRESS, .peer = follower};
    const struct raft_event removed = {.type = RAFT_EVENT_APPEND_PROGRESS, .peer = 9};

    ck_assert_int_eq(cluster_propose(cluster, leader, 1), RK_OK);
    ck_assert_uint_gt(cluster_drop(cluster, RAFT_APPEND_REQUEST, leader, follower), 0);
    for (uint32_t i = 0; i < 6; i++) {
        ck_assert_int_eq(cluster_step(cluster, leader, arriving), RK_OK);
        cluster_elapse(cluster, APPEND_MS / 2);
    }
    ck_assert_uint_eq(log->count, count);

    /* A report can come after its peer has been removed, or at a node that no longer leads. */
    ck_assert_int_eq(cluster_step(cluster, leader, removed), RK_OK);
    ck_assert_int_eq(cluster_step(cluster, next_after(follower), arriving), RK_OK);
    cluster_elapse(cluster, APPEND_MS / 2 + TIMEOUT_MS);
    ck_assert_uint_eq(log->count, count + 1);
}
END_TEST

TEST_SUITE(raft_slow_disks)
{
    tcase_add_checked_fixture(tcase, NULL, tear_down);
    tcase_add_loop_test(tcase, equally_slow_disks_elect_a_leader_that_stays, 0, SEEDS);
    tcase_add_loop_test(tcase, fast_node_backs_off_until_slow_voters_can_answer, 0, SEEDS);
    tcase_add_loop_test(tcase, failover_is_quick_right_after_a_slow_episode, 0, SEEDS);
    tcase_add_loop_test(tcase, distant_survivors_need_one_election, 0, SEEDS);
    tcase_add_loop_test(tcase, leader_whose_fast_disk_hangs_leaves_to_distant_followers, 0, 2);
    tcase_add_loop_test(tcase, transfer_under_load_reaches_its_slow_target, 0, 4);
    tcase_add_loop_test(tcase, leader_with_a_long_write_stays_if_the_others_are_slow_too, 0, 2);
    tcase_add_loop_test(tcase, leader_that_steps_down_leaves_the_election_to_the_others, 0, SEEDS);
    tcase_add_loop_test(tcase, append_is_sent_again_only_once_it_has_stopped_arriving, 0, 2);
}
