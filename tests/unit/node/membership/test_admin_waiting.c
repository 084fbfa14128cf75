/* What an administrator asked a node that does not lead: each is answered once, and what may have been done
 * is not asked for again. */
#include "node/membership/admin_waiting.h"

#include <check.h>
#include <string.h>

#include "network/wire.h"
#include "node/peer/peers.h"
#include "node/requests.h"
#include "support/run.h"

enum { SELF = 1, LEADER = 2, START_MS = 1000, CLIENTS_MAX = 6, OPEN = -1 };

static struct node_context context;
static struct admin_waiting waiting;
static struct client {
    struct http_request http;
    struct admin_request asked;
    struct api_call call;
    struct client_admin admin;
    struct client_request request;
    int outcome; /* OPEN, or the status of its one end */
} clients[CLIENTS_MAX];
static struct outgoing outgoings[CLIENTS_MAX];
static uint32_t posts; /* of them */
static enum rk_status post_status;
static struct rk_buf sent; /* the last one */
static bool is_pausing;

/* -- what the part asks of the others -- */

void node_complete(struct node *node, struct client_request *request, enum rk_status status)
{
    (void)node;
    for (uint32_t i = 0; i < CLIENTS_MAX; i++) {
        if (request == &clients[i].request) {
            ck_assert_int_eq(clients[i].outcome, OPEN);
            clients[i].outcome = (int)status;
        }
    }
}

void node_retry_later(struct node *node)
{
    (void)node;
    is_pausing = true;
}

bool node_may_retry(const struct node *node)
{
    (void)node;
    return !is_pausing;
}

uint64_t node_retry_deadline_ms(const struct node *node)
{
    (void)node;
    return is_pausing ? context.now_ms + NODE_RETRY_MS : UINT64_MAX;
}

struct wire_envelope node_envelope(const struct node *node, raft_node_id to)
{
    (void)node;
    return (struct wire_envelope){
        .cluster_high = 1,
        .from = SELF,
        .to = to,
        .from_incarnation = 1,
        .protocol = RK_PROTOCOL_VERSION,
        .election_timeout_ms = 400,
    };
}

struct outgoing *node_outgoing_new(struct node *node, enum outgoing_type type, raft_node_id peer)
{
    (void)node;
    ck_assert_uint_lt(posts, CLIENTS_MAX);
    outgoings[posts] = (struct outgoing){.type = type, .peer = peer};
    return &outgoings[posts];
}

void node_outgoing_free(struct node *node, struct outgoing *outgoing)
{
    (void)node;
    ck_assert_uint_eq(outgoing->items.count, 0);
}

enum rk_status node_post(struct node *node, enum link_class class, const char *path,
                         struct rk_buf *body, uint32_t timeout_ms, struct outgoing *outgoing)
{
    (void)node;
    ck_assert_int_eq(class, LINK_BULK);
    ck_assert_str_eq(path, "/raft/admin");
    ck_assert_uint_eq(timeout_ms, NODE_FORWARD_TIMEOUT_MS);
    ck_assert_uint_eq(outgoing->items.count, 1);
    rk_buf_done(&sent);
    sent = *body;
    posts += post_status == RK_OK ? 1 : 0;
    return post_status;
}

/* -- */

static void setup(void)
{
    context = (struct node_context){
        .now_ms = START_MS,
        .id = SELF,
        .view = {.role = RAFT_FOLLOWER, .leader = LEADER},
    };
    waiting = (struct admin_waiting){.in_flight = 0};
    posts = 0;
    post_status = RK_OK;
    is_pausing = false;
    rk_buf_init(&sent, 0);
    for (uint32_t i = 0; i < CLIENTS_MAX; i++) {
        rk_buf_init(&clients[i].admin.body, 4096);
    }
}

static void teardown(void)
{
    rk_buf_done(&sent);
    for (uint32_t i = 0; i < CLIENTS_MAX; i++) {
        rk_buf_done(&clients[i].admin.body);
    }
}

