/* The answer to who offers a snapshot: one for each offer, and the core has the last word. */
#include "node/snapshot/owed.h"

#include <check.h>

#include "node/consensus/step.h"
#include "node/inbound.h"
#include "node/peer/peers.h"
#include "support/run.h"

enum { SELF = 1, LEADER = 2, TERM = 7, INDEX = 50 };

static struct node_context context = {.id = SELF};
static struct owed_answer owed;
static struct wire_snapshot_answer answer;
static uint32_t answers;
static bool is_over_at_once;

static const struct raft_message over = {
    .type = RAFT_SNAPSHOT_RESPONSE,
    .to = LEADER,
    .term = TERM + 1,
    .snapshot_response = {.accepted = true, .match = INDEX, .sequence = 1},
};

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
        .election_timeout_ms = 400,
    };
}

void node_answer_buf(struct node *node, struct http_exchange *exchange, struct rk_buf *body)
{
    const char *reason = NULL;

    (void)node;
    ck_assert_ptr_nonnull(exchange);
    ck_assert_int_eq(wire_decode_snapshot_answer(rk_buf_bytes(body), &answer, &reason), RK_OK);
    rk_buf_done(body);
    answers++;
}

enum rk_status node_step(struct node *node, const struct raft_event *event)
{
    ck_assert_int_eq(event->type, RAFT_EVENT_RECEIVED);
    ck_assert_uint_eq(event->message->snapshot_request.snapshot->id.index, INDEX);
    if (is_over_at_once) {
        owed_over(&owed, &over, 0, node);
    }
    return RK_OK;
}

/* -- */

/* The offer of that number; `offset`: so much is there. */
static bool offer(uint64_t sequence, uint64_t offset)
{
    static const struct membership membership = {.members_count = 1,
                                                 .members = {{.id = LEADER, .is_voter = true}}};
    const struct wire_snapshot question = {
        .envelope = {.from = LEADER},
        .term = TERM,
        .last = {.term = 6, .index = INDEX},
        .sequence = sequence,
    };

    owed_begin(&owed, (struct http_exchange *)&owed, &question, offset, NULL);
    return owed_step(&owed, &context, &question, &membership, offset, NULL);
}

START_TEST(offer_is_answered_once_with_what_is_there)
{
    ck_assert(offer(1, 0));
    ck_assert_uint_eq(answers, 0);
    owed_more(&owed, 1200, NULL);
    owed_more(&owed, 1300, NULL);
    ck_assert_uint_eq(answers, 1);
    ck_assert(!answer.is_over);
    ck_assert_uint_eq(answer.offset, 1200);
    ck_assert_uint_eq(answer.term, TERM);
    ck_assert_uint_eq(answer.sequence, 1);
}
END_TEST

START_TEST(next_offer_ends_the_one_before)
{
    ck_assert(offer(1, 0));
    ck_assert(offer(2, 1000));
    ck_assert_uint_eq(answers, 1);
    ck_assert_uint_eq(answer.sequence, 1);
    ck_assert_uint_eq(answer.offset, 1000);
}
END_TEST

START_TEST(core_says_at_once_that_it_is_over)
{
    is_over_at_once = true;
    ck_assert(!offer(1, 0));
    ck_assert_uint_eq(answers, 1);
    ck_assert(answer.is_over && answer.accepted);
    ck_assert_uint_eq(answer.match, INDEX);
    ck_assert_uint_eq(answer.term, TERM + 1);
}
END_TEST

/* Pitfall 68: the snapshot is promised when the write that puts it in the place of the log is durable. */
START_TEST(pitfall_68_core_says_later_that_it_is_over)
{
    ck_assert(offer(1, 0));
    owed_over(&owed, &over, 0, NULL);
    ck_assert_uint_eq(answers, 1);
    ck_assert(answer.is_over);
}
END_TEST

START_TEST(word_on_the_offer_before_is_dropped)
{
    ck_assert(offer(2, 0));
    owed_over(&owed, &over, 0, NULL);
    ck_assert_uint_eq(answers, 0);
}
END_TEST

TEST_SUITE(owed)
{
    tcase_add_test(tcase, offer_is_answered_once_with_what_is_there);
    tcase_add_test(tcase, next_offer_ends_the_one_before);
    tcase_add_test(tcase, core_says_at_once_that_it_is_over);
    tcase_add_test(tcase, pitfall_68_core_says_later_that_it_is_over);
    tcase_add_test(tcase, word_on_the_offer_before_is_dropped);
}
