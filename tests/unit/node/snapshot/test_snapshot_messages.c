/* InstallSnapshot's messages: what one node makes, another reads, unless it is not to be believed. */
#include "node/snapshot/snapshot_messages.h"

#include <check.h>

#include "http/server.h"
#include "node/inbound.h"
#include "node/peer/peers.h"
#include "support/run.h"

enum { LEADER = 1, FOLLOWER = 2, TERM = 7 };

struct http_exchange {
    struct http_request request;
};

static struct http_exchange exchange;
static struct node_sending sending;
static struct snap_info info;
static struct rk_buf body;
static const char *refusal; /* of whoever speaks */
static uint32_t refused;    /* the HTTP status; 0: it was not */

/* -- what the part asks of the others -- */

struct wire_envelope node_envelope(const struct node *node, raft_node_id to)
{
    (void)node;
    return (struct wire_envelope){
        .cluster_high = 1,
        .from = to == FOLLOWER ? LEADER : FOLLOWER,
        .to = to,
        .from_incarnation = 1,
        .protocol = RK_PROTOCOL_VERSION,
        .election_timeout_ms = 400,
    };
}

const char *node_envelope_refusal(struct node *node, const struct wire_envelope *envelope)
{
    (void)node;
    (void)envelope;
    return refusal;
}

const char *node_leader_refusal(struct node *node, const struct wire_envelope *envelope,
                                raft_term term)
{
    (void)term;
    return node_envelope_refusal(node, envelope);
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
    sending = (struct node_sending){
        .term = TERM,
        .sequence = 3,
        .ref = {.id = {.term = 6, .index = 50}, .size = 1000, .digest = 9},
        .offset = 400,
    };
    info = (struct snap_info){
        .config_index = 1,
        .membership = {.cluster = {.low = 1},
                       .election_timeout_ms = 400,
                       .members_count = 1,
                       .members = {{.id = LEADER,
                                    .incarnation = 1,
                                    .name = "n1",
                                    .peer_address = "h:1",
                                    .is_voter = true}}},
    };
    rk_buf_init(&body, 0);
}

static void teardown(void)
{
    rk_buf_done(&body);
}

static bool receive(struct wire_snapshot *ret, struct membership *ret_membership)
{
    exchange.request = (struct http_request){.body = rk_buf_bytes(&body)};
    return snapshot_question_read(&exchange, ret, ret_membership, NULL);
}

static bool ask(struct wire_snapshot *ret, struct membership *ret_membership)
{
    snapshot_question_make(&sending, &info, FOLLOWER,
                           (struct rk_bytes){.data = (const uint8_t *)"piece", .size = 5}, &body,
                           NULL);
    return receive(ret, ret_membership);
}

START_TEST(piece_comes_with_the_whole_offer)
{
    struct wire_snapshot question;
    struct membership membership;

    ck_assert(ask(&question, &membership));
    ck_assert_uint_eq(question.envelope.to, FOLLOWER);
    ck_assert_uint_eq(question.term, TERM);
    ck_assert_uint_eq(question.sequence, 3);
    ck_assert_uint_eq(question.last.index, 50);
    ck_assert_uint_eq(question.size, 1000);
    ck_assert_uint_eq(question.digest, 9);
    ck_assert_uint_eq(question.offset, 400);
    ck_assert_uint_eq(question.piece.size, 5);
    ck_assert_str_eq(membership.members[0].name, "n1");
}
END_TEST

START_TEST(offer_of_a_stranger_is_refused)
{
    struct wire_snapshot question;
    struct membership membership;

    refusal = "of another cluster";
    ck_assert(!ask(&question, &membership));
    ck_assert_uint_eq(refused, 403);
}
END_TEST

START_TEST(offer_of_a_term_that_no_election_comes_to_is_refused)
{
    struct wire_snapshot question;
    struct membership membership;

    sending.term = NODE_TERM_MAX + 1;
    ck_assert(!ask(&question, &membership));
    ck_assert_uint_eq(refused, 403);
}
END_TEST

START_TEST(offer_without_a_configuration_is_refused)
{
    struct wire_snapshot question;
    struct membership membership;

    const struct wire_snapshot made = {
        .envelope = node_envelope(NULL, FOLLOWER),
        .term = TERM,
        .last = {.term = 6, .index = 50},
        .config_index = 1,
        .config = {.data = (const uint8_t *)"?", .size = 1},
    };

    rk_buf_init(&body, 8192);
    wire_encode_snapshot(&made, &body);
    ck_assert(!receive(&question, &membership));
    ck_assert_uint_eq(refused, 400);
}
END_TEST

/* The follower's, with that term. */
static bool counts(raft_term term, enum rk_status status, uint32_t http_status, raft_node_id from)
{
    const struct wire_snapshot_answer made = {
        .envelope = node_envelope(NULL, LEADER), .term = term, .sequence = 3, .offset = 500};
    struct wire_snapshot_answer answer;

    rk_buf_done(&body);
    rk_buf_init(&body, 8192);
    wire_encode_snapshot_answer(&made, &body);
    const struct link_result result = {
        .status = status, .http_status = http_status, .body = rk_buf_bytes(&body)};
    return snapshot_answer_read(&result, from, &answer, NULL) && answer.offset == 500;
}

START_TEST(only_the_peers_whole_answer_counts)
{
    ck_assert(counts(TERM, RK_OK, 200, FOLLOWER));
    ck_assert(!counts(TERM, RK_UNKNOWN, 0, FOLLOWER));
    ck_assert(!counts(TERM, RK_OK, 403, FOLLOWER));
    ck_assert(!counts(TERM, RK_OK, 200, FOLLOWER + 1));
    ck_assert(!counts(NODE_TERM_MAX + 1, RK_OK, 200, FOLLOWER));
    refusal = "of another cluster";
    ck_assert(!counts(TERM, RK_OK, 200, FOLLOWER));
}
END_TEST

TEST_SUITE(snapshot_messages)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, piece_comes_with_the_whole_offer);
    tcase_add_test(tcase, offer_of_a_stranger_is_refused);
    tcase_add_test(tcase, offer_of_a_term_that_no_election_comes_to_is_refused);
    tcase_add_test(tcase, offer_without_a_configuration_is_refused);
    tcase_add_test(tcase, only_the_peers_whole_answer_counts);
}