/* A client that asks now, and waits for `ms`. */
static void ask(uint32_t i, enum admin_type type, uint64_t ms)
{
    struct client *client = &clients[i];

    client->http = (struct http_request){
        .method_name = "DELETE",
        .target = "/v1/cluster/members/n3",
        .body = {.data = (const uint8_t *)"{}", .size = 2},
    };
    client->asked.type = type;
    client->call.request = &client->http;
    client->call.admin = &client->asked;
    client->admin.call = &client->call;
    client->request = (struct client_request){
        .kind = CLIENT_ADMIN, .admin = &client->admin, .give_up_ms = context.now_ms + ms};
    client->outcome = OPEN;
    client_list_push(&waiting.clients, &client->request);
}

static void turn(void)
{
    admin_waiting_expire(&waiting, &context, NULL);
    admin_waiting_forward(&waiting, &context, NULL);
}

/* What was posted as the i-th comes back like that. */
static void come_back(uint32_t i, enum rk_status status, uint32_t http_status, struct rk_bytes body)
{
    const struct link_result result = {.status = status, .http_status = http_status, .body = body};

    admin_waiting_answered(&waiting, &outgoings[i].items, &result, NULL);
}

static void answer(uint32_t i, enum rk_status status)
{
    const struct wire_admin_answer said = {
        .envelope = node_envelope(NULL, SELF),
        .status = status,
        .http_status = status == RK_OK ? 409 : 0,
        .is_json = status == RK_OK,
        .body = {.data = (const uint8_t *)"no", .size = status == RK_OK ? 2 : 0},
    };
    struct rk_buf body;

    rk_buf_init(&body, 4096);
    wire_encode_admin_answer(&said, &body);
    come_back(i, RK_OK, 200, rk_buf_bytes(&body));
    rk_buf_done(&body);
}

START_TEST(request_goes_to_the_leader_whole)
{
    struct wire_admin admin;
    const char *reason = NULL;

    ask(0, ADMIN_REMOVE, 1000);
    turn();
    ck_assert_uint_eq(posts, 1);
    ck_assert_uint_eq(outgoings[0].peer, LEADER);
    ck_assert_int_eq(wire_decode_admin(rk_buf_bytes(&sent), &admin, &reason), RK_OK);
    ck_assert_str_eq(admin.method, "DELETE");
    ck_assert_mem_eq(admin.target.data, "/v1/cluster/members/n3", admin.target.size);
    ck_assert_uint_eq(admin.body.size, 2);
}
END_TEST

START_TEST(leaders_answer_is_the_clients)
{
    ask(0, ADMIN_REMOVE, 1000);
    turn();
    answer(0, RK_OK);
    ck_assert_int_eq(clients[0].outcome, RK_OK);
    ck_assert(clients[0].admin.is_relayed);
    ck_assert(clients[0].admin.is_json);
    ck_assert_uint_eq(clients[0].admin.http_status, 409);
    ck_assert_mem_eq(clients[0].admin.body.data, "no", 2);
    ck_assert_uint_eq(waiting.in_flight, 0);
}
END_TEST

START_TEST(request_waits_while_nobody_leads_until_its_time_is_up)
{
    context.view.leader = 0;
    ask(0, ADMIN_REMOVE, 100);
    turn();
    ck_assert_uint_eq(posts, 0);
    ck_assert_uint_eq(admin_waiting_deadline_ms(&waiting, NULL), START_MS + 100);
    context.now_ms += 99;
    turn();
    ck_assert_int_eq(clients[0].outcome, OPEN);
    context.now_ms++;
    turn();
    ck_assert_int_eq(clients[0].outcome, RK_NO_LEADER);
    ck_assert_uint_eq(admin_waiting_deadline_ms(&waiting, NULL), UINT64_MAX);
}
END_TEST

START_TEST(requests_under_way_are_bounded)
{
    for (uint32_t i = 0; i <= ADMINS_IN_FLIGHT_MAX; i++) {
        ask(i, ADMIN_REMOVE, 1000);
    }
    turn();
    ck_assert_uint_eq(posts, ADMINS_IN_FLIGHT_MAX);
    answer(0, RK_OK);
    turn();
    ck_assert_uint_eq(posts, ADMINS_IN_FLIGHT_MAX + 1);
}
END_TEST

