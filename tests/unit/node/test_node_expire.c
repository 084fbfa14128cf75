/* What is over in cluster time: proposed by the leader alone, one entry at a time. */
#include "unit/node/node_fixture.h"

#include <string.h>

#include "base/frame.h"
#include "registry/report.h"
#include "support/run.h"
#include "support/sm_commands.h"

enum { TTL_MS = 100 };

static void turn(void)
{
    expiry_turn(&fixture.node->expiry);
}

static uint64_t deadline_ms(void)
{
    return expiry_deadline_ms(&fixture.node->expiry);
}

/* Applies the command behind the node's back. */
static void apply(const struct sm_command *command)
{
    static raft_index applied;
    const struct sm_place place = {
        .term = 1,
        .index = applied = applied > fixture.node->context.last_applied
                               ? applied + 1
                               : fixture.node->context.last_applied + 1,
        .time_ms = cluster_time_ms(&fixture.node->log.time, fixture.node->context.now_ms),
    };

    ck_assert(sm_do_at(fixture.node->context.sm, &place, command).accepted);
}

/* A session that lives for TTL_MS. */
static void make_session_with(uint32_t id)
{
    apply(&(struct sm_command){
        .type = SM_COMMAND_SESSION_CREATE,
        .session = {.id = {.bytes = {(uint8_t)id, (uint8_t)(id >> 8)}},
                    .record = {.is_exact = true,
                               .ttl_ms = TTL_MS,
                               .node = {.data = (const uint8_t *)"n1", .size = 2}}},
    });
}

/* The turn settles the term, which needs no entry while there is no session. */
static void make_session(void)
{
    turn();
    make_session_with(7);
}

/* So many keys that live for TTL_MS. */
static void make_keys(uint32_t count)
{
    apply(&(struct sm_command){.type = SM_COMMAND_FEATURE_LEVEL, .feature_level.level = 2});
    for (uint32_t i = 0; i < count; i++) {
        const uint8_t name[] = {'k', (uint8_t)('a' + i / 26), (uint8_t)('a' + i % 26)};
        apply(&(struct sm_command){
            .type = SM_COMMAND_KV_PUT_TTL,
            .put = {.key = {.data = name, .size = sizeof(name)}, .ttl_ms = TTL_MS}});
    }
}

/* How many entries were handed to the disk that end something; the last one is in *ret. */
static uint32_t expiries(struct sm_command *ret)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < fixture.jobs_count; i++) {
        const struct disk_job *job = fixture.jobs[i];
        struct rk_frame frame;
        uint32_t size = 0;
        if (job->type == DISK_WRITE && job->write.entries_count == 1 &&
            rk_frame_read(job->entries[0].frame, &frame, &size) == RK_OK &&
            frame.type == RAFT_ENTRY_COMMAND && sm_command_decode(frame.body, ret) == RK_OK &&
            (ret->type == SM_COMMAND_EXPIRE || ret->type == SM_COMMAND_EXPIRE_KEYS ||
             ret->type == SM_COMMAND_SESSION_PAUSE)) {
            count++;
        }
    }
    return count;
}

START_TEST(leader_ends_a_session_when_its_time_has_come_and_not_before)
{
    struct sm_command command;

    fixture_lead();
    make_session();
    ck_assert_uint_eq(deadline_ms(), fixture.node->context.now_ms + TTL_MS);
    fixture.node->context.now_ms += TTL_MS - 1;
    turn();
    ck_assert_uint_eq(expiries(&command), 0);
    fixture.node->context.now_ms += 1;
    turn();
    ck_assert_uint_eq(expiries(&command), 1);
    ck_assert_uint_eq(command.expire.term, 1);
    ck_assert_uint_eq(command.expire.count, 1);
    ck_assert_uint_eq(sm_expire_item_at(&command.expire, 0).id.bytes[0], 7);
}
END_TEST

/* Pitfall 131: an entry that is under way is not proposed again, however long it takes. */
START_TEST(pitfall_131_one_expiry_is_under_way_at_a_time)
{
    struct sm_command command;

    fixture_lead();
    make_session();
    for (int i = 0; i < 20; i++) {
        fixture.node->context.now_ms += TTL_MS;
        turn();
    }
    ck_assert_uint_eq(expiries(&command), 1);
    ck_assert_uint_eq(deadline_ms(), UINT64_MAX);
}
END_TEST

