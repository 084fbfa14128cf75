/* Requests to peers that are under way: each is found again by its own address. */
#include "node/peer/outgoing.h"

#include <check.h>

#include "node/requests.h"
#include "support/run.h"

static struct outgoing *first;

void node_complete(struct node *node, struct client_request *request, enum rk_status status)
{
    (void)node;
    request->status = status;
}

static uint32_t count(void)
{
    const struct outgoing *previous = NULL;
    uint32_t found = 0;

    for (const struct outgoing *outgoing = first; outgoing != NULL; outgoing = outgoing->next) {
        ck_assert_ptr_eq(outgoing->previous, previous);
        previous = outgoing;
        found++;
    }
    return found;
}

START_TEST(requests_end_in_any_order)
{
    struct outgoing *made[3];

    for (uint32_t i = 0; i < 3; i++) {
        made[i] = outgoing_new(&first, OUTGOING_FORWARD, 7 + i);
        ck_assert_uint_eq(made[i]->peer, 7 + i);
    }
    for (uint32_t i = 0; i < 3; i++) {
        outgoing_free(&first, made[((uint32_t)_i + i) % 3]);
        ck_assert_uint_eq(count(), 2 - i);
    }
    ck_assert_ptr_null(first);
}
END_TEST

/* What was sent may be done, and nobody will hear of it; nothing hangs on a read. */
START_TEST(clients_are_told_the_truth_at_a_stop)
{
    static const struct {
        enum outgoing_type type;
        enum rk_status status;
    } expected[] = {
        {OUTGOING_FORWARD, RK_UNKNOWN},
        {OUTGOING_ADMIN, RK_UNKNOWN},
        {OUTGOING_READ_INDEX, RK_NO_LEADER},
    };
    struct client_request requests[3][2] = {0};

    for (uint32_t i = 0; i < 3; i++) {
        struct outgoing *outgoing = outgoing_new(&first, expected[i].type, 7);
        client_list_push(&outgoing->items, &requests[i][0]);
        client_list_push(&outgoing->items, &requests[i][1]);
    }
    outgoing_stop(first, NULL);
    for (uint32_t i = 0; i < 3; i++) {
        ck_assert_int_eq(requests[i][0].status, expected[i].status);
        ck_assert_int_eq(requests[i][1].status, expected[i].status);
        ck_assert_uint_eq(first->items.count, 0);
        outgoing_free(&first, first);
    }
}
END_TEST

TEST_SUITE(outgoing)
{
    tcase_add_loop_test(tcase, requests_end_in_any_order, 0, 3);
    tcase_add_test(tcase, clients_are_told_the_truth_at_a_stop);
}
