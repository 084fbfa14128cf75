/* When a leader whose disk is nearly full transfers its leadership, and to whom. */
#include "node/membership/disk_handover.h"

#include "unit/node/propose/leader_fixture.h"

enum {
    STEP_MS = 100,
    ROOM = WIRE_DISK_HAS_ROOM,
    FULL = WIRE_DISK_NEARLY_FULL,
    OLD = WIRE_DISK_UNKNOWN
};

struct follower {
    uint8_t disk;
    bool is_recovering;
    bool is_silent;
};

static const char *const names[2] = {"n2", "n3"};
static uint32_t transfers[2]; /* the timeout-now messages that each follower has received */

static void setup(void)
{
    leader_open();
    transfers[0] = transfers[1] = 0;
    fixture.node->log.is_nearly_full = true;
}

static void respond(const char *name, struct follower follower)
{
    static struct wire_message sent;
    struct wire_envelope envelope = fixture_envelope(fixture_peer(name));
    struct fixture_post *post = fixture_post_to("/raft/append", name);
    struct rk_buf body;

    if (post == NULL || follower.is_silent) {
        return;
    }
    fixture_decode(post, &sent);
    if (sent.message.type != RAFT_HEARTBEAT_REQUEST) {
        return;
    }
    const struct raft_message response = {
        .type = RAFT_HEARTBEAT_RESPONSE,
        .from = envelope.from,
        .to = context->id,
        .term = 1,
        .heartbeat_response = {.round = sent.message.heartbeat_request.round,
                               .last = context->view.last.index,
                               .is_recovering = follower.is_recovering}};
    envelope.disk = follower.disk;
    rk_buf_init(&body, 4096);
    wire_encode_message(&envelope, &response, NULL, (struct rk_bytes){0}, &body);
    fixture_answer(post, &body);
}

/* The followers respond to heartbeats, but never campaign. */
static void run(uint64_t ms, struct follower n2, struct follower n3)
{
    for (uint64_t elapsed_ms = 0; elapsed_ms < ms; elapsed_ms += STEP_MS) {
        fixture_wait(STEP_MS);
        respond("n2", n2);
        respond("n3", n3);
        members_turn(&fixture.node->members);
        for (uint32_t i = 0; i < 2; i++) {
            struct fixture_post *post = fixture_post_to("/raft/timeout-now", names[i]);
            if (post != NULL) {
                transfers[i]++;
                fixture_lose(post, RK_NOT_FOUND);
            }
        }
    }
    ck_assert(context_is_leader(context));
}

static const struct follower room = {.disk = ROOM};
static const struct follower full = {.disk = FULL};
static const struct follower unfit[] = {
    {.disk = FULL}, {.disk = 3}, {.disk = ROOM, .is_recovering = true}};

START_TEST(leader_waits_for_a_voter_that_can_take_over)
{
    acknowledge("n3");
    run(2000, unfit[_i], unfit[_i]);
    ck_assert_uint_eq(transfers[0] + transfers[1], 0);
    run(300, unfit[_i], room);
    ck_assert_uint_eq(transfers[0], 0);
    ck_assert_uint_eq(transfers[1], 1);
}
END_TEST

START_TEST(voter_that_lags_does_not_delay_the_transfer)
{
    run(1000, full, room);
    run(200, room, room);
    ck_assert_uint_eq(transfers[0], 1);
    ck_assert_uint_eq(transfers[1], 0);
}
END_TEST

START_TEST(leader_with_room_stays)
{
    run(300, room, room);
    fixture.node->log.is_nearly_full = false;
    run(2000, room, room);
    ck_assert_uint_eq(transfers[0] + transfers[1], 0);
}
END_TEST

START_TEST(leadership_stays_when_a_shared_disk_fills)
{
    acknowledge("n3");
    run(300, room, room);
    run(2000, full, full);
    ck_assert_uint_eq(transfers[0] + transfers[1], 0);
}
END_TEST

START_TEST(failed_transfer_is_repeated_with_another_voter)
{
    acknowledge("n3");
    run(1000 + (2 * context->options->election_timeout_ms), room, room);
    ck_assert_uint_eq(transfers[0], 1);
    ck_assert_uint_eq(transfers[1], 1);
}
END_TEST

START_TEST(follower_reports_its_disk_once_it_is_measured)
{
    static struct wire_message response;
    const struct raft_message heartbeat = {.type = RAFT_HEARTBEAT_REQUEST, .term = 2};
    struct http_exchange exchange;
    const char *reason = NULL;

    step_down();
    fixture.node->log.is_space_known = _i != WIRE_DISK_UNKNOWN;
    fixture.node->log.is_nearly_full = _i == WIRE_DISK_NEARLY_FULL;
    fixture_receive(&exchange, "n2", &heartbeat);
    ck_assert_int_eq(wire_decode_message(rk_buf_bytes(&exchange.body), wire_path(heartbeat.type),
                                         false, &response, &reason),
                     RK_OK);
    ck_assert_int_eq(response.envelope.disk, _i);
    fixture_exchange_done(&exchange);
}
END_TEST

START_TEST(report_from_before_a_shared_disk_filled_causes_no_transfer)
{
    const struct follower silent = {.is_silent = true};

    acknowledge("n3");
    run(500, room, room);
    run(300, silent, full);
    run(2000, full, full);
    ck_assert_uint_eq(transfers[0] + transfers[1], 0);
}
END_TEST

TEST_SUITE(disk_handover)
{
    tcase_add_checked_fixture(tcase, setup, fixture_close);
    tcase_add_loop_test(tcase, leader_waits_for_a_voter_that_can_take_over, 0,
                        sizeof(unfit) / sizeof(unfit[0]));
    tcase_add_test(tcase, voter_that_lags_does_not_delay_the_transfer);
    tcase_add_test(tcase, leader_with_room_stays);
    tcase_add_test(tcase, leadership_stays_when_a_shared_disk_fills);
    tcase_add_test(tcase, failed_transfer_is_repeated_with_another_voter);
    tcase_add_loop_test(tcase, follower_reports_its_disk_once_it_is_measured, 0, 3);
    tcase_add_test(tcase, report_from_before_a_shared_disk_filled_causes_no_transfer);
}
