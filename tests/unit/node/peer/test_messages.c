/* Flow control of heartbeats. */
#include "node/peer/messages.h"

#include "support/run.h"
#include "unit/node/node_fixture.h"

static struct transport *transport;
static struct peer *peer;
static uint32_t posts_before;

static void setup(void)
{
    fixture_open();
    fixture_lead();
    transport = &fixture.node->transport;
    peer = fixture_peer("n2");
    peer->heartbeats = (struct heartbeats){.in_flight = 0};
    posts_before = fixture.posts_count;
}

static void send_rounds(uint64_t count)
{
    for (uint64_t round = 1; round <= count; round++) {
        const struct raft_message message = {.type = RAFT_HEARTBEAT_REQUEST,
                                             .from = transport->context->id,
                                             .to = peer->id,
                                             .term = 1,
                                             .heartbeat_request = {.round = round}};
        messages_send(transport, &message);
    }
}

static void assert_sent(uint32_t count, uint64_t last_round)
{
    static struct wire_message decoded;
    const struct fixture_post *post = &fixture.posts[fixture.posts_count - 1];

    ck_assert_uint_eq(fixture.posts_count - posts_before, count);
    fixture_decode(post, &decoded);
    ck_assert_uint_eq(decoded.message.heartbeat_request.round, last_round);
}

static void end_heartbeat(void)
{
    heartbeats_ended(&peer->heartbeats, &(struct outgoing){.is_notice = false});
    messages_resume(transport, peer);
}

START_TEST(slow_peer_gets_only_the_newest_waiting_heartbeat)
{
    send_rounds(4);
    assert_sent(2, 2);
    end_heartbeat();
    assert_sent(3, 4);
    end_heartbeat();
    assert_sent(3, 4);
}
END_TEST

/* An append response also calls messages_resume(), which must not send a third heartbeat. */
START_TEST(heartbeat_waits_while_two_are_in_flight)
{
    send_rounds(3);
    messages_resume(transport, peer);
    assert_sent(2, 2);
    end_heartbeat();
    assert_sent(3, 3);
}
END_TEST

START_TEST(waiting_heartbeat_of_an_earlier_term_is_dropped)
{
    send_rounds(3);
    transport->context->view.hard_state.term++;
    end_heartbeat();
    assert_sent(2, 2);
    ck_assert(!peer->heartbeats.is_waiting);
}
END_TEST

START_TEST(heartbeats_in_flight_do_not_underflow)
{
    end_heartbeat();
    send_rounds(1);
    assert_sent(1, 1);
}
END_TEST

TEST_SUITE(messages)
{
    tcase_add_checked_fixture(tcase, setup, fixture_close);
    tcase_add_test(tcase, slow_peer_gets_only_the_newest_waiting_heartbeat);
    tcase_add_test(tcase, heartbeat_waits_while_two_are_in_flight);
    tcase_add_test(tcase, waiting_heartbeat_of_an_earlier_term_is_dropped);
    tcase_add_test(tcase, heartbeats_in_flight_do_not_underflow);
}
