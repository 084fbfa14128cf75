/* Changes of the members: what is due by itself, and who gets what is asked for. */
#include "node/membership/members.h"

#include <check.h>
#include <string.h>

#include "http/server.h"
#include "network/wire.h"
#include "node/bootstrap/write_down.h"
#include "node/inbound.h"
#include "node/membership/admin_job.h"
#include "node/peer/member_facts.h"
#include "node/request/propose.h"
#include "node/requests.h"
#include "support/run.h"

enum { SELF = 1, OTHER = 2, LEARNER = 3 };

struct http_exchange {
    struct http_request request;
};

static struct node_context context;
static struct raft_config config;
static struct node_members members;
static struct http_exchange exchange;
static struct client_request client;
static struct admin_job job;
static struct membership proposed;
static uint32_t proposals;
static uint32_t served;     /* jobs that the leader began */
static uint32_t forwarded;  /* clients that were there to be passed on */
static uint32_t given_back; /* to another node */
static uint32_t refused;    /* the HTTP status; 0: it was not */
static const char *refusal;
static int completed; /* the client's status; -1: it was not */
static bool is_learner_caught_up;

/* -- what the part asks of the others -- */

void member_facts_turn(struct node_peers *peers, const struct node_context *ours, struct node *node)
{
    (void)peers;
    (void)ours;
    (void)node;
}

void member_facts_make(const struct node_context *ours, struct member_facts *ret, struct node *node)
{
    (void)node;
    *ret = (struct member_facts){
        .is_config_committed = ours->view.is_config_committed,
        .members = {{.may_vote = true},
                    {.may_vote = true},
                    {.may_vote = true, .is_caught_up = is_learner_caught_up}},
    };
}

void write_down_turn(const struct node_context *ours, struct node *node)
{
    (void)ours;
    (void)node;
}

enum rk_status node_propose_membership(struct node *node, const struct membership *membership)
{
    (void)node;
    proposed = *membership;
    proposals++;
    return RK_OK;
}

void admin_waiting_expire(struct admin_waiting *waiting, const struct node_context *ours,
                          struct node *node)
{
    (void)waiting;
    (void)ours;
    (void)node;
}

void admin_waiting_forward(struct admin_waiting *waiting, const struct node_context *ours,
                           struct node *node)
{
    (void)ours;
    (void)node;
    forwarded += waiting->clients.count;
}

uint64_t admin_waiting_deadline_ms(const struct admin_waiting *waiting, const struct node *node)
{
    (void)node;
    return waiting->clients.count > 0 ? 100 : UINT64_MAX;
}

void admin_serve_begin(struct admin_serve *serve, const struct node_context *ours,
                       struct admin_job *begun, struct node *node)
{
    (void)serve;
    (void)ours;
    (void)node;
    ck_assert_ptr_eq(begun, &job);
    served++;
}

void admin_serve_turn(struct admin_serve *serve, const struct node_context *ours, struct node *node)
{
    (void)serve;
    (void)ours;
    (void)node;
}

uint64_t admin_serve_deadline_ms(const struct admin_serve *serve)
{
    return serve->transfer != NULL ? 50 : UINT64_MAX;
}

bool admin_serve_is_idle(const struct admin_serve *serve)
{
    return serve->change == NULL;
}

void admin_serve_stop(struct admin_serve *serve, struct node *node)
{
    (void)node;
    serve->change = NULL;
}

struct admin_job *admin_job_of_client(struct client_request *request)
{
    ck_assert_ptr_eq(request, &client);
    return &job;
}

struct admin_job *admin_job_of_node(struct http_exchange *asked, const struct wire_admin *admin,
                                    struct node *node)
{
    (void)node;
    ck_assert_ptr_eq(asked, &exchange);
    return strcmp(admin->method, "DELETE") == 0 ? &job : NULL;
}

void admin_job_give_back(struct http_exchange *asked, raft_node_id from, struct node *node)
{
    (void)node;
    ck_assert_ptr_eq(asked, &exchange);
    ck_assert_uint_eq(from, OTHER);
    given_back++;
}

const char *node_envelope_refusal(struct node *node, const struct wire_envelope *envelope)
{
    (void)node;
    ck_assert_uint_eq(envelope->from, OTHER);
    return refusal;
}

void node_refuse(struct node *node, struct http_exchange *asked, uint32_t http_status,
                 const char *reason)
{
    (void)node;
    ck_assert_ptr_eq(asked, &exchange);
    ck_assert_ptr_nonnull(reason);
    refused = http_status;
}

void node_complete(struct node *node, struct client_request *request, enum rk_status status)
{
    (void)node;
    ck_assert_ptr_eq(request, &client);
    completed = (int)status;
}

const struct http_request *http_exchange_request(const struct http_exchange *asked)
{
    return &asked->request;
}

/* -- */