/* Pitfall 123. */
START_TEST(pitfall_123_who_does_not_lead_ends_nothing)
{
    struct sm_command command;

    fixture_form();
    cluster_time_note(&fixture.node->log.time, 0, fixture.node->context.now_ms);
    make_session();
    fixture.node->context.now_ms += TTL_MS;
    turn();
    ck_assert_uint_eq(expiries(&command), 0);
    ck_assert_uint_eq(deadline_ms(), UINT64_MAX);
}
END_TEST

START_TEST(leader_ends_keys_when_their_time_has_come_and_not_before)
{
    struct sm_command command;

    fixture_lead();
    make_keys(3);
    ck_assert_uint_eq(deadline_ms(), fixture.node->context.now_ms + TTL_MS);
    fixture.node->context.now_ms += TTL_MS - 1;
    turn();
    ck_assert_uint_eq(expiries(&command), 0);
    fixture.node->context.now_ms += 1;
    turn();
    ck_assert_uint_eq(expiries(&command), 1);
    ck_assert_int_eq(command.type, SM_COMMAND_EXPIRE_KEYS);
    ck_assert_uint_eq(command.expire.count, 3);
}
END_TEST

/* What ends one by one is gathered for a while; what is behind is not held up. */
START_TEST(next_slice_waits_only_while_nothing_is_late)
{
    struct sm_command command;

    fixture_lead();
    make_keys(3);
    fixture.node->context.now_ms += TTL_MS;
    turn();
    ck_assert_uint_eq(expiries(&command), 1);
    ck_assert_uint_eq(fixture.node->expiry.retry_ms,
                      fixture.node->context.now_ms + EXPIRY_RETRY_MS);
    fixture.node->expiry.proposed.index = 0; /* as if it were applied */
    fixture.node->context.now_ms += EXPIRY_RETRY_MS;
    turn();
    ck_assert_uint_eq(expiries(&command), 2);
    ck_assert_uint_eq(fixture.node->expiry.retry_ms, fixture.node->context.now_ms);
}
END_TEST

START_TEST(new_leader_postpones_all_sessions_in_slices_before_it_ends_one)
{
    struct node_context *context = &fixture.node->context;
    struct sm_command command;
    struct rk_buf bytes;

    fixture_lead();
    fixture.node->expiry = (struct node_expiry){.proposals = &fixture.node->proposals,
                                                .time = &fixture.node->log.time};
    turn(); /* the state has no sessions, but the unapplied entries might */
    expiry_applied(&fixture.node->expiry, 1, (struct rk_bytes){.size = 0});
    for (uint32_t id = 0; id < 3 * EXPIRY_PAUSE_MAX; id++) {
        make_session_with(id);
    }
    fixture.node->expiry.led_ms = cluster_time_ms(&fixture.node->log.time, ++context->now_ms);
    context->now_ms += 50 * TTL_MS;
    ck_assert_uint_eq(deadline_ms(), UINT64_MAX); /* until a quorum responds */
    rk_buf_init(&bytes, RK_COMMAND_SIZE_MAX);
    for (uint32_t slice = 1; slice <= 3; slice++) {
        context->view.leader_contact_ms = context->now_ms;
        ck_assert_uint_eq(deadline_ms(), context->now_ms);
        turn();
        ck_assert_uint_eq(expiries(&command), slice);
        ck_assert_int_eq(command.type, SM_COMMAND_SESSION_PAUSE);
        apply(&command);
        rk_buf_reset(&bytes);
        sm_command_encode(&command, &bytes);
        expiry_applied(&fixture.node->expiry, 1, rk_buf_bytes(&bytes));
        fixture.node->expiry.proposed.index = 0; /* as if it were applied */
    }
    rk_buf_done(&bytes);
    ck_assert_uint_eq(deadline_ms(), context->now_ms + TTL_MS - 1);
}
END_TEST

