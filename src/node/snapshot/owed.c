/* owed.c -- see owed.h. */
#include "node/snapshot/owed.h"

#include "base/assert.h"
#include "base/clock.h"
#include "node/consensus/step.h"
#include "node/inbound.h"
#include "node/peer/peers.h"

/* The core's answers carry a number of the question. This one is of no exchange: which of them is
 * answered is decided here. */
enum { QUESTION_NUMBER = 1, BODY_SIZE_MAX = 8192 };

/* `over` NULL: more is wanted. */
static void answer(struct owed_answer *owed, const struct raft_message *over, uint64_t offset,
                   struct node *node)
{
    struct wire_snapshot_answer made = {
        .envelope = node_envelope(node, owed->from),
        .term = owed->term, /* the own one may not be durable yet */
        .sequence = owed->sequence,
        .offset = offset,
    };
    struct rk_buf body;

    if (owed->exchange == NULL) {
        return;
    }
    if (over != NULL) {
        made.term = over->term;
        made.is_over = true;
        made.accepted = over->snapshot_response.accepted;
        made.match = over->snapshot_response.match;
    }
    rk_buf_init(&body, BODY_SIZE_MAX);
    wire_encode_snapshot_answer(&made, &body);
    struct http_exchange *exchange = owed->exchange;
    owed->exchange = NULL;
    node_answer_buf(node, exchange, &body);
}

void owed_begin(struct owed_answer *owed, struct http_exchange *exchange,
                const struct wire_snapshot *question, uint64_t offset, struct node *node)
{
    answer(owed, NULL, offset, node);
    owed->exchange = exchange;
    owed->from = question->envelope.from;
    owed->sequence = question->sequence;
    owed->term = question->term;
}

void owed_more(struct owed_answer *owed, uint64_t offset, struct node *node)
{
    answer(owed, NULL, offset, node);
}

void owed_over(struct owed_answer *owed, const struct raft_message *message, uint64_t offset,
               struct node *node)
{
    if (message->snapshot_response.sequence != owed->sequence || message->to != owed->from) {
        return; /* of an offer that another one has taken the place of */
    }
    if (owed->is_stepping) {
        owed->is_over = true;
        owed->over = *message;
        return;
    }
    answer(owed, message, offset, node);
}

static void step(struct owed_answer *owed, const struct node_context *context,
                 const struct wire_snapshot *question, const struct membership *membership,
                 struct node *node)
{
    struct raft_snapshot snapshot = {.id = question->last, .config_index = question->config_index};
    const struct raft_message message = {
        .type = RAFT_SNAPSHOT_REQUEST,
        .from = question->envelope.from,
        .to = context->id,
        .term = question->term,
        .request = QUESTION_NUMBER,
        .snapshot_request = {.snapshot = &snapshot, .sequence = question->sequence},
    };
    const struct raft_event event = {
        .type = RAFT_EVENT_RECEIVED,
        .now_ms = context->now_ms,
        .boot_ms = rk_boottime_ms(),
        .message = &message,
    };

    membership_to_raft(membership, &snapshot.config);
    owed->is_stepping = true;
    owed->is_over = false;
    const enum rk_status status = node_step(node, &event);
    RK_ASSERT(status == RK_OK);
    owed->is_stepping = false;
}

bool owed_step(struct owed_answer *owed, const struct node_context *context,
               const struct wire_snapshot *question, const struct membership *membership,
               uint64_t offset, struct node *node)
{
    step(owed, context, question, membership, node);
    if (owed->is_over) {
        answer(owed, &owed->over, offset, node);
    }
    return !owed->is_over;
}
