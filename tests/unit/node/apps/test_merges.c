/* The leader's merges of apps, and the reads that wait for them. */
#include <poll.h>

#include "statemachine/image/image.h"
#include "statemachine/image/restore.h"
#include "statemachine/size.h"
#include "unit/node/apps/apps_fixture.h"

enum { MANY = 3 * MERGE_BATCH_APPS };

static const char *name_of(uint32_t number)
{
    static char name[16];

    (void)snprintf(name, sizeof(name), "app%03u", number);
    return name;
}

static void define_many(uint32_t count, const char *layer)
{
    for (uint32_t i = 0; i < count; i++) {
        ck_assert_int_eq(set_app(definition_of(name_of(i), layer)), RK_OK);
    }
    run_for(300);
}

static uint32_t count_at_least(uint32_t count, uint64_t number)
{
    uint32_t found = 0;

    for (uint32_t i = 0; i < count; i++) {
        found += app_of(name_of(i)).stable_number >= number;
    }
    return found;
}

static void put_filled(const char *key, char letter, size_t size)
{
    static char value[RK_VALUE_SIZE_MAX + 1];

    memset(value, letter, size);
    value[size] = '\0';
    put(key, value);
}

static void start_shop(void)
{
    put("shop/v", "1");
    define("shop", "shop/");
    run_for(100);
}

static void assert_quiet(void)
{
    const raft_index last = context->view.last.index;

    run_for(3 * MERGES_PARKED_MS);
    ck_assert_uint_eq(context->view.last.index, last);
}

/* -- merges -- */

START_TEST(only_a_changed_document_gets_a_version_with_a_new_id)
{
    start_shop();
    const struct rk_uuid first = served("shop").id;
    const char *const values[] = {"1", "2", "1"};
    for (uint32_t i = 0; i < 3; i++) {
        put("shop/v", values[i]);
        run_for(100);
        ck_assert_uint_eq(served("shop").number, i + 1);
    }
    const struct sm_app_version third = served("shop");
    ck_assert(!rk_uuid_equal(&first, &third.id));
    ck_assert_uint_ne(third.wall_ms, 0);
    assert_quiet();
    put("other", "1");
    step();
    ck_assert_uint_eq(app_merges_deadline_ms(&fixture.node->merges), UINT64_MAX);
}
END_TEST

START_TEST(broken_app_keeps_its_version_until_it_is_repaired)
{
    put("a.json", "{\"v\":1}");
    define("shop", "a.json");
    run_for(100);
    put("a.json", "{");
    run_for(100);
    ck_assert_int_eq(app_of("shop").fault, SM_APP_SYNTAX);
    ck_assert(serves("shop", "{\"v\":1}"));
    assert_quiet();
    put("a.json", "{\"v\":2}");
    run_for(100);
    ck_assert_int_eq(app_of("shop").fault, SM_APP_OK);
    ck_assert(serves("shop", "{\"v\":2}"));
}
END_TEST

START_TEST(apps_share_entries_of_bounded_size)
{
    const uint32_t count = _i == 0 ? MANY : 3;

    put("shared/v", "1");
    define_many(count, "shared/");
    put_filled("shared/v", 'x', _i == 0 ? 1 : SM_APP_DOCUMENT_SIZE_MAX - 8);
    const raft_index before = context->view.last.index;
    run_for(200);
    ck_assert_uint_eq(count_at_least(count, 2), count);
    ck_assert_uint_eq(context->view.last.index - before, 3);
}
END_TEST

START_TEST(stream_of_writes_to_a_large_app_creates_few_versions)
{
    enum { WRITES = 40 };

    put_filled("big/filler", 'x', 128 << 10);
    define("big", "big/");
    start_shop();
    for (uint32_t i = 0; i < WRITES; i++) {
        put("big/v", name_of(i));
        put("shop/v", name_of(i));
        run_for(10);
    }
    ck_assert_uint_ge(served("shop").number, WRITES / 4);
    const raft_index written = context->view.last.index;
    put("big/v", "last");
    run_for(300);
    ck_assert_uint_gt(app_of("big").merged_index, written);
    ck_assert_uint_lt(served("big").number, WRITES / 4);
    assert_quiet();
}
END_TEST

START_TEST(constant_writes_starve_no_app)
{
    put("shared/v", "1");
    define_many(MANY, "shared/");
    for (uint32_t i = 0; i < 14; i++) {
        put("shared/v", name_of(i));
        step();
    }
    ck_assert_uint_eq(count_at_least(MANY, 2), MANY);
}
END_TEST

