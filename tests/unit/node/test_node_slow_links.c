/* What a leader sends to followers that are distant, behind a thin link, or waiting for a commit. */
#include "unit/node/request/write_fixture.h"

#include "base/min.h"
#include "support/run.h"

enum { QUIET_MS = 20, ROUND_TRIP_MS = 72, SPACING_MS = ROUND_TRIP_MS / APPENDS_PER_ROUND_TRIP };

static const char *const names[] = {"n2", "n3"};
static struct wire_message sent;

static void advance(uint64_t ms)
{
    fixture_advance(ms);
    messages_turn(&fixture.node->transport);
}

static void set_up(void)
{
    write_fixture_open();
    lead();
    ck_assert_int_eq(execute(put_frame(SMALL))->status, RK_OK);
    advance(QUIET_MS);
    replicate();
    advance(QUIET_MS);
}

static void write_value(uint32_t size)
{
    (void)put(1, size);
    turn();
    fixture_persist();
}

static struct fixture_post *newest_post(const char *name)
{
    return fixture_post_to("/raft/append", name);
}

static void assert_notified(const char *name)
{
    fixture_decode(newest_post(name), &sent);
    ck_assert_int_eq(sent.message.type, RAFT_HEARTBEAT_REQUEST);
    ck_assert_uint_eq(sent.message.heartbeat_request.commit, last_index());
}

/* The slower follower's log could still hold another leader's entry at that index. */
START_TEST(follower_learns_of_a_commit_once_it_has_acknowledged_the_entry)
{
    write_value(SMALL);
    const struct fixture_post *append = newest_post(names[1 - _i]);
    acknowledge(names[_i]);
    advance(0);
    assert_notified(names[_i]);
    ck_assert_ptr_eq(newest_post(names[1 - _i]), append);

    acknowledge(names[1 - _i]);
    advance(0);
    assert_notified(names[1 - _i]);
    replicate();
    ck_assert_uint_eq(messages_deadline_ms(&fixture.node->transport), UINT64_MAX);
}
END_TEST

START_TEST(only_the_last_commit_of_a_burst_costs_a_notice)
{
    write_value(SMALL);
    replicate();
    for (int i = 0; i < 4; i++) {
        write_value(SMALL);
        replicate();
        advance(5);
        ck_assert_ptr_null(newest_post("n2"));
    }
    advance(messages_deadline_ms(&fixture.node->transport) - context->now_ms);
    assert_notified("n2");
    assert_notified("n3");
}
END_TEST

START_TEST(deposed_leader_sends_no_notice)
{
    write_value(SMALL);
    replicate();
    depose();
    advance(QUIET_MS);
    ck_assert_ptr_null(newest_post("n3"));
}
END_TEST

static void answer_heartbeat(const char *name)
{
    fixture_reply(
        "/raft/append", name,
        &(struct raft_message){.type = RAFT_HEARTBEAT_RESPONSE,
                               .term = 1,
                               .heartbeat_response = {.round = fixture_heartbeat_round(name),
                                                      .last = context->view.commit_index}});
}

START_TEST(append_that_is_still_arriving_is_neither_repeated_nor_a_reason_to_give_way)
{
    write_value(HALF_MIB);
    const struct fixture_post *append = newest_post(names[_i]);
    for (int step = 0; step < 60; step++) {
        fixture_wait(LINK_PROGRESS_MS);
        node_link_progress(fixture.node, append->cookie);
        answer_heartbeat("n2");
        answer_heartbeat("n3");
        give_way_turn(&fixture.node->give_way);
        ck_assert(context_is_leader(context));
    }
    ck_assert_uint_eq(fixture_peer(names[_i])->appends.queue.count, 0);

    write_value(SMALL);
    ck_assert_ptr_eq(newest_post(names[_i]), append);
    acknowledge(names[_i]);
    ck_assert_uint_eq(context->view.commit_index, last_index());
}
END_TEST

START_TEST(failure_repeats_only_the_entries_that_did_not_arrive)
{
    struct fixture_post *appends[3];

    for (int i = 0; i < 3; i++) {
        write_value(HALF_MIB);
        appends[i] = newest_post("n2");
    }
    node_link_progress(fixture.node, appends[0]->cookie);
    fixture_lose(appends[2], RK_NOT_FOUND);
    consensus_report_unreachable(&fixture.node->consensus);
    for (int i = 0; i < 2; i++) {
        fixture_decode(appends[i], &sent);
        const struct raft_append_request *append = &sent.message.append_request;
        fixture_reply(
            "/raft/append", "n2",
            &(struct raft_message){.type = RAFT_APPEND_RESPONSE,
                                   .term = 1,
                                   .append_response = {.accepted = true,
                                                       .match = append->previous.index + 1,
                                                       .sequence = append->sequence}});
    }
    fixture_decode(newest_post("n2"), &sent);
    ck_assert_uint_eq(sent.message.append_request.previous.index, last_index() - 1);
    ck_assert_uint_eq(fixture_peer("n2")->appends.requests_in_flight, 1);
}
END_TEST

static void note_late_heartbeats(const char *name, int count)
{
    struct peer *peer = fixture_peer(name);

    peer->clock.window.count = 0;
    for (int i = 0; i < count; i++) {
        member_clocks_on_response(&fixture.node->peers, context, peer,
                                  context->now_ms - ROUND_TRIP_MS, 0);
    }
}

START_TEST(appends_to_a_distant_follower_share_a_few_connections)
{
    struct appends *distant = &fixture_peer(names[_i])->appends;
    struct appends *nearby = &fixture_peer(names[1 - _i])->appends;

    note_late_heartbeats(names[_i], 4);
    note_late_heartbeats(names[1 - _i], 1);
    for (uint32_t step = 0; step < 2 * APPENDS_DISTANT_MAX + 8; step++) {
        write_value(SMALL);
        ck_assert_uint_eq(distant->requests_in_flight,
                          rk_min_u64(1 + step / 2, APPENDS_DISTANT_MAX));
        advance(SPACING_MS / 2);
    }
    ck_assert_uint_gt(nearby->requests_in_flight, APPENDS_DISTANT_MAX);
    acknowledge(names[_i]);
    ck_assert_uint_eq(context->view.commit_index, last_index());
}
END_TEST

TEST_SUITE(node_slow_links)
{
    tcase_add_checked_fixture(tcase, set_up, write_fixture_close);
    tcase_add_loop_test(tcase, follower_learns_of_a_commit_once_it_has_acknowledged_the_entry, 0,
                        2);
    tcase_add_test(tcase, only_the_last_commit_of_a_burst_costs_a_notice);
    tcase_add_test(tcase, failure_repeats_only_the_entries_that_did_not_arrive);
    tcase_add_test(tcase, deposed_leader_sends_no_notice);
    tcase_add_loop_test(
        tcase, append_that_is_still_arriving_is_neither_repeated_nor_a_reason_to_give_way, 0, 2);
    tcase_add_loop_test(tcase, appends_to_a_distant_follower_share_a_few_connections, 0, 2);
}
