/* A read index asked for between two nodes: what is sent, and what counts as an answer. */
#include "node/request/read_index.h"

#include <check.h>
#include <string.h>

#include "base/heap.h"
#include "http/server.h"
#include "network/wire.h"
#include "node/inbound.h"
#include "node/peer/peers.h"
#include "support/run.h"

enum { SELF = 1, OTHER = 2, TERM = 7, TIMEOUT_MS = 400 };

struct http_exchange {
    struct http_request request;
};

static struct options options = {.election_timeout_ms = TIMEOUT_MS};
static struct node_context context;
static struct http_exchange exchange;
static struct client_request requests[2];
static struct outgoing outgoing;
static uint32_t outgoings; /* not freed */
static enum rk_status post_status;
static struct rk_buf sent; /* the last question, or answer */
static uint32_t refused;   /* the HTTP status; 0: it was not */
static const char *refusal;
static raft_node_id serving;

/* -- what the part asks of the others -- */

struct wire_envelope node_envelope(const struct node *node, raft_node_id to)
{
    (void)node;
    return (struct wire_envelope){
        .cluster_high = 1,
        .from = SELF,
        .to = to,
        .from_incarnation = 1,
        .protocol = RK_PROTOCOL_VERSION,
        .election_timeout_ms = TIMEOUT_MS,
    };
}

const char *node_envelope_refusal(struct node *node, const struct wire_envelope *envelope)
{
    (void)node;
    (void)envelope;
    return refusal;
}

struct outgoing *node_outgoing_new(struct node *node, enum outgoing_type type, raft_node_id peer)
{
    (void)node;
    outgoing = (struct outgoing){.type = type, .peer = peer};
    outgoings++;
    return &outgoing;
}

void node_outgoing_free(struct node *node, struct outgoing *freed)
{
    (void)node;
    ck_assert_ptr_eq(freed, &outgoing);
    ck_assert_uint_eq(outgoing.items.count, 0);
    outgoings--;
}

void node_peer_serves(struct node *node, raft_node_id id)
{
    (void)node;
    serving = id;
}

static void keep(struct rk_buf *body)
{
    rk_buf_done(&sent);
    sent = *body;
}

enum rk_status node_post(struct node *node, enum link_class class, const char *path,
                         struct rk_buf *body, uint32_t timeout_ms, struct outgoing *posted)
{
    (void)node;
    ck_assert_int_eq(class, LINK_CONTROL);
    ck_assert_str_eq(path, "/raft/read-index");
    ck_assert_uint_eq(timeout_ms, 2 * TIMEOUT_MS);
    ck_assert_ptr_eq(posted, &outgoing);
    keep(body);
    return post_status;
}

void node_answer_buf(struct node *node, struct http_exchange *answered, struct rk_buf *body)
{
    (void)node;
    ck_assert_ptr_eq(answered, &exchange);
    keep(body);
}

void node_refuse(struct node *node, struct http_exchange *answered, uint32_t http_status,
                 const char *reason)
{
    (void)node;
    ck_assert_ptr_eq(answered, &exchange);
    ck_assert_ptr_nonnull(reason);
    refused = http_status;
}

const struct http_request *http_exchange_request(const struct http_exchange *asked)
{
    return &asked->request;
}

/* -- */

static void setup(void)
{
    context = (struct node_context){
        .options = &options,
        .id = SELF,
        .view = {.leader = OTHER, .hard_state = {.term = TERM}},
    };
    outgoings = 0;
    post_status = RK_OK;
    refused = 0;
    refusal = NULL;
    rk_buf_init(&sent, 0);
}

static void teardown(void)
{
    rk_buf_done(&sent);
}

static struct client_list two_reads(void)
{
    struct client_list reads = {0};

    client_list_push(&reads, &requests[0]);
    client_list_push(&reads, &requests[1]);
    return reads;
}

static struct wire_read_index decode_sent(void)
{
    struct wire_read_index decoded;
    const char *reason = NULL;

    ck_assert_int_eq(wire_decode_read_index(rk_buf_bytes(&sent), &decoded, &reason), RK_OK);
    return decoded;
}

START_TEST(question_goes_to_the_leader_with_all_that_wait)
{
    struct client_list reads = two_reads();

    ck_assert_int_eq(read_index_ask(&context, &reads, NULL), RK_OK);
    ck_assert_uint_eq(reads.count, 0);
    ck_assert_int_eq(outgoing.type, OUTGOING_READ_INDEX);
    ck_assert_uint_eq(outgoing.peer, OTHER);
    ck_assert_ptr_eq(outgoing.items.first, &requests[0]);
    ck_assert_uint_eq(outgoing.items.count, 2);
    ck_assert_uint_eq(decode_sent().envelope.to, OTHER);
    ck_assert_uint_eq(decode_sent().term, TERM);
}
END_TEST

