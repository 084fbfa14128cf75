/* The leader's admission of writes under max-state-size. */
#include "unit/node/node_fixture.h"

#include <stdio.h>

#include "base/frame.h"
#include "node/common/command_frame.h"
#include "statemachine/size.h"
#include "support/run.h"
#include "support/sm_commands.h"

enum { LIMIT = 10000, VALUE_SIZE = 4000 };

static const struct origin nobody = {.type = ORIGIN_NOBODY};

static void lead(void)
{
    fixture_open();
    fixture.options.max_state_size = LIMIT;
    fixture_lead();
    quota_turn(&fixture.node->proposals.quota, &fixture.node->context, &fixture.node->peers);
}

static struct sm_command put(const char *key)
{
    static const uint8_t value[VALUE_SIZE];

    return (struct sm_command){
        .type = SM_COMMAND_KV_PUT,
        .put = {.key = {(const uint8_t *)key, 1}, .value = {value, sizeof(value)}}};
}

static enum rk_status propose(struct sm_command command)
{
    struct rk_buf frame = command_frame(&command);

    const enum rk_status status = proposals_add(&fixture.node->proposals, &frame, nobody);
    rk_buf_done(&frame);
    return status;
}

static void commit(void)
{
    fixture_writes_turn();
    fixture_persist();
    const raft_index last = fixture.node->context.view.last.index;
    fixture_accept("n2", last, 2);
    fixture_persist();
    ck_assert_uint_eq(fixture.node->context.last_applied, last);
}

static void fill(void)
{
    ck_assert_int_eq(propose(put("a")), RK_OK);
    ck_assert_int_eq(propose(put("b")), RK_OK);
    ck_assert_int_eq(propose(put("c")), RK_OK);
}

static uint64_t limit(void)
{
    quota_turn(&fixture.node->proposals.quota, &fixture.node->context, &fixture.node->peers);
    return fixture.node->context.state_limit;
}

START_TEST(writes_count_before_they_are_applied)
{
    fill();
    ck_assert_int_eq(propose(put("d")), RK_QUOTA);
    fixture_writes_turn();
    ck_assert_int_eq(propose(put("d")), RK_QUOTA);
    commit();
    ck_assert_uint_eq(fixture.node->proposals.growth, 0);
    ck_assert_int_eq(propose(put("d")), RK_QUOTA);
    ck_assert_int_eq(propose(put("a")), RK_OK);
}
END_TEST

START_TEST(deletion_makes_room)
{
    fill();
    ck_assert_int_eq(propose((struct sm_command){.type = SM_COMMAND_KV_DELETE_PREFIX}), RK_OK);
    commit();
    ck_assert_int_eq(propose(put("d")), RK_OK);
}
END_TEST

static const uint8_t zeros[RK_VALUE_SIZE_MAX];

static enum rk_status session_create(uint32_t number)
{
    struct sm_command command = {.type = SM_COMMAND_SESSION_CREATE,
                                 .session.record.node = bytes_of("n1")};

    memcpy(command.session.id.bytes, &number, sizeof(number));
    return propose(command);
}

static enum rk_status lock(enum sm_kv_verb verb, const char *key, uint32_t session, uint32_t size)
{
    struct sm_command command = {
        .type = SM_COMMAND_KV_OP,
        .op = {.verb = verb, .key = bytes_of(key), .value = {zeros, size}, .has_session = true}};

    memcpy(command.op.session.bytes, &session, sizeof(session));
    return propose(command);
}

/* Fills the state and more than the reserve, as if the limit had been lowered. */
static void overfill(void)
{
    fixture.node->context.state_limit = 0;
    fill();
    for (const char *key = "XYZ"; *key != 0; key++) {
        struct sm_command command = put(key);
        command.put.value = (struct rk_bytes){zeros, 400000};
        ck_assert_int_eq(propose(command), RK_OK);
        commit();
    }
    ck_assert_uint_eq(limit(), LIMIT);
}

/* Deletes one key and creates another in a transaction. */
static enum rk_status swap(const char *from, const char *to, uint32_t size)
{
    struct rk_buf ops;