START_TEST(small_change_overtakes_a_large_one)
{
    start_shop();
    put("shared/v", "1");
    define_many(MANY, "shared/");
    put("shared/v", "2");
    step();
    put("shop/v", "2");
    run_for(30);
    ck_assert(serves("shop", "{\"v\":\"2\"}"));
    ck_assert_uint_lt(count_at_least(MANY, 2), MANY);
}
END_TEST

START_TEST(merge_that_a_leader_change_interrupts_is_repeated)
{
    start_shop();
    put("shop/v", "2");
    step();
    step_down();
    run_for(50);
    ck_assert_uint_eq(served("shop").number, 1);
    lead_again();
    ck_assert(serves("shop", "{\"v\":\"2\"}"));
}
END_TEST

START_TEST(merge_that_the_log_rejects_is_repeated)
{
    start_shop();
    put("shop/v", "2");
    proposals->restore_gate = (struct restore_gate){.id = 1, .term = 1, .heard_ms = fixture.now_ms};
    run_for(100);
    ck_assert_uint_eq(served("shop").number, 1);
    proposals->restore_gate.id = 0;
    run_for(MERGES_REJECTED_MS);
    ck_assert(serves("shop", "{\"v\":\"2\"}"));
}
END_TEST

/* In the second case, the forget concerns another key. */
START_TEST(merge_that_a_forget_overtakes_is_repeated_and_erased)
{
    struct erasure *erasure = &fixture.node->snaps.erasure;

    start_shop();
    put("shop/v", "2");
    step();
    erasure->next_round_ms = UINT64_MAX;
    commit_command(&(struct sm_command){.type = SM_COMMAND_KV_FORGET,
                                        .forget.key = text(_i == 0 ? "shop/v" : "other")});
    erasure->is_requested = false; /* as if its round had begun */
    run_for(100);
    ck_assert_int_eq(erasure->is_requested, _i == 0);
    ck_assert(serves("shop", "{\"v\":\"2\"}"));
}
END_TEST

START_TEST(node_commits_writes_while_the_thread_merges)
{
    struct app_merges *merges = &fixture.node->merges;

    start_shop();
    merges->thread = merge_thread_new();
    struct pollfd done = {.fd = merge_thread_fd(merges->thread), .events = POLLIN};
    put("shop/v", "2");
    step();
    ck_assert_int_eq(merges->phase, MERGE_ON_THREAD);
    put("shop/v", "3");
    apply_reclaim(&fixture.node->applier, UINT64_MAX);
    ck_assert_uint_lt(root_oldest(fixture.board), state()->version);
    ck_assert_int_eq(poll(&done, 1, -1), 1);
    step();
    ck_assert(serves("shop", "{\"v\":\"2\"}"));
    step();
    merge_thread_free(merges->thread);
}
END_TEST

/* -- the quota -- */

/* Room comes from a deletion, from a higher limit, and from a deletion under the next leader. */
START_TEST(app_without_space_recovers_when_there_is_room)
{
    put("shared/v", "1");
    define_many(3, "shared/");
    put_filled("ballast", 'x', 100000);
    put_filled("shared/v", 'x', 20000);
    fixture.options.max_state_size = context->state_limit = sm_size(state()) + 50000;
    run_for(100);
    ck_assert_uint_eq(count_at_least(3, 2), 2);
    for (uint32_t i = 0; i < 3; i++) {
        const struct sm_app app = app_of(name_of(i));
        ck_assert_int_eq(app.fault, app.stable_number == 2 ? SM_APP_OK : SM_APP_NO_SPACE);
    }
    assert_quiet();
    if (_i == 2) {
        step_down();
        lead_again();
    }
    if (_i == 1) {
        fixture.options.max_state_size *= 2;
    } else {
        put("ballast", "");
    }
    run_for(MERGES_PARKED_MS + 100);
    ck_assert_uint_eq(count_at_least(3, 2), 3);
}
END_TEST

START_TEST(old_versions_leave_room_for_keys)
{
    struct sm_app_version version;

    start_shop();
    fixture.options.max_state_size = 200000;
    for (int i = 0; i < SM_APP_VERSIONS_MAX; i++) {
        put_filled("shop/v", (char)('a' + i), 20000);
        run_for(50);
        ck_assert_uint_le(sm_size(state()), 150000);
    }
    ck_assert_uint_eq(served("shop").number, SM_APP_VERSIONS_MAX + 1);
    ck_assert(sm_app_version_get(state(), text("shop"), SM_APP_VERSIONS_MAX - 3, &version));

    /* A full state still takes a version that replaces one of the same size. */
    fixture.options.max_state_size = 1000;
    put_filled("shop/v", 'z', 20000);
    run_for(50);
    ck_assert_uint_eq(served("shop").number, SM_APP_VERSIONS_MAX + 2);
}
END_TEST

