/* admin_fixture.h -- helpers for the tests of administrative requests, on top of node_fixture.h. */
#ifndef RK_TESTS_UNIT_NODE_MEMBERSHIP_ADMIN_FIXTURE_H
#define RK_TESTS_UNIT_NODE_MEMBERSHIP_ADMIN_FIXTURE_H

#include <stdio.h>
#include <string.h>

#include "support/run.h"
#include "unit/node/node_fixture.h"

enum { CLIENTS_MAX = 6, CLIENT_TIMEOUT_MS = 1000 };

static struct admin_client {
    struct http_exchange exchange;
    struct http_request http;
    struct admin_request parsed;
    struct api_call call;
    struct client_admin admin;
    struct client_request request;
} clients[CLIENTS_MAX];

static inline void admin_setup(void)
{
    memset(clients, 0, sizeof(clients));
    for (uint32_t i = 0; i < CLIENTS_MAX; i++) {
        rk_buf_init(&clients[i].admin.body, 4096);
    }
    fixture_open();
}

static inline void admin_stop(void)
{
    transport_stop(&fixture.node->transport);
    members_stop(&fixture.node->members);
    completions_flush(&fixture.node->completions);
}

static inline void admin_teardown(void)
{
    admin_stop();
    fixture_close();
    for (uint32_t i = 0; i < CLIENTS_MAX; i++) {
        rk_buf_done(&clients[i].admin.body);
    }
}

static inline void admin_turn(void)
{
    members_turn(&fixture.node->members);
    node_deliver_results(fixture.node);
    completions_flush(&fixture.node->completions);
}

/* Queues the request of client `i` about the member `who` ("": none). Only the leader reads the parsed
 * request, and only a follower reads the HTTP request, so the two need not agree. */
static inline void client_submit(uint32_t i, enum admin_type type, const char *who)
{
    struct admin_client *client = &clients[i];

    client->http = (struct http_request){
        .method_name = "DELETE",
        .target = "/v1/cluster/members/n3",
        .body = {.data = (const uint8_t *)"{}", .size = 2},
    };
    client->parsed.type = type;
    client->parsed.items_count = who[0] != '\0' ? 1 : 0;
    (void)snprintf(client->parsed.items[0].who, sizeof(client->parsed.items[0].who), "%s", who);
    client->call.request = &client->http;
    client->call.admin = &client->parsed;
    client->admin.call = &client->call;
    client->request = (struct client_request){
        .kind = CLIENT_ADMIN,
        .exchange = &client->exchange,
        .admin = &client->admin,
        .give_up_ms = fixture.now_ms + CLIENT_TIMEOUT_MS,
    };
    members_ask(&fixture.node->members, &client->request);
}

static inline void client_begin(uint32_t i, enum admin_type type, const char *who)
{
    client_submit(i, type, who);
    admin_turn();
}

/* Client 0 adds n4. */
static inline void client_add_member(bool stays_learner)
{
    clients[0].parsed.items[0] = (struct admin_item){
        .name = "n4", .peer_address = "127.0.0.1:8304", .stays_learner = stays_learner};
    client_begin(0, ADMIN_ADD, "n4");
}

static inline bool client_waits(uint32_t i)
{
    return clients[i].exchange.answers == 0;
}

/* The status of a request that must have been completed exactly once. */
static inline enum rk_status client_status(uint32_t i)
{
    ck_assert_uint_eq(clients[i].exchange.answers, 1);
    return clients[i].request.status;
}

static inline enum admin_refusal client_refusal(uint32_t i)
{
    ck_assert_int_eq(client_status(i), RK_OK);
    return clients[i].admin.outcome.refusal;
}

/* Passes the Raft core a message from that peer, whether or not a request to it is in flight. */
static inline void core_receive(const char *name, struct raft_message message)
{
    const struct raft_event event = {.type = RAFT_EVENT_RECEIVED, .message = &message};

    message.from = fixture_peer(name)->id;
    message.to = fixture.node->context.id;
    ck_assert_int_eq(consensus_step(&fixture.node->consensus, &event), RK_OK);
    node_deliver_results(fixture.node);
    fixture_persist();
}

/* The peer acknowledges the leader's whole log and a heartbeat. */
static inline void peer_acknowledges(const char *name)
{
    const raft_index last = fixture.node->context.view.last.index;

    fixture_persist();
    core_receive(name, (struct raft_message){
                           .type = RAFT_APPEND_RESPONSE,
                           .term = 1,
                           .append_response = {.accepted = true, .match = last, .sequence = 1},
                       });
    core_receive(name, (struct raft_message){
                           .type = RAFT_HEARTBEAT_RESPONSE,
                           .term = 1,
                           .heartbeat_response = {.round = 1, .last = last},
                       });
}

static inline void commit_log(void)
{
    peer_acknowledges("n2");
    peer_acknowledges("n3");
}

/* Makes n1 the leader of a cluster in which all three members can vote. */
static inline void lead_healthy_cluster(void)
{
    fixture_lead();
    commit_log();
    admin_turn(); /* the leader may record its own addresses in the configuration */
    commit_log();
}

static inline void follow(const char *name, raft_term term)
{
    const struct raft_message message = {
        .type = RAFT_HEARTBEAT_REQUEST, .term = term, .heartbeat_request = {.round = 1}};
    struct http_exchange heartbeat;

    fixture_receive(&heartbeat, name, &message);
    fixture_persist();
    ck_assert_uint_eq(heartbeat.answers, 1);
    fixture_exchange_done(&heartbeat);
}

#endif