    rk_buf_init(&ops, RK_COMMAND_SIZE_MAX);
    sm_kv_op_append(
        &(struct sm_kv_op){.verb = SM_KV_SET, .key = bytes_of(to), .value = {zeros, size}}, &ops);
    sm_kv_op_append(&(struct sm_kv_op){.verb = SM_KV_DELETE, .key = bytes_of(from)}, &ops);
    const enum rk_status status = propose((struct sm_command){
        .type = SM_COMMAND_TXN, .txn = {.count = 2, .ops = rk_buf_bytes(&ops)}});
    rk_buf_done(&ops);
    return status;
}

START_TEST(full_state_accepts_concurrent_exchanges)
{
    fill();
    commit();
    ck_assert_int_eq(swap("a", "d", VALUE_SIZE + 1), RK_QUOTA);
    ck_assert_int_eq(swap("a", "d", VALUE_SIZE), RK_OK);
    ck_assert_int_eq(swap("b", "e", VALUE_SIZE), RK_OK);
    ck_assert_int_eq(propose(put("c")), RK_OK);
}
END_TEST

START_TEST(space_is_not_spent_twice_beyond_the_reserve)
{
    overfill();
    ck_assert_int_eq(swap("a", "d", VALUE_SIZE), RK_OK);
    if (_i == 1) {
        fixture_writes_turn();
    }
    ck_assert_int_eq(swap("a", "e", VALUE_SIZE), RK_NOT_LEADER);
    ck_assert_int_eq(propose(put("a")), RK_NOT_LEADER);
    ck_assert_int_eq(
        propose((struct sm_command){.type = SM_COMMAND_KV_DELETE, .delete.key = bytes_of("c")}),
        RK_OK);
    commit();
    ck_assert_int_eq(swap("a", "e", VALUE_SIZE), RK_QUOTA);
    ck_assert_int_eq(propose(put("a")), RK_QUOTA);
    ck_assert_int_eq(swap("b", "e", VALUE_SIZE), RK_OK);
}
END_TEST

START_TEST(new_locks_stop_at_the_end_of_the_reserve)
{
    enum rk_status status = RK_OK;
    char key[16];

    fill();
    ck_assert_int_eq(session_create(1), RK_OK);
    ck_assert_int_eq(lock(SM_KV_LOCK, "data", 1, 1025), RK_QUOTA);
    for (uint32_t i = 0; i < 1000 && status == RK_OK; i++) {
        (void)snprintf(key, sizeof(key), "lock/%u", i);
        status = lock(SM_KV_LOCK, key, 1, 1024);
        if (i % 50 == 0 || status != RK_OK) {
            commit();
        }
    }
    const struct sm_root root = sm_view(fixture.node->context.sm);
    ck_assert_int_eq(status, RK_QUOTA);
    ck_assert_uint_le(sm_size(&root), LIMIT + (1 << 20));
    ck_assert_uint_gt(sm_size(&root), LIMIT + (1 << 20) - 2000);
}
END_TEST

START_TEST(lock_changes_hands_far_above_the_limit)
{
    enum rk_status status = RK_OK;

    ck_assert_int_eq(session_create(1), RK_OK);
    ck_assert_int_eq(lock(SM_KV_LOCK, "lock", 1, 0), RK_OK);
    overfill();
    ck_assert_int_eq(lock(SM_KV_UNLOCK, "lock", 1, 0), RK_OK);
    commit();
    ck_assert_int_eq(session_create(2), RK_OK);
    ck_assert_int_eq(lock(SM_KV_LOCK, "lock", 2, 100), RK_OK);
    ck_assert_int_eq(lock(SM_KV_LOCK, "new", 2, 0), RK_QUOTA);
    for (uint32_t i = 3; i < 10000 && status == RK_OK; i++) {
        status = session_create(i);
        if (i % 50 == 0) {
            commit();
        }
    }
    ck_assert_int_eq(status, RK_QUOTA);
}
END_TEST

START_TEST(abandoned_writes_stop_counting)
{
    struct proposals *proposals = &fixture.node->proposals;

    fill();
    fixture_writes_turn();
    if (_i == 0) {
        outcomes_fail(&proposals->outcomes);
    } else {
        outcomes_truncate(&proposals->outcomes, 1);
    }
    ck_assert_uint_eq(proposals->growth, 0);
}
END_TEST

START_TEST(new_leader_adds_nothing_until_it_has_applied_the_log)
{
    fixture.node->context.applied_term--;
    ck_assert_int_eq(propose(put("a")), RK_NOT_LEADER);
    ck_assert_int_eq(propose((struct sm_command){.type = SM_COMMAND_KV_DELETE_PREFIX}), RK_OK);
}
END_TEST

