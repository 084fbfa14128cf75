/* The ReadIndex RPC: what is sent, and which requests and responses are accepted. */
#include "node/request/read_index.h"

#include <string.h>

#include "support/run.h"
#include "unit/node/request/reads_fixture.h"

static struct client_request requests[2];
static struct client_list reads;
static struct http_exchange exchange;
static bool is_link_busy;

/* NOLINTNEXTLINE(bugprone-reserved-identifier): the linker prescribes the names */
__typeof__(link_post) __real_link_post, __wrap_link_post;

/* NOLINTNEXTLINE(readability-function-size): the parameters are those of link_post() */
enum rk_status __wrap_link_post(struct link *link, enum link_class class, const char *address,
                                const char *path, struct rk_buf *body, uint32_t timeout_ms,
                                uint64_t cookie)
{
    if (strcmp(path, "/raft/read-index") == 0) {
        ck_assert_int_eq(class, LINK_CONTROL);
        ck_assert_uint_eq(timeout_ms, 2 * (uint64_t)fixture.options.election_timeout_ms);
    }
    if (is_link_busy) {
        rk_buf_done(body);
        return RK_BUSY;
    }
    return __real_link_post(link, class, address, path, body, timeout_ms, cookie);
}

static void setup(void)
{
    is_link_busy = false;
    fixture_open();
    fixture_lead();
    follow_n3();
    reads = (struct client_list){0};
    client_list_push(&reads, &requests[0]);
    client_list_push(&reads, &requests[1]);
    exchange = (struct http_exchange){.answers = 0};
}

static void teardown(void)
{
    fixture_close();
    fixture_exchange_done(&exchange);
}

START_TEST(request_goes_to_the_leader_and_takes_the_reads)
{
    ck_assert_int_eq(read_index_request(&fixture.node->transport, &reads), RK_OK);
    const struct fixture_post *post = fixture_post_to("/raft/read-index", "n3");
    const struct outgoing *sent = fixture.node->transport.outgoings;
    ck_assert_uint_eq(reads.count, 0);
    ck_assert_int_eq(sent->type, OUTGOING_READ_INDEX);
    ck_assert_ptr_eq(sent->items.first, &requests[0]);
    ck_assert_uint_eq(sent->items.count, 2);
    ck_assert_uint_eq(decode_read_index(&post->body).envelope.to, fixture_peer("n3")->id);
    ck_assert_uint_eq(decode_read_index(&post->body).term, FOLLOWED_TERM);
}
END_TEST

START_TEST(request_that_cannot_be_sent_returns_the_reads)
{
    const struct outgoing *latest = fixture.node->transport.outgoings;

    is_link_busy = true;
    ck_assert_int_eq(read_index_request(&fixture.node->transport, &reads), RK_BUSY);
    ck_assert_uint_eq(reads.count, 2);
    ck_assert_ptr_eq(reads.first, &requests[0]);
    ck_assert_ptr_eq(fixture.node->transport.outgoings, latest);
}
END_TEST

static bool is_accepted(struct rk_buf body, enum rk_status status, uint32_t http_status)
{
    const struct link_result result = {
        .status = status, .http_status = http_status, .body = rk_buf_bytes(&body)};
    raft_index read_index = 0;
    const bool is_valid =
        read_index_decode_response(&fixture.node->transport, &result, &read_index);

    ck_assert_uint_eq(read_index, is_valid ? 42 : 0);
    rk_buf_done(&body);
    return is_valid;
}

START_TEST(only_a_complete_response_from_a_leader_is_accepted)
{
    struct wire_read_index response = read_index_from("n3", 42);
    struct rk_buf truncated = encode_read_index(response);

    ck_assert(is_accepted(encode_read_index(response), RK_OK, 200));
    ck_assert(!is_accepted(encode_read_index(response), RK_UNKNOWN, 0));
    ck_assert(!is_accepted(encode_read_index(response), RK_OK, 503));
    truncated.size--;
    ck_assert(!is_accepted(truncated, RK_OK, 200));
    response.envelope.cluster_low++;
    ck_assert(!is_accepted(encode_read_index(response), RK_OK, 200));
    response = read_index_from("n3", 0);
    response.status = RK_NOT_LEADER;
    ck_assert(!is_accepted(encode_read_index(response), RK_OK, 200));
}
END_TEST

START_TEST(valid_request_is_held_and_ends_the_standby_of_its_sender)
{
    receive_read_index(&exchange, encode_read_index(read_index_from("n2", 0)));
    ck_assert_uint_eq(exchange.answers, 0);
    ck_assert_ptr_eq(fixture.node->reads.remotes->exchange, &exchange);
    ck_assert_uint_eq(fixture.node->reads.remotes->from, fixture_peer("n2")->id);
    ck_assert_uint_gt(fixture_peer("n2")->standby.serves_until_ms, fixture.now_ms);
}
END_TEST

START_TEST(request_from_another_cluster_is_refused)
{
    struct wire_read_index request = read_index_from("n2", 0);

    request.envelope.cluster_low++;
    receive_read_index(&exchange, encode_read_index(request));
    ck_assert_uint_eq(exchange.status, 403);
    ck_assert_ptr_null(fixture.node->reads.remotes);
}
END_TEST

START_TEST(malformed_request_is_refused)
{
    struct rk_buf body;

    rk_buf_init(&body, READ_INDEX_SIZE_MAX);
    rk_buf_append_text(&body, "{}");
    receive_read_index(&exchange, body);
    ck_assert_uint_eq(exchange.status, 400);
    ck_assert_ptr_null(fixture.node->reads.remotes);
}
END_TEST

TEST_SUITE(read_index)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, request_goes_to_the_leader_and_takes_the_reads);
    tcase_add_test(tcase, request_that_cannot_be_sent_returns_the_reads);
    tcase_add_test(tcase, only_a_complete_response_from_a_leader_is_accepted);
    tcase_add_test(tcase, valid_request_is_held_and_ends_the_standby_of_its_sender);
    tcase_add_test(tcase, request_from_another_cluster_is_refused);
    tcase_add_test(tcase, malformed_request_is_refused);
}
