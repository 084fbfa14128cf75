/* Tests that large entries are replicated one at a time, once, and in order. */
#include "unit/node/node_fixture.h"

#include "support/run.h"

enum { VALUE_SIZE = 500 * 1000, VALUES = 16, HEARTBEAT_SIZE_MAX = 4096 };

static void set_up(void)
{
    fixture_open();
    fixture_lead();
}

static void propose_large(uint32_t count)
{
    static const uint8_t value[VALUE_SIZE];
    const struct sm_command put = {
        .type = SM_COMMAND_KV_PUT,
        .put = {.key = {.data = (const uint8_t *)"k", .size = 1},
                .value = {.data = value, .size = VALUE_SIZE}},
    };

    for (uint32_t i = 0; i < count; i++) {
        ck_assert_uint_ne(proposals_add_own(&fixture.node->proposals, &put).index, 0);
    }
}

static bool is_to_n2(const struct fixture_post *post)
{
    return !post->is_answered &&
           ((struct outgoing *)(uintptr_t)post->cookie)->peer == fixture_peer("n2")->id;
}

/* Counts only the appends that n2 has not responded to. Heartbeats use the same path. */
static uint64_t bytes_under_way(void)
{
    uint64_t bytes = 0;

    for (uint32_t i = 0; i < fixture.posts_count; i++) {
        const struct fixture_post *post = &fixture.posts[i];
        bytes += is_to_n2(post) && post->body.size >= HEARTBEAT_SIZE_MAX ? post->body.size : 0;
    }
    return bytes;
}

/* Sent in parallel, the appends would all arrive late and out of order. */
START_TEST(large_appends_are_not_sent_in_parallel)
{
    propose_large(VALUES);
    ck_assert_uint_gt(bytes_under_way(), NODE_PEER_BYTES_MAX / 2);
    ck_assert_uint_lt(bytes_under_way(), 4 << 20);
}
END_TEST

static void answer_heartbeats(uint64_t round)
{
    const struct peer *peer = fixture_peer("n2");
    const struct wire_envelope envelope = fixture_envelope(peer);
    const struct raft_message answer = {
        .type = RAFT_HEARTBEAT_RESPONSE,
        .term = 1,
        .from = peer->id,
        .to = fixture.node->context.id,
        .heartbeat_response = {.round = round, .last = 1, .commit_index = 1},
    };

    for (uint32_t i = 0; i < fixture.posts_count; i++) {
        struct fixture_post *post = &fixture.posts[i];
        if (is_to_n2(post) && post->body.size < HEARTBEAT_SIZE_MAX) {
            struct rk_buf body;
            rk_buf_init(&body, HEARTBEAT_SIZE_MAX);
            wire_encode_message(&envelope, &answer, NULL, (struct rk_bytes){0}, &body);
            fixture_answer(post, &body);
        }
    }
}

/* The peer is reachable but has a slow disk. A second copy would slow it further. */
START_TEST(append_in_flight_is_not_sent_again)
{
    propose_large(1);
    const uint64_t bytes = bytes_under_way();
    for (uint64_t round = 2; round < 22; round++) { /* one second in total */
        fixture_wait(fixture.options.heartbeat_interval_ms);
        answer_heartbeats(round);
    }
    ck_assert_uint_eq(bytes_under_way(), bytes);
}
END_TEST

/* After a failure the core resends from the last matching entry, which covers the queued appends. */
START_TEST(queued_appends_are_dropped_after_a_failure)
{
    struct peer *peer = fixture_peer("n2");

    propose_large(VALUES);
    ck_assert_uint_gt(peer->appends.queue.count, 1);
    const struct raft_message again = {
        .type = RAFT_APPEND_REQUEST,
        .to = peer->id,
        .term = 1,
        .append_request = {.previous = {.term = 1, .index = 1}, .entries_last = VALUES},
    };
    messages_send(&fixture.node->transport, &again);
    ck_assert_uint_eq(peer->appends.queue.count, 1);
}
END_TEST

static struct fixture_post *append_to(const struct peer *peer)
{
    for (uint32_t i = fixture.posts_count; i > 0; i--) {
        struct fixture_post *post = &fixture.posts[i - 1];
        const struct outgoing *outgoing = (struct outgoing *)(uintptr_t)post->cookie;
        if (!post->is_answered && outgoing->peer == peer->id &&
            outgoing->message_type == RAFT_APPEND_REQUEST) {
            return post;
        }
    }
    return NULL;
}

static void answer_as(const struct peer *peer, struct fixture_post *post,
                      struct raft_message message)
{
    const struct wire_envelope envelope = fixture_envelope(peer);
    struct rk_buf body;

    message.term = 1;
    message.from = peer->id;
    message.to = fixture.node->context.id;
    rk_buf_init(&body, HEARTBEAT_SIZE_MAX);
    wire_encode_message(&envelope, &message, NULL, (struct rk_bytes){0}, &body);
    fixture_answer(post, &body);
}

/* A new member responds to the first append before the log has recorded its incarnation. That
 * response is ignored, and no other will follow. */
START_TEST(append_whose_response_is_ignored_is_resent_with_the_next_heartbeat)
{
    struct peer *peer = fixture_peer("n3");

    peer->incarnation = 0;
    answer_as(
        peer, append_to(peer),
        (struct raft_message){.type = RAFT_APPEND_RESPONSE, .append_response = {.sequence = 1}});
    consensus_report_unreachable(&fixture.node->consensus);
    ck_assert_ptr_null(append_to(peer));

    peer->incarnation = fixture_incarnation("n3");
    fixture_wait(fixture.options.heartbeat_interval_ms);
    answer_as(
        peer, fixture_post_to("/raft/append", "n3"),
        (struct raft_message){.type = RAFT_HEARTBEAT_RESPONSE, .heartbeat_response = {.round = 2}});
    ck_assert_ptr_nonnull(append_to(peer));
}
END_TEST

TEST_SUITE(node_appends)
{
    tcase_add_checked_fixture(tcase, set_up, fixture_close);
    tcase_add_test(tcase, large_appends_are_not_sent_in_parallel);
    tcase_add_test(tcase, append_in_flight_is_not_sent_again);
    tcase_add_test(tcase, queued_appends_are_dropped_after_a_failure);
    tcase_add_test(tcase, append_whose_response_is_ignored_is_resent_with_the_next_heartbeat);
}
