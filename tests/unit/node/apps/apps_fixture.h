/* apps_fixture.h -- runs the whole event loop of node_fixture.h as the leader, with peers that respond by themselves. */
#ifndef RK_TESTS_UNIT_NODE_APPS_APPS_FIXTURE_H
#define RK_TESTS_UNIT_NODE_APPS_APPS_FIXTURE_H

#include <stdio.h>

#include "base/equal.h"
#include "unit/node/propose/leader_fixture.h"

static bool is_n3_dead;

static inline struct rk_bytes text(const char *string)
{
    return (struct rk_bytes){(const uint8_t *)string, (uint32_t)strlen(string)};
}

static inline const struct sm_root *state(void)
{
    return root_current(fixture.board);
}

static inline struct raft_message response_to(const struct raft_message *request)
{
    struct raft_message response = {.term = request->term};

    if (request->type == RAFT_VOTE_REQUEST) {
        response.type = RAFT_VOTE_RESPONSE;
        response.term -= request->vote_request.pre_vote;
        response.vote_response =
            (struct raft_vote_response){.pre_vote = request->vote_request.pre_vote,
                                        .granted = true,
                                        .request_term = request->term,
                                        .campaign = request->vote_request.campaign};
    } else if (request->type == RAFT_HEARTBEAT_REQUEST) {
        response.type = RAFT_HEARTBEAT_RESPONSE;
        response.heartbeat_response = (struct raft_heartbeat_response){
            .round = request->heartbeat_request.round, .last = context->view.last.index};
    } else {
        const struct raft_append_request *append = &request->append_request;
        response.type = RAFT_APPEND_RESPONSE;
        response.append_response =
            (struct raft_append_response){.accepted = true,
                                          .match = append->previous.index + append->entries_count,
                                          .sequence = append->sequence};
    }
    return response;
}

static inline void respond(const char *path, const char *name)
{
    static struct wire_message sent;

    for (struct fixture_post *post; (post = fixture_post_to(path, name)) != NULL;) {
        fixture_decode(post, &sent);
        const struct raft_message response = response_to(&sent.message);
        fixture_reply(path, name, &response);
    }
}

/* Runs one iteration, and then commits and applies the entries that it proposed. */
static inline void step(void)
{
    fixture_turn();
    respond("/raft/vote", "n2");
    respond("/raft/append", "n2");
    if (!is_n3_dead) {
        respond("/raft/append", "n3");
    }
    for (uint32_t i = 0; i < fixture.posts_count; i++) {
        if (!fixture.posts[i].is_answered) {
            fixture_lose(&fixture.posts[i], RK_UNKNOWN);
        }
        rk_buf_done(&fixture.posts[i].body);
    }
    fixture.posts_count = 0;
    uint32_t writes_count = 0;
    for (uint32_t i = 0; i < fixture.jobs_count; i++) {
        if (fixture.jobs[i]->type == DISK_WRITE) {
            fixture.jobs[writes_count++] = fixture.jobs[i];
        } else {
            disk_job_free(fixture.jobs[i]);
        }
    }
    fixture.jobs_count = writes_count;
    fixture_persist();
}

static inline void run_for(uint64_t ms)
{
    for (uint64_t passed = 0; passed < ms; passed += 10) {
        fixture_advance(10);
        step();
    }
}

static inline void lead_again(void)
{
    run_for(3 * fixture.options.election_timeout_ms);
    ck_assert(context_is_leader(context));
}

static inline void put(const char *key, const char *value)
{
    commit_command(&(struct sm_command){.type = SM_COMMAND_KV_PUT,
                                        .put = {.key = text(key), .value = text(value)}});
}

static inline struct sm_app_definition definition_of(const char *name, const char *layer)
{
    return (struct sm_app_definition){
        .name = text(name), .service = text(name), .layers = {1, {{.name = text(layer)}}}};
}

/* Submits the definition as a client does. */
static inline enum rk_status set_app(struct sm_app_definition definition)
{
    struct rk_buf record;

    rk_buf_init(&record, SM_APP_RECORD_SIZE_MAX);
    sm_app_definition_encode(&definition, &record);
    const enum rk_status status = add_command(&(struct sm_command){
        .type = SM_COMMAND_APP_SET,
        .app_set = {.name = definition.name, .record = rk_buf_bytes(&record)}});
    rk_buf_done(&record);
    return status;
}

static inline void define(const char *name, const char *layer)
{
    ck_assert_int_eq(set_app(definition_of(name, layer)), RK_OK);
    commit();
}

static inline struct sm_app app_of(const char *name)
{
    struct sm_app app;

    ck_assert(sm_app_get(state(), text(name), &app));
    return app;
}

static inline struct sm_app_version served(const char *name)
{
    struct sm_app_version version;

    ck_assert(sm_app_version_get(state(), text(name), app_of(name).stable_number, &version));
    return version;
}

static inline bool serves(const char *name, const char *document)
{
    return rk_bytes_equal_text(served(name).document, document);
}

static inline void apps_open(void)
{
    is_n3_dead = false;
    leader_open_complete();
    fixture.random_step = 1;
    run_for(500);
}

#endif