START_TEST(previous_stable_version_is_evicted_only_for_a_change_that_needs_its_room)
{
    struct sm_app_definition definition = definition_of("shop", "shop/");
    struct sm_app_version version;

    start_shop();
    definition.policy = sm_app_policy_default();
    definition.policy.steps = (struct sm_app_steps){.count = 1, .items = {{SM_APP_PERCENT, 100}}};
    fixture.options.max_state_size = 130000;
    for (int number = 2; number <= 10; number++) {
        put_filled("shop/v", (char)('a' + number), 20000);
        run_for(50);
        ck_assert(number != 3 || set_app(definition) == RK_OK);
        ck_assert_uint_le(sm_size(state()), 130000);
    }
    ck_assert(served("shop").number == 3 && app_of("shop").unpromoted_number == 10);
    ck_assert(sm_app_version_get(state(), text("shop"), 2, &version));

    put_filled("shop/v", 'z', 38000);
    run_for(50);
    ck_assert_uint_eq(app_of("shop").unpromoted_number, 11);
    ck_assert(!sm_app_version_get(state(), text("shop"), 2, &version));
}
END_TEST

/* -- reads -- */

static struct client_request reader;
static struct http_exchange exchange;

static void read_app(struct client_wait wait)
{
    struct client_request *request = &reader;

    exchange.answers = 0;
    reader = (struct client_request){.kind = CLIENT_READ, .exchange = &exchange, .wait = wait};
    ck_assert_int_eq(node_submit(fixture.node, &request, 1), RK_OK);
}

static void read_unmerged_shop(void)
{
    start_shop();
    fixture.node->merges.pause_until_ms = UINT64_MAX;
    put("shop/v", "2");
    read_app((struct client_wait){.app = text("shop")});
    run_for(200);
    ck_assert_uint_eq(exchange.answers, 0);
}

START_TEST(read_waits_for_earlier_writes_but_not_for_later_ones)
{
    read_unmerged_shop();
    define("shop", "other/");
    step();
    ck_assert_uint_eq(exchange.answers, 0);
    fixture.node->merges.pause_until_ms = 0;
    for (uint32_t i = 0; i < 3; i++) {
        put("other/v", name_of(i));
        step();
    }
    ck_assert_uint_eq(exchange.answers, 1);
    ck_assert_int_eq(reader.status, RK_OK);
    const struct sm_app app = app_of("shop");
    ck_assert(sm_app_is_stale(state(), &app));
}
END_TEST

START_TEST(read_fails_instead_of_returning_an_old_version)
{
    read_unmerged_shop();
    if (_i == 0) {
        run_for(context_leader_wait_ms(context) + MERGE_WAIT_MS);
    } else {
        blocking_queries_stop(&fixture.node->blocking_queries);
    }
    ck_assert_uint_eq(exchange.answers, 1);
    ck_assert_int_eq(reader.status, RK_LAGGING);
}
END_TEST

START_TEST(deletion_of_the_app_ends_the_wait)
{
    read_unmerged_shop();
    commit_command(&(struct sm_command){.type = SM_COMMAND_APP_SET, .app_set.name = text("shop")});
    step();
    ck_assert_uint_eq(exchange.answers, 1);
    ck_assert_int_eq(reader.status, RK_OK);
}
END_TEST

/* Restores a backup of the current state. */
static void restore(void)
{
    enum { RECORDS_MAX = 16 };
    struct sm_command command = {.type = SM_COMMAND_RESTORE_BEGIN_7, .restore.id = 1};
    struct sm_image_writer writer;
    struct rk_buf bodies[RECORDS_MAX];
    uint8_t types[RECORDS_MAX];
    uint32_t count = 0;

    sm_image_writer_init(&writer, state());
    rk_buf_init(&bodies[0], SM_IMAGE_RECORD_SIZE_MAX);
    for (; sm_image_write(&writer, &bodies[count], &types[count]); rk_buf_reset(&bodies[count])) {
        if (sm_restore_takes(types[count])) {
            command.restore.digest = sm_restore_digest(command.restore.digest, types[count],
                                                       rk_buf_bytes(&bodies[count]));
            ck_assert_uint_lt(++count, RECORDS_MAX);
            rk_buf_init(&bodies[count], SM_IMAGE_RECORD_SIZE_MAX);
        }
    }
    rk_buf_done(&bodies[count]);
    command.restore.number = count;
    commit_command(&command);
    command.type = SM_COMMAND_RESTORE_RECORD;
    for (uint32_t i = 0; i < count; i++) {
        command.restore.number = i + 1;
        command.restore.record_type = types[i];
        command.restore.body = rk_buf_bytes(&bodies[i]);
        commit_command(&command);
        rk_buf_done(&bodies[i]);
    }
    commit_command(&(struct sm_command){.type = SM_COMMAND_RESTORE_END, .restore.id = 1});
}