START_TEST(question_that_cannot_be_sent_gives_the_reads_back)
{
    struct client_list reads = two_reads();

    post_status = RK_BUSY;
    ck_assert_int_eq(read_index_ask(&context, &reads, NULL), RK_BUSY);
    ck_assert_uint_eq(reads.count, 2);
    ck_assert_ptr_eq(reads.first, &requests[0]);
    ck_assert_uint_eq(outgoings, 0);
}
END_TEST

/* This node's answer to a question of the other. */
static void answer(enum rk_status status, raft_index read_index)
{
    struct remote_read *remote = rk_heap_zalloc(1, sizeof(*remote));

    remote->exchange = &exchange;
    remote->from = OTHER;
    read_index_answer(&context, remote, status, read_index, NULL);
}

START_TEST(answer_says_the_index_and_who_gives_it)
{
    answer(RK_OK, 42);
    const struct wire_read_index said = decode_sent();
    ck_assert_uint_eq(said.envelope.to, OTHER);
    ck_assert_uint_eq(said.term, TERM);
    ck_assert_int_eq(said.status, RK_OK);
    ck_assert_uint_eq(said.read_index, 42);
}
END_TEST

static bool counts(enum rk_status status, uint32_t http_status)
{
    const struct link_result result = {
        .status = status, .http_status = http_status, .body = rk_buf_bytes(&sent)};
    raft_index read_index = 0;
    const bool is_answer = read_index_answered(&result, &read_index, NULL);

    ck_assert_uint_eq(read_index, is_answer ? 42 : 0);
    return is_answer;
}

START_TEST(only_a_leaders_whole_answer_counts)
{
    answer(RK_OK, 42);
    ck_assert(counts(RK_OK, 200));
    ck_assert(!counts(RK_UNKNOWN, 0));
    ck_assert(!counts(RK_OK, 503));
    refusal = "of another cluster";
    ck_assert(!counts(RK_OK, 200));
    refusal = NULL;
    sent.size--;
    ck_assert(!counts(RK_OK, 200));
    answer(RK_NOT_LEADER, 0);
    ck_assert(!counts(RK_OK, 200));
}
END_TEST

/* The other's question, as this node would send it. */
static struct remote_read *receive(void)
{
    struct client_list reads = two_reads();

    ck_assert_int_eq(read_index_ask(&context, &reads, NULL), RK_OK);
    exchange.request = (struct http_request){.body = rk_buf_bytes(&sent)};
    return read_index_received(&exchange, NULL);
}

START_TEST(question_waits_with_its_exchange)
{
    struct remote_read *remote = receive();

    ck_assert_ptr_nonnull(remote);
    ck_assert_ptr_eq(remote->exchange, &exchange);
    ck_assert_uint_eq(remote->from, SELF);
    ck_assert_uint_eq(refused, 0);
    rk_heap_free(remote);
}
END_TEST

START_TEST(question_of_a_stranger_is_refused)
{
    refusal = "of another cluster";
    ck_assert_ptr_null(receive());
    ck_assert_uint_eq(refused, 403);
}
END_TEST

START_TEST(bytes_that_are_no_question_are_refused)
{
    exchange.request = (struct http_request){.body = {.data = (const uint8_t *)"{}", .size = 2}};
    ck_assert_ptr_null(read_index_received(&exchange, NULL));
    ck_assert_uint_eq(refused, 400);
}
END_TEST

START_TEST(who_asks_is_known_to_have_clients)
{
    rk_heap_free(receive());
    ck_assert_uint_eq(serving, SELF);
}
END_TEST

TEST_SUITE(read_index)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, question_goes_to_the_leader_with_all_that_wait);
    tcase_add_test(tcase, question_that_cannot_be_sent_gives_the_reads_back);
    tcase_add_test(tcase, answer_says_the_index_and_who_gives_it);
    tcase_add_test(tcase, only_a_leaders_whole_answer_counts);
    tcase_add_test(tcase, question_waits_with_its_exchange);
    tcase_add_test(tcase, question_of_a_stranger_is_refused);
    tcase_add_test(tcase, bytes_that_are_no_question_are_refused);
    tcase_add_test(tcase, who_asks_is_known_to_have_clients);
}