/* Host "h" with a TTL check, which this leader has not seen expire. */
static void make_host(void)
{
    struct sm_command command = {.type = SM_COMMAND_REGISTER,
                                 .registration = {.node = REGISTRY_BYTES("h"), .has_node = true}};
    struct rk_buf record;
    struct rk_buf checks;
    struct registry_writer writer = {.kind = REGISTRY_CHECK, .buf = &record};

    rk_buf_init(&record, REGISTRY_RECORD_SIZE_MAX);
    rk_buf_init(&checks, REGISTRY_RECORD_SIZE_MAX);
    ck_assert(registry_put_number(&writer, REGISTRY_CHECK_TTL, UINT64_C(10000000000)));
    registry_check_put(&checks, REGISTRY_BYTES("c"), rk_buf_bytes(&record));
    rk_buf_reset(&record);
    writer.kind = REGISTRY_NODE;
    ck_assert(registry_put_text(&writer, REGISTRY_NODE_ADDRESS, REGISTRY_BYTES("10.1.1.7")));
    ck_assert(registry_put_number(&writer, REGISTRY_NODE_IS_HOST, 1));
    command.registration.node_record = rk_buf_bytes(&record);
    command.registration.checks = rk_buf_bytes(&checks);
    apply(&(struct sm_command){.type = SM_COMMAND_FEATURE_LEVEL, .feature_level.level = 4});
    apply(&command);
    rk_buf_done(&record);
    rk_buf_done(&checks);
}

static void critical_put(struct rk_buf *items, struct rk_bytes id)
{
    registry_report_put(items, &(struct registry_report){.verb = REGISTRY_REPORT_STATUS,
                                                         .node = REGISTRY_BYTES("h"),
                                                         .id = id,
                                                         .status = REGISTRY_CRITICAL});
}

/* Alone it is acknowledged without an entry; beside another item, that item is proposed. */
START_TEST(report_against_a_host_with_a_running_ttl_is_not_proposed)
{
    const struct proposals *proposals = &fixture.node->proposals;
    struct http_exchange exchange = {.answers = 0};
    struct client_request request = {.kind = CLIENT_WRITE, .exchange = &exchange};
    struct sm_command command = {.type = SM_COMMAND_CHECK_REPORT};
    struct rk_buf items;

    fixture_lead();
    make_host();
    rk_buf_init(&items, REGISTRY_REPORT_SIZE_MAX);
    critical_put(&items, REGISTRY_BYTES(REGISTRY_HOST_CHECK));
    const size_t host_item_size = items.size;
    if (_i == 1) {
        critical_put(&items, REGISTRY_BYTES("other"));
    }
    command.reports = rk_buf_bytes(&items);
    rk_buf_init(&request.frame, RK_FRAME_SIZE_MAX);
    const size_t begin = rk_frame_begin(&request.frame, RAFT_ENTRY_COMMAND);
    sm_command_encode(&command, &request.frame);
    rk_frame_end(&request.frame, begin);
    const struct origin origin = {.type = _i == 0 ? ORIGIN_CLIENT : ORIGIN_NOBODY,
                                  .client = &request};
    write_router_submit(&fixture.node->writes.router, &request.frame, origin);
    completions_flush(&fixture.node->completions);

    ck_assert_int_eq(proposals->count, _i);
    if (_i == 0) {
        ck_assert(exchange.answers == 1 && request.status == RK_OK && request.result.accepted);
    } else {
        ck_assert_int_eq(sm_command_decode(rk_frame_body(proposals->entries[0].frame), &command),
                         RK_OK);
        ck_assert_uint_eq(command.reports.size, items.size - host_item_size);
        ck_assert_mem_eq(command.reports.data, items.data + host_item_size, command.reports.size);
    }
    rk_buf_done(&request.frame);
    rk_buf_done(&items);
}
END_TEST

TEST_SUITE(node_expire)
{
    tcase_add_checked_fixture(tcase, fixture_open, fixture_close);
    tcase_add_test(tcase, leader_ends_a_session_when_its_time_has_come_and_not_before);
    tcase_add_test(tcase, pitfall_131_one_expiry_is_under_way_at_a_time);
    tcase_add_test(tcase, pitfall_123_who_does_not_lead_ends_nothing);
    tcase_add_test(tcase, leader_ends_keys_when_their_time_has_come_and_not_before);
    tcase_add_test(tcase, new_leader_postpones_all_sessions_in_slices_before_it_ends_one);
    tcase_add_test(tcase, next_slice_waits_only_while_nothing_is_late);
    tcase_add_loop_test(tcase, report_against_a_host_with_a_running_ttl_is_not_proposed, 0, 2);
}
