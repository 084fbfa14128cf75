/* What an administrator asks of the leader: whoever asked hears the outcome once, and whole. */
#include "node/membership/admin_job.h"

#include <check.h>
#include <string.h>

#include "node/common/client_request.h"
#include "node/inbound.h"
#include "node/node.h"
#include "node/peer/messages.h"
#include "node/requests.h"
#include "node/status/status.h"
#include "support/run.h"

enum { SELF = 1, OTHER = 2, CONFIG_INDEX = 7 };

static const struct api_options options = {.key_size_max = RK_KEY_SIZE_MAX};
static struct wire_admin admin;
static uint32_t answers;
static struct rk_buf sent; /* the last one */
static uint32_t refused;   /* the HTTP status; 0: it was not */
static int completed;      /* a client's request; -1: it was not */
static bool is_view_new;

/* -- what the part asks of the others -- */

void node_status_turn(struct node *node)
{
    (void)node;
    is_view_new = true;
}

void node_view_copy(struct node *node, struct node_view *view)
{
    (void)node;
    *view = (struct node_view){.role = "leader", .has_leader = true, .is_ready = true};
}

const struct api_options *node_api_options(const struct node *node)
{
    (void)node;
    return &options;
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

void node_answer_buf(struct node *node, struct http_exchange *exchange, struct rk_buf *body)
{
    (void)node;
    (void)exchange;
    answers++;
    rk_buf_done(&sent);
    sent = *body;
}

void node_refuse(struct node *node, struct http_exchange *exchange, uint32_t http_status,
                 const char *reason)
{
    (void)node;
    (void)exchange;
    ck_assert_ptr_nonnull(reason);
    answers++;
    refused = http_status;
}

void node_complete(struct node *node, struct client_request *request, enum rk_status status)
{
    (void)node;
    (void)request;
    ck_assert_int_eq(completed, -1);
    completed = (int)status;
}

/* -- */

static void setup(void)
{
    answers = 0;
    refused = 0;
    completed = -1;
    is_view_new = false;
    rk_buf_init(&sent, 0);
}

static void teardown(void)
{
    rk_buf_done(&sent);
}

static struct rk_bytes bytes_of(const char *text)
{
    return (struct rk_bytes){.data = (const uint8_t *)text, .size = (uint32_t)strlen(text)};
}

/* What another node passes on. */
static struct admin_job *receive(const char *method, const char *target, const char *body)
{
    admin = (struct wire_admin){
        .envelope = {.from = OTHER}, .target = bytes_of(target), .body = bytes_of(body)};
    memcpy(admin.method, method, strlen(method) + 1);
    return admin_job_of_node(NULL, &admin, NULL);
}

static struct wire_admin_answer read_answer(void)
{
    struct wire_admin_answer answer;
    const char *reason = NULL;

    ck_assert_uint_eq(answers, 1);
    ck_assert_int_eq(wire_decode_admin_answer(rk_buf_bytes(&sent), &answer, &reason), RK_OK);
    ck_assert_uint_eq(answer.envelope.to, OTHER);
    return answer;
}

START_TEST(request_of_another_node_says_what_is_asked_for)
{
    struct admin_job *job = receive("DELETE", "/v1/cluster/members/n3", "");

    ck_assert_ptr_nonnull(job);
    ck_assert_uint_eq(answers, 0);
    ck_assert_int_eq(job->call->admin->type, ADMIN_REMOVE);
    ck_assert_str_eq(job->call->admin->items[0].who, "n3");
    admin_job_finish(job, RK_UNKNOWN, NULL);
}
END_TEST

START_TEST(outcome_goes_back_to_that_node_as_a_whole_answer)
{
    struct admin_job *job = receive("DELETE", "/v1/cluster/members/n3", "");

    job->outcome.index = CONFIG_INDEX;
    admin_job_finish(job, RK_OK, NULL);
    const struct wire_admin_answer answer = read_answer();
    ck_assert_int_eq(answer.status, RK_OK);
    ck_assert_uint_eq(answer.http_status, 200);
    ck_assert(answer.is_json);
    ck_assert(!answer.is_unknown);
    ck_assert_uint_gt(answer.body.size, 0);
    ck_assert(is_view_new);
}
END_TEST

START_TEST(open_outcome_and_refusal_are_told_apart)
{
    const bool is_refused = _i == 1;
    struct admin_job *job = receive("DELETE", "/v1/cluster/members/n3", "");

    if (is_refused) {
        admin_job_refuse(job, ADMIN_LAST_VOTER, NULL);
    } else {
        admin_job_finish(job, RK_UNKNOWN, NULL);
    }
    const struct wire_admin_answer answer = read_answer();
    ck_assert_uint_eq(answer.http_status, is_refused ? 409 : 500);
    ck_assert(answer.is_unknown != is_refused);
}
END_TEST

/* By the same resource code as for this node's own clients. */
START_TEST(request_with_a_fault_is_answered_at_once)
{
    ck_assert_ptr_null(receive("POST", "/v1/cluster/members", "[[[["));
    ck_assert_uint_eq(read_answer().http_status, 400);
}
END_TEST

START_TEST(request_that_is_no_administrators_is_refused)
{
    static const char *const methods[] = {"GET", "DELETE"};

    ck_assert_ptr_null(receive(methods[_i], "/v1/kv/k", ""));
    ck_assert_uint_eq(answers, 1);
    ck_assert_uint_eq(refused, 400);
}
END_TEST

START_TEST(node_that_asked_who_does_not_lead_is_told_so)
{
    admin_job_give_back(NULL, OTHER, NULL);
    ck_assert_int_eq(read_answer().status, RK_NOT_LEADER);
    ck_assert_uint_eq(read_answer().http_status, 0);
}
END_TEST

START_TEST(client_of_this_node_gets_the_outcome_itself)
{
    struct admin_request asked = {.type = ADMIN_REMOVE};
    struct api_call call = {.admin = &asked};
    struct client_admin client = {.call = &call};
    struct client_request request = {.kind = CLIENT_ADMIN, .admin = &client};
    struct admin_job *job = admin_job_of_client(&request);

    ck_assert_ptr_eq(job->call, &call);
    job->outcome.index = CONFIG_INDEX;
    admin_job_refuse(job, ADMIN_LAST_VOTER, NULL);
    ck_assert_int_eq(completed, RK_OK);
    ck_assert_int_eq(client.outcome.refusal, ADMIN_LAST_VOTER);
    ck_assert_uint_eq(client.outcome.index, CONFIG_INDEX);
    ck_assert_uint_eq(answers, 0);
}
END_TEST

TEST_SUITE(admin_job)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, request_of_another_node_says_what_is_asked_for);
    tcase_add_test(tcase, outcome_goes_back_to_that_node_as_a_whole_answer);
    tcase_add_loop_test(tcase, open_outcome_and_refusal_are_told_apart, 0, 2);
    tcase_add_test(tcase, request_with_a_fault_is_answered_at_once);
    tcase_add_loop_test(tcase, request_that_is_no_administrators_is_refused, 0, 2);
    tcase_add_test(tcase, node_that_asked_who_does_not_lead_is_told_so);
    tcase_add_test(tcase, client_of_this_node_gets_the_outcome_itself);
}