START_TEST(read_keeps_waiting_if_an_unmerged_app_is_restored)
{
    read_unmerged_shop();
    const raft_index before = context->last_applied;
    restore();
    run_for(100);
    ck_assert_uint_gt(app_of("shop").create_index, before);
    ck_assert_uint_eq(exchange.answers, 0);
    fixture.node->merges.pause_until_ms = 0;
    run_for(100);
    ck_assert_uint_eq(exchange.answers, 1);
    ck_assert_int_eq(reader.status, RK_OK);
    ck_assert(serves("shop", "{\"v\":\"2\"}"));
}
END_TEST

START_TEST(blocking_query_wakes_for_its_own_app)
{
    start_shop();
    read_app((struct client_wait){.app = text("shop"),
                                  .topic = {.kind = SM_TOPIC_APP, .key = text("shop")},
                                  .after = context->last_applied,
                                  .until_ms = fixture.now_ms + 60000});
    define("mail", "shop/");
    run_for(200);
    ck_assert_uint_eq(exchange.answers, 0);
    put("shop/v", "2");
    run_for(50);
    ck_assert_uint_eq(exchange.answers, 1);
}
END_TEST

START_TEST(restore_wakes_a_long_blocking_query_only_with_a_merged_app)
{
    const bool is_merged = _i == 0;

    start_shop();
    read_app((struct client_wait){.app = text("shop"),
                                  .topic = {.kind = SM_TOPIC_APP, .key = text("shop")},
                                  .after = context->last_applied,
                                  .until_ms = fixture.now_ms + 600000});
    run_for(context_leader_wait_ms(context) + MERGE_WAIT_MS);
    if (!is_merged) {
        fixture.node->merges.pause_until_ms = UINT64_MAX;
        put("shop/v", "2");
    }
    ck_assert_uint_eq(exchange.answers, 0);
    restore();
    run_for(100);
    ck_assert_uint_eq(exchange.answers, is_merged);
    fixture.node->merges.pause_until_ms = 0;
    run_for(100);
    ck_assert_uint_eq(exchange.answers, 1);
    ck_assert_int_eq(reader.status, RK_OK);
}
END_TEST

TEST_SUITE(merges)
{
    tcase_add_checked_fixture(tcase, apps_open, fixture_close);
    tcase_add_test(tcase, only_a_changed_document_gets_a_version_with_a_new_id);
    tcase_add_test(tcase, broken_app_keeps_its_version_until_it_is_repaired);
    tcase_add_loop_test(tcase, apps_share_entries_of_bounded_size, 0, 2);
    tcase_add_test(tcase, stream_of_writes_to_a_large_app_creates_few_versions);
    tcase_add_test(tcase, constant_writes_starve_no_app);
    tcase_add_test(tcase, small_change_overtakes_a_large_one);
    tcase_add_test(tcase, merge_that_a_leader_change_interrupts_is_repeated);
    tcase_add_test(tcase, merge_that_the_log_rejects_is_repeated);
    tcase_add_loop_test(tcase, merge_that_a_forget_overtakes_is_repeated_and_erased, 0, 2);
    tcase_add_test(tcase, node_commits_writes_while_the_thread_merges);
    tcase_add_loop_test(tcase, app_without_space_recovers_when_there_is_room, 0, 3);
    tcase_add_test(tcase, old_versions_leave_room_for_keys);
    tcase_add_test(tcase, previous_stable_version_is_evicted_only_for_a_change_that_needs_its_room);
    tcase_add_test(tcase, read_waits_for_earlier_writes_but_not_for_later_ones);
    tcase_add_loop_test(tcase, read_fails_instead_of_returning_an_old_version, 0, 2);
    tcase_add_test(tcase, deletion_of_the_app_ends_the_wait);
    tcase_add_test(tcase, read_keeps_waiting_if_an_unmerged_app_is_restored);
    tcase_add_test(tcase, blocking_query_wakes_for_its_own_app);
    tcase_add_loop_test(tcase, restore_wakes_a_long_blocking_query_only_with_a_merged_app, 0, 2);
}