/* Nothing was done: no connection, an answer of another kind, or a node that does not lead. */
static void give_back(uint32_t i, int how)
{
    if (how == 0) {
        come_back(i, RK_NOT_FOUND, 0, (struct rk_bytes){0});
    } else if (how == 1) {
        come_back(i, RK_OK, 503, (struct rk_bytes){0});
    } else {
        answer(i, RK_NOT_LEADER);
    }
}

START_TEST(request_that_was_not_taken_waits_again_in_its_place)
{
    ask(0, ADMIN_REMOVE, 100);
    turn();
    ask(1, ADMIN_REMOVE, 5000);
    give_back(0, _i);
    ck_assert_ptr_eq(waiting.clients.first, &clients[0].request);
    ck_assert_ptr_eq(waiting.clients.last, &clients[1].request);
    turn();
    ck_assert_uint_eq(posts, 1);
    ck_assert_uint_eq(admin_waiting_deadline_ms(&waiting, NULL), context.now_ms + NODE_RETRY_MS);
    is_pausing = false;
    turn();
    ck_assert_uint_eq(posts, 3);
}
END_TEST

START_TEST(request_that_cannot_be_sent_waits)
{
    post_status = RK_BUSY;
    ask(0, ADMIN_REMOVE, 1000);
    ask(1, ADMIN_REMOVE, 1000);
    turn();
    ck_assert_uint_eq(waiting.clients.count, 2);
    ck_assert_uint_eq(waiting.in_flight, 0);
    ck_assert_int_eq(clients[0].outcome, OPEN);
}
END_TEST

/* Sent, and no whole answer; an answer that cannot be read; one that says that nobody knows. */
static void lose(uint32_t i, int how)
{
    if (how == 0) {
        come_back(i, RK_UNKNOWN, 0, (struct rk_bytes){0});
    } else if (how == 1) {
        come_back(i, RK_OK, 200, (struct rk_bytes){.data = (const uint8_t *)"{", .size = 1});
    } else {
        answer(i, RK_IO);
    }
}

START_TEST(change_that_may_have_been_done_is_not_asked_for_again)
{
    ask(0, ADMIN_REMOVE, 1000);
    turn();
    lose(0, _i);
    ck_assert_int_eq(clients[0].outcome, RK_UNKNOWN);
    ck_assert_int_eq(clients[0].admin.outcome.status, RK_UNKNOWN);
}
END_TEST

START_TEST(look_changes_nothing_and_is_asked_for_again)
{
    ask(0, ADMIN_LOOK, 1000);
    turn();
    lose(0, _i);
    ck_assert_int_eq(clients[0].outcome, OPEN);
    ck_assert_uint_eq(waiting.clients.count, 1);
}
END_TEST

START_TEST(answer_for_nobody_is_dropped)
{
    ask(0, ADMIN_REMOVE, 1000);
    turn();
    (void)client_list_pop(&outgoings[0].items); /* the stop has answered it */
    answer(0, RK_OK);
    ck_assert_int_eq(clients[0].outcome, OPEN);
}
END_TEST

TEST_SUITE(admin_waiting)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, request_goes_to_the_leader_whole);
    tcase_add_test(tcase, leaders_answer_is_the_clients);
    tcase_add_test(tcase, request_waits_while_nobody_leads_until_its_time_is_up);
    tcase_add_test(tcase, requests_under_way_are_bounded);
    tcase_add_loop_test(tcase, request_that_was_not_taken_waits_again_in_its_place, 0, 3);
    tcase_add_test(tcase, request_that_cannot_be_sent_waits);
    tcase_add_loop_test(tcase, change_that_may_have_been_done_is_not_asked_for_again, 0, 3);
    tcase_add_loop_test(tcase, look_changes_nothing_and_is_asked_for_again, 0, 3);
    tcase_add_test(tcase, answer_for_nobody_is_dropped);
}
