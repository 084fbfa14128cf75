/* leader_fixture.h -- helpers for tests in which the node of node_fixture.h leads and proposes entries. */
#ifndef RK_TESTS_UNIT_NODE_PROPOSE_LEADER_FIXTURE_H
#define RK_TESTS_UNIT_NODE_PROPOSE_LEADER_FIXTURE_H

#include "node/common/command_frame.h"
#include "support/run.h"
#include "unit/node/node_fixture.h"

static struct node_context *context;
static struct proposals *proposals;

/* The follower acknowledges the whole log. */
static inline void acknowledge(const char *name)
{
    const raft_index last = context->view.last.index;
    const struct wire_message response = {
        .message = {.type = RAFT_APPEND_RESPONSE,
                    .from = fixture_peer(name)->id,
                    .to = context->id,
                    .term = context->view.hard_state.term,
                    .append_response = {.accepted = true, .match = last, .sequence = 1}}};

    consensus_receive(&fixture.node->consensus, &response, NULL);
    node_deliver_results(fixture.node);
}

/* Commits the whole log with n2, and applies it. */
static inline void commit(void)
{
    proposals_flush(proposals);
    fixture_persist();
    acknowledge("n2");
    ck_assert_uint_eq(context->view.commit_index, context->view.last.index);
    while (context->last_applied < context->view.last.index) {
        fixture_apply();
    }
}

static inline void commit_command(const struct sm_command *command)
{
    ck_assert_uint_ne(proposals_add_own(proposals, command).index, 0);
    commit();
}

/* Submits a command for which no client waits. */
static inline enum rk_status add_command(const struct sm_command *command)
{
    struct rk_buf frame = command_frame(command);
    const enum rk_status status =
        proposals_add(proposals, &frame, (struct origin){.type = ORIGIN_NOBODY});

    rk_buf_done(&frame);
    return status;
}

/* n2 is the leader of the next term. */
static inline void step_down(void)
{
    fixture_follow("n2", context->view.hard_state.term + 1);
    ck_assert(context_has_leader(context));
}

/* The node leads. n2 has responded, and n3 has not. */
static inline void leader_open(void)
{
    fixture_open();
    context = &fixture.node->context;
    proposals = &fixture.node->proposals;
    fixture_lead();
}

/* In addition, n3 has responded. */
static inline void leader_open_complete(void)
{
    leader_open();
    acknowledge("n3");
}

#endif
