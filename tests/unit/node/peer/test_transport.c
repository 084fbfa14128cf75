/* Requests to peers that are in flight. */
#include "node/peer/transport.h"

#include "support/run.h"
#include "unit/node/node_fixture.h"

static enum rk_status post(struct outgoing *request)
{
    struct rk_buf body;

    rk_buf_init(&body, 0);
    return transport_post(&fixture.node->transport, request, LINK_BULK, "/raft/forward", &body, 1);
}

static uint32_t count_in_flight(void)
{
    const struct outgoing *previous = NULL;
    uint32_t count = 0;

    for (struct outgoing *at = fixture.node->transport.outgoings; at != NULL; at = at->next) {
        ck_assert_ptr_eq(at->previous, previous);
        previous = at;
        count++;
    }
    return count;
}

START_TEST(requests_finish_in_any_order)
{
    for (uint32_t i = 0; i < 3; i++) {
        struct outgoing request = {.peer = fixture_peer("n2")->id, .sequence = i};
        ck_assert_int_eq(post(&request), RK_OK);
    }
    for (uint32_t i = 0; i < 3; i++) {
        const uint32_t number = ((uint32_t)_i + i) % 3;
        struct outgoing *sent = (struct outgoing *)(uintptr_t)fixture.posts[number].cookie;
        ck_assert_uint_eq(sent->sequence, number);
        transport_finish(&fixture.node->transport, sent);
        ck_assert_uint_eq(count_in_flight(), 2 - i);
    }
}
END_TEST

START_TEST(caller_keeps_its_items_if_the_peer_is_unknown)
{
    struct client_request item = {0};
    struct outgoing request = {.type = OUTGOING_FORWARD, .peer = 7};

    client_list_push(&request.items, &item);
    ck_assert_int_eq(post(&request), RK_INVALID);
    ck_assert_ptr_eq(request.items.first, &item);
    ck_assert_uint_eq(count_in_flight(), 0);
}
END_TEST

START_TEST(stop_reports_an_unknown_outcome_only_for_writes)
{
    static const enum outgoing_type types[] = {OUTGOING_FORWARD, OUTGOING_ADMIN,
                                               OUTGOING_READ_INDEX};
    struct http_exchange exchange = {0};
    struct client_request items[2] = {{.exchange = &exchange}, {.exchange = &exchange}};
    struct outgoing request = {.type = types[_i], .peer = fixture_peer("n2")->id};

    client_list_push(&request.items, &items[0]);
    client_list_push(&request.items, &items[1]);
    ck_assert_int_eq(post(&request), RK_OK);
    ck_assert_uint_eq(request.items.count, 0);
    transport_stop(&fixture.node->transport);
    completions_flush(&fixture.node->completions);
    ck_assert_uint_eq(exchange.answers, 2);
    ck_assert_uint_eq(fixture.node->transport.outgoings->items.count, 0);
    for (uint32_t i = 0; i < 2; i++) {
        ck_assert_int_eq(items[i].status,
                         types[_i] == OUTGOING_READ_INDEX ? RK_NO_LEADER : RK_UNKNOWN);
    }
}
END_TEST

TEST_SUITE(transport)
{
    tcase_add_checked_fixture(tcase, fixture_open, fixture_close);
    tcase_add_loop_test(tcase, requests_finish_in_any_order, 0, 3);
    tcase_add_test(tcase, caller_keeps_its_items_if_the_peer_is_unknown);
    tcase_add_loop_test(tcase, stop_reports_an_unknown_outcome_only_for_writes, 0, 3);
}