START_TEST(smallest_limit_of_the_voters_is_in_force)
{
    struct membership *membership = &fixture.node->context.membership;

    fixture_peer("n2")->max_state_size = LIMIT + 1;
    ck_assert_uint_eq(limit(), LIMIT);
    fixture_peer("n3")->max_state_size = LIMIT - 1;
    ck_assert_uint_eq(limit(), LIMIT - 1);
    for (uint32_t i = 0; i < membership->members_count; i++) {
        membership->members[i].is_voter = membership->members[i].id != fixture_peer("n3")->id;
    }
    ck_assert_uint_eq(limit(), LIMIT);
}
END_TEST

static void heartbeat_with_limit(struct wire_quota quota)
{
    const struct peer *leader = fixture_peer("n2");
    const struct raft_message heartbeat = {.type = RAFT_HEARTBEAT_REQUEST,
                                           .from = leader->id,
                                           .to = fixture.node->context.id,
                                           .term = 2};
    struct wire_envelope envelope = fixture_envelope(leader);
    struct http_exchange exchange;
    struct rk_buf body;

    envelope.quota = quota;
    rk_buf_init(&body, 4096);
    wire_encode_message(&envelope, &heartbeat, NULL, (struct rk_bytes){0}, &body);
    fixture_request(&exchange, "/raft/append", &body);
    fixture_persist();
    ck_assert_uint_eq(exchange.status, 200);
    fixture_exchange_done(&exchange);
    rk_buf_done(&body);
}

START_TEST(heartbeat_replaces_an_outdated_limit)
{
    heartbeat_with_limit((struct wire_quota){100, fixture_peer("n3")->id});
    ck_assert_uint_eq(limit(), 100);
    heartbeat_with_limit((struct wire_quota){0, 0}); /* from an older version */
    ck_assert_uint_eq(limit(), 100);
    heartbeat_with_limit((struct wire_quota){200, fixture_peer("n2")->id});
    ck_assert_uint_eq(limit(), 200);
}
END_TEST

START_TEST(forwarded_write_is_refused_with_a_status_that_older_members_know)
{
    const struct sm_command command = put("d");
    struct wire_forward forward = {.envelope = fixture_envelope(fixture_peer("n2")), .count = 1};
    struct wire_forward_answer answer;
    struct http_exchange exchange;
    struct rk_buf frame;
    struct rk_buf body;
    const char *reason = NULL;

    fill();
    frame = command_frame(&command);
    forward.payloads[0] = (struct rk_bytes){frame.data + RK_FRAME_HEADER_SIZE,
                                            (uint32_t)frame.size - RK_FRAME_HEADER_SIZE};
    rk_buf_init(&body, RK_PEER_BODY_SIZE_MAX);
    wire_encode_forward(&forward, &body);
    fixture_request(&exchange, "/raft/forward", &body);
    ck_assert_int_eq(wire_decode_forward_answer(rk_buf_bytes(&exchange.body), &answer, &reason),
                     RK_OK);
    ck_assert_int_eq(answer.items[0].status, RK_BEHIND);
    rk_buf_done(&frame);
    rk_buf_done(&body);
    fixture_exchange_done(&exchange);
}
END_TEST

TEST_SUITE(node_quota)
{
    tcase_add_checked_fixture(tcase, lead, fixture_close);
    tcase_add_test(tcase, writes_count_before_they_are_applied);
    tcase_add_test(tcase, deletion_makes_room);
    tcase_add_test(tcase, full_state_accepts_concurrent_exchanges);
    tcase_add_test(tcase, new_locks_stop_at_the_end_of_the_reserve);
    tcase_add_test(tcase, lock_changes_hands_far_above_the_limit);
    tcase_add_loop_test(tcase, space_is_not_spent_twice_beyond_the_reserve, 0, 2);
    tcase_add_loop_test(tcase, abandoned_writes_stop_counting, 0, 2);
    tcase_add_test(tcase, new_leader_adds_nothing_until_it_has_applied_the_log);
    tcase_add_test(tcase, smallest_limit_of_the_voters_is_in_force);
    tcase_add_test(tcase, heartbeat_replaces_an_outdated_limit);
    tcase_add_test(tcase, forwarded_write_is_refused_with_a_status_that_older_members_know);
}