/* A leader of two voters, and a learner that wants a vote. */
static void setup(void)
{
    config = (struct raft_config){.learners_count = 1};
    context = (struct node_context){
        .id = SELF,
        .membership = {.members_count = 3,
                       .members = {{.id = SELF, .is_voter = true},
                                   {.id = OTHER, .is_voter = true},
                                   {.id = LEARNER, .is_learner = true, .wants_vote = true}}},
        .view = {.role = RAFT_LEADER,
                 .leader = SELF,
                 .is_term_committed = true,
                 .is_config_committed = true,
                 .config = &config},
    };
    members = (struct node_members){.serve = {.change = NULL}};
    proposals = 0;
    served = 0;
    forwarded = 0;
    given_back = 0;
    refused = 0;
    refusal = NULL;
    completed = -1;
    is_learner_caught_up = false;
}

static void turn(void)
{
    members_turn(&members, &context, NULL, NULL);
}

START_TEST(learner_that_wants_a_vote_gets_it_once_it_has_caught_up)
{
    turn();
    ck_assert_uint_eq(proposals, 0);
    is_learner_caught_up = true;
    turn();
    ck_assert_uint_eq(proposals, 1);
    ck_assert(proposed.is_joint);
    ck_assert(proposed.members[2].is_voter);
}
END_TEST

/* Pitfall 80: once, and not before it is committed. */
START_TEST(joint_configuration_is_left_when_it_is_committed)
{
    context.membership.is_joint = true;
    context.view.is_config_committed = false;
    turn();
    ck_assert_uint_eq(proposals, 0);
    context.view.is_config_committed = true;
    turn();
    ck_assert_uint_eq(proposals, 1);
    ck_assert(!proposed.is_joint);
}
END_TEST

START_TEST(nothing_is_due_before_the_leaders_term_is_committed)
{
    is_learner_caught_up = true;
    context.view.is_term_committed = false;
    turn();
    context.view.is_term_committed = true;
    context.view.role = RAFT_FOLLOWER;
    turn();
    ck_assert_uint_eq(proposals, 0);
}
END_TEST

START_TEST(clients_request_is_for_the_leader)
{
    members_ask(&members, &client);
    ck_assert(!members_are_idle(&members));
    context.view.is_term_committed = false; /* what it would do might not last */
    turn();
    ck_assert_uint_eq(forwarded, 1);
    ck_assert_uint_eq(served, 0);
    context.view.is_term_committed = true;
    turn();
    ck_assert_uint_eq(forwarded, 1);
    ck_assert_uint_eq(served, 1);
    ck_assert(members_are_idle(&members));
}
END_TEST

static void receive(const char *method)
{
    struct wire_admin admin = {
        .envelope = {.cluster_high = 1,
                     .from = OTHER,
                     .to = SELF,
                     .from_incarnation = 1,
                     .protocol = RK_PROTOCOL_VERSION,
                     .election_timeout_ms = 400},
        .target = {.data = (const uint8_t *)"/", .size = 1},
    };
    struct rk_buf body;

    memcpy(admin.method, method, strlen(method) + 1);
    rk_buf_init(&body, 4096);
    wire_encode_admin(&admin, &body);
    exchange.request = (struct http_request){.body = rk_buf_bytes(&body)};
    members_received(&members, &context, &exchange, NULL);
    rk_buf_done(&body);
}

START_TEST(other_nodes_request_is_served_only_by_the_leader)
{
    receive("DELETE");
    ck_assert_uint_eq(served, 1);
    receive("GET"); /* answered at once */
    ck_assert_uint_eq(served, 1);
    context.view.role = RAFT_FOLLOWER;
    receive("DELETE");
    ck_assert_uint_eq(served, 1);
    ck_assert_uint_eq(given_back, 1);
}
END_TEST

START_TEST(request_of_a_stranger_or_of_other_bytes_is_refused)
{
    refusal = "of another cluster";
    receive("DELETE");
    ck_assert_uint_eq(refused, 403);
    exchange.request = (struct http_request){.body = {.data = (const uint8_t *)"{}", .size = 2}};
    members_received(&members, &context, &exchange, NULL);
    ck_assert_uint_eq(refused, 400);
    ck_assert_uint_eq(served, 0);
}
END_TEST

START_TEST(next_turn_is_due_for_who_waits_least)
{
    ck_assert_uint_eq(members_deadline_ms(&members, NULL), UINT64_MAX);
    members_ask(&members, &client);
    ck_assert_uint_eq(members_deadline_ms(&members, NULL), 100);
    members.serve.transfer = &job;
    ck_assert_uint_eq(members_deadline_ms(&members, NULL), 50);
}
END_TEST

START_TEST(stop_ends_all_that_wait)
{
    members_ask(&members, &client);
    members.serve.change = &job;
    members_stop(&members, NULL);
    ck_assert_int_eq(completed, RK_NO_LEADER);
    ck_assert(members_are_idle(&members));
}
END_TEST

TEST_SUITE(members)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, learner_that_wants_a_vote_gets_it_once_it_has_caught_up);
    tcase_add_test(tcase, joint_configuration_is_left_when_it_is_committed);
    tcase_add_test(tcase, nothing_is_due_before_the_leaders_term_is_committed);
    tcase_add_test(tcase, clients_request_is_for_the_leader);
    tcase_add_test(tcase, other_nodes_request_is_served_only_by_the_leader);
    tcase_add_test(tcase, request_of_a_stranger_or_of_other_bytes_is_refused);
    tcase_add_test(tcase, next_turn_is_due_for_who_waits_least);
    tcase_add_test(tcase, stop_ends_all_that_wait);
}
