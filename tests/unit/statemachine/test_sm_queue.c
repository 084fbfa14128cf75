/* The queues of locks in the state machine: who gets a lock next, and when. */
#include <check.h>

#include "base/prng.h"
#include "statemachine/image/image.h"
#include "statemachine/queue.h"
#include "statemachine/watch/watch.h"
#include "support/run.h"
#include "unit/statemachine/sm_fixture.h"

enum { DELAY_MS = 400, SESSIONS = 6, OWNER = 77 };

static struct rk_uuid session_id(uint32_t session)
{
    return (struct rk_uuid){.bytes = {(uint8_t)session, (uint8_t)(session >> 8)}};
}

static void create_with(uint32_t session, enum session_behavior behavior)
{
    struct sm_command command = {.type = SM_COMMAND_SESSION_CREATE};

    command.session.id = session_id(session);
    command.session.record = (struct session_record){.node = bytes_of("n1"),
                                                     .behavior = behavior,
                                                     .lock_delay_ns = DELAY_MS * UINT64_C(1000000)};
    quick_assert(sm_do(sm, ++last_index, &command).accepted);
}

static void destroy(uint32_t session)
{
    (void)sm_do(sm, ++last_index,
                &(struct sm_command){.type = SM_COMMAND_SESSION_DESTROY,
                                     .session.id = session_id(session)});
}

static void setup(void)
{
    state_open_timed();
    for (uint32_t session = 1; session <= SESSIONS; session++) {
        create_with(session, SESSION_RELEASE);
    }
}

/* The ticket is the session's number unless `it` has one. */
static struct sm_result queue_do(enum sm_command_type type, const char *key, uint32_t session,
                                 struct sm_command_queue it)
{
    it.key = bytes_of(key);
    it.session = session_id(session);
    it.ticket = it.ticket != 0 ? it.ticket : session;
    return sm_do(sm, ++last_index, &(struct sm_command){.type = type, .queue = it});
}

static struct sm_result join(const char *key, uint32_t session)
{
    return queue_do(SM_COMMAND_QUEUE_JOIN, key, session, (struct sm_command_queue){.owner = OWNER});
}

static struct sm_result leave(const char *key, uint32_t session, uint64_t ticket, bool gives_back)
{
    return queue_do(SM_COMMAND_QUEUE_LEAVE, key, session,
                    (struct sm_command_queue){.ticket = ticket, .gives_back = gives_back});
}

static void release(const char *key, uint8_t session)
{
    quick_assert(lock_do(SM_KV_UNLOCK, key, "v", session).accepted);
}

static uint8_t holder(const char *key)
{
    struct sm_kv_entry entry;

    return get_key(key, &entry) && entry.is_locked ? entry.session.bytes[0] : 0;
}

/* Returns the waiters as digits. */
static const char *line(const char *key)
{
    static char digits[SESSIONS + 1];
    const struct sm_root root = sm_publish(sm);
    struct sm_waiter waiter = {.position = 0};
    size_t count = 0;

    while (count < SESSIONS && sm_queue_next(&root, bytes_of(key), waiter.position, &waiter)) {
        digits[count++] = (char)('0' + waiter.session.bytes[0]);
    }
    digits[count] = '\0';
    return digits;
}

static void join_all(const char *key, const char *digits)
{
    for (; *digits != '\0'; digits++) {
        ck_assert(join(key, (uint32_t)(*digits - '0')).accepted);
    }
}

static void pass(uint64_t duration_ms)
{
    sm_now_ms += duration_ms;
    (void)expire();
}

static void reload(void)
{
    const struct sm_root root = sm_publish(sm);
    struct sm_image_reader *reader = sm_image_reader_new();
    struct sm_image_writer writer;
    struct sm *loaded = NULL;
    struct rk_buf body;
    uint8_t type = 0;

    sm_image_writer_init(&writer, &root);
    rk_buf_init(&body, SM_IMAGE_RECORD_SIZE_MAX);
    for (; sm_image_write(&writer, &body, &type); rk_buf_reset(&body)) {
        quick_assert(sm_image_read(reader, type, rk_buf_bytes(&body)) == RK_OK);
    }
    quick_assert(sm_image_finish(reader, &loaded) == RK_OK);
    rk_buf_done(&body);
    sm_image_reader_free(reader);
    sm_free(sm);
    sm = loaded;
}

START_TEST(release_hands_over_in_its_own_entry_and_keeps_the_value)
{
    const struct sm_result taken = join("k", 3);
    struct sm_kv_entry entry;

    ck_assert_uint_eq(taken.fence, taken.index);
    join_all("k", "5124");
    ck_assert_uint_eq(join("k", 1).fence, 0);
    ck_assert_str_eq(line("k"), "5124");
    release("k", 3);
    const raft_index released = last_index;
    ck_assert(get_key("k", &entry));
    ck_assert_uint_eq(holder("k"), 5);
    ck_assert_uint_eq(entry.lock_index, 2);
    ck_assert(entry.value.size == 1 && *entry.value.data == 'v');
    ck_assert_uint_eq(join("k", 5).fence, released);
    ck_assert_str_eq(line("k"), "124");
}

START_TEST(transaction_is_not_interrupted_by_a_hand_over)
{
    struct sm_kv_op op = {
        .verb = SM_KV_UNLOCK, .key = bytes_of("k"), .has_session = true, .session = id_of(1)};
    struct rk_buf ops;

    join_all("k", "12");
    rk_buf_init(&ops, SM_TXN_SIZE_MAX);
    sm_kv_op_append(&op, &ops);
    op.verb = SM_KV_LOCK;
    op.session = id_of(3);
    sm_kv_op_append(&op, &ops);
    const struct sm_command txn = {.type = SM_COMMAND_TXN,
                                   .txn = {.count = 2, .ops = rk_buf_bytes(&ops)}};
    ck_assert(sm_do(sm, ++last_index, &txn).accepted);
    rk_buf_done(&ops);
    ck_assert_uint_eq(holder("k"), 3);
    release("k", 3);
    ck_assert_uint_eq(holder("k"), 2);
}

START_TEST(queue_waits_for_the_delay_of_a_holder_that_did_not_release)
{
    create_with(7, _i == 0 ? SESSION_DELETE : SESSION_RELEASE);
    join_all("a/k", "721");
    join_all("b", "45");
    if (_i < 2) {
        destroy(7);
    } else {
        (void)(_i == 2 ? delete_key("a/k") : delete_prefix("a/"));
        ck_assert(lock_do(SM_KV_LOCK, "a/k", "", 6).accepted); /* a plain acquire does not wait */
        release("a/k", 6);
    }
    reload();
    pass(DELAY_MS - 1);
    join_all("a/k", "3");
    ck_assert_uint_eq(holder("a/k"), 0);
    pass(1);
    ck_assert_uint_eq(holder("a/k"), 2);
    ck_assert_str_eq(line("a/k"), "13");
    ck_assert_uint_eq(holder("b"), 4);
}

START_TEST(delay_after_a_deletion_outlasts_the_last_waiter)
{
    join_all("k", "12");
    (void)delete_key("k");
    (void)leave("k", 2, 2, false);
    pass(DELAY_MS - 1);
    join_all("k", "2");
    ck_assert_uint_eq(holder("k"), 0);
    pass(1);
    ck_assert_uint_eq(holder("k"), 2);
}

START_TEST(first_waiter_observes_a_delay_that_began_without_a_queue)
{
    join_all("k", "1");
    destroy(1);
    join_all("k", "32");
    pass(DELAY_MS - 1);
    ck_assert_uint_eq(holder("k"), 0);
    pass(1);
    ck_assert_uint_eq(holder("k"), 3);
}

START_TEST(write_that_precedes_a_hand_over_cannot_replace_the_holders_version)
{
    const struct sm_command rename = {.type = SM_COMMAND_KV_RENAME,
                                      .rename = {.key = bytes_of("old"), .new_key = bytes_of("k")}};
    struct sm_command put = {.type = SM_COMMAND_KV_PUT,
                             .put = {.key = bytes_of("k"), .value = bytes_of("v")}};

    (void)put_key("old", "v");
    join_all("k", "12");
    (void)delete_key("k");
    sm_now_ms += DELAY_MS;
    put.put.cas = sm_do(sm, ++last_index, _i == 0 ? &put : &rename).modify_index;
    put.put.has_cas = true;
    ck_assert_uint_eq(holder("k"), 2);
    ck_assert_int_eq(sm_do(sm, ++last_index, &put).reason, SM_STALE_INDEX);
    const struct sm_result later = put_key("k", "w");
    ck_assert_uint_eq(later.modify_index, later.index);
}

START_TEST(only_the_newest_request_ends_a_place)
{
    join_all("k", "123");
    (void)queue_do(SM_COMMAND_QUEUE_JOIN, "k", 2,
                   (struct sm_command_queue){.ticket = 20, .owner = OWNER});
    (void)queue_do(SM_COMMAND_QUEUE_JOIN, "k", 2,
                   (struct sm_command_queue){.owner = OWNER, .is_repeat = true});
    (void)leave("k", 2, 2, true);
    ck_assert_str_eq(line("k"), "23");
    (void)leave("k", 2, 20, false);
    ck_assert_str_eq(line("k"), "3");
}

START_TEST(hang_up_gives_back_only_a_lock_that_nobody_was_told_of)
{
    join_all("k", "123");
    release("k", 1);
    if (_i == 1) {
        ck_assert(lock_do(SM_KV_LOCK, "k", "v", 2).accepted);
    } else if (_i == 2) {
        ck_assert_uint_ne(
            queue_do(SM_COMMAND_QUEUE_JOIN, "k", 2, (struct sm_command_queue){.ticket = 20}).fence,
            0);
    } else if (_i == 3) {
        ck_assert_uint_ne(leave("k", 2, 20, false).fence, 0);
    }
    (void)leave("k", 2, 2, true);
    ck_assert_uint_eq(holder("k"), _i == 0 ? 3 : 2);
}

START_TEST(hand_over_skips_the_places_of_an_owner_that_fell_silent)
{
    join_all("k", "1");
    for (uint32_t session = 2; session <= 5; session++) {
        (void)queue_do(SM_COMMAND_QUEUE_JOIN, "k", session,
                       (struct sm_command_queue){.owner = session < 4 ? 1 : OWNER});
    }
    pass(SM_QUEUE_LEASE_MS - 1);
    join_all("other", "6");
    pass(1);
    release("k", 1);
    ck_assert_uint_eq(holder("k"), 4);
    ck_assert_str_eq(line("k"), "5");
}

START_TEST(busy_queue_leaves_a_gap_for_plain_acquires)
{
    const bool is_wanted = _i == 1;

    join_all("k", "1234");
    pass(SM_QUEUE_BUSY_MS);
    release("k", 1);
    ck_assert_uint_eq(holder("k"), 2);
    ck_assert(!is_wanted || !lock_do(SM_KV_LOCK, "k", "", 6).accepted);
    pass(SM_QUEUE_BUSY_MS);
    release("k", 2);
    pass((is_wanted ? SM_QUEUE_WANTED_GAP_MS : SM_QUEUE_GAP_MS) - 1);
    join_all("k", "5");
    ck_assert_uint_eq(holder("k"), 0);
    if (is_wanted) {
        ck_assert(lock_do(SM_KV_LOCK, "k", "", 6).accepted);
        release("k", 6);
    } else {
        pass(1);
    }
    ck_assert_uint_eq(holder("k"), 3);
    release("k", 3);
    ck_assert_uint_eq(holder("k"), 4);
}

START_TEST(competing_plain_clients_get_a_few_gaps_in_a_row)
{
    join_all("k", "1234");
    release("k", 1);
    pass(SM_QUEUE_BUSY_MS);
    release("k", 2);
    for (uint32_t i = 0; i < SM_QUEUE_GAPS_MAX; i++) {
        const uint8_t winner = (uint8_t)(5 + (i % 2));
        ck_assert(lock_do(SM_KV_LOCK, "k", "", winner).accepted);
        ck_assert(!lock_do(SM_KV_LOCK, "k", "", (uint8_t)(11 - winner)).accepted);
        release("k", winner);
    }
    ck_assert_uint_eq(holder("k"), 3);
    release("k", 3);
    ck_assert_uint_eq(holder("k"), 4);
}

START_TEST(two_clients_that_take_turns_leave_a_gap_too)
{
    join_all("k", "12");
    release("k", 1);
    pass(SM_QUEUE_BUSY_MS);
    join_all("k", "1");
    release("k", 2);
    ck_assert_uint_eq(holder("k"), 0);
}

START_TEST(queues_are_bounded)
{
    const uint32_t last = SM_QUEUE_LENGTH_MAX + 100;
    char key[] = "k0";

    for (uint32_t session = 100; session <= last; session++) {
        create_with(session, SESSION_RELEASE);
    }
    for (; key[1] < '0' + SM_QUEUE_PLACES_MAX / SM_QUEUE_LENGTH_MAX; key[1]++) {
        for (uint32_t session = 100; session <= last; session++) {
            quick_assert(join(key, session).accepted);
        }
        ck_assert_int_eq(join(key, 1).reason, SM_QUEUE_FULL);
    }
    ck_assert(join("k0", last).accepted);
    ck_assert_uint_ne(join("free", 1).fence, 0);
    ck_assert_int_eq(join("free", 2).reason, SM_QUEUE_FULL);
    destroy(last);
    ck_assert(join("free", 2).accepted);
    ck_assert_int_eq(join("free", last).reason, SM_SESSION_UNKNOWN);
}

START_TEST(longest_key_has_a_queue_in_an_image)
{
    static char key[RK_KEY_SIZE_MAX + 1];

    memset(key, 'k', RK_KEY_SIZE_MAX);
    join_all(key, "132");
    reload();
    release(key, 1);
    ck_assert_uint_eq(holder(key), 3);
}

START_TEST(hand_over_wakes_only_the_next_holder)
{
    struct sm_watch_set *set = sm_watch_set_new();
    struct sm_watcher watchers[2] = {{0}};
    uint8_t name[RK_UUID_SIZE + 1] = {[RK_UUID_SIZE] = 'k'};
    const struct sm_topic topic = {.kind = SM_TOPIC_ACQUIRED, .key = {name, sizeof(name)}};

    join_all("k", "123");
    struct sm_root root = sm_publish(sm);
    sm_watch_advance(set, &root);
    for (uint8_t i = 0; i < 2; i++) {
        name[0] = 2 + i;
        ck_assert(sm_watch_add(set, &topic, last_index, &watchers[i]));
    }
    for (uint8_t i = 0; i < 2; i++) {
        uint32_t budget = 100;
        release("k", 1 + i);
        root = sm_publish(sm);
        sm_watch_advance(set, &root);
        ck_assert_ptr_eq(sm_watch_next(set, &budget), &watchers[i]);
        ck_assert_ptr_null(sm_watch_next(set, &budget));
    }
    sm_watch_set_free(set);
}

START_TEST(commands_keep_their_encoding)
{
    struct sm_command command = {.type = SM_COMMAND_QUEUE_JOIN,
                                 .queue = {.key = bytes_of("k"),
                                           .session = id_of(1),
                                           .ticket = 2,
                                           .owner = 3,
                                           .flags = 4,
                                           .is_repeat = true}};
    struct rk_buf buf;

    rk_buf_init(&buf, RK_COMMAND_SIZE_MAX);
    ck_encoded(&command,
               "8201010001000000000000000000000000000000"
               "0200000000000000030000000000000004000000000000006b",
               &buf);
    command.type = SM_COMMAND_QUEUE_LEAVE;
    ck_encoded(&command,
               "8301000001000000000000000000000000000000"
               "0200000000000000030000000000000004000000000000006b",
               &buf);
    command.queue.after = 5;
    ck_encoded(&command,
               "8301020001000000000000000000000000000000"
               "02000000000000000300000000000000040000000000000005000000000000006b",
               &buf);
    rk_buf_done(&buf);
}

/* --- late copies, bodies and releases --- */

static void level_raise(uint32_t level)
{
    quick_assert(
        sm_do(sm, ++last_index,
              &(struct sm_command){.type = SM_COMMAND_FEATURE_LEVEL, .feature_level.level = level})
            .accepted);
}

static struct sm_result join_after(uint64_t ticket, raft_index after, bool is_repeat)
{
    return queue_do(SM_COMMAND_QUEUE_JOIN, "k", 1,
                    (struct sm_command_queue){
                        .ticket = ticket, .owner = OWNER, .after = after, .is_repeat = is_repeat});
}

static struct sm_result body_store(raft_index fence)
{
    return sm_do(sm, ++last_index,
                 &(struct sm_command){.type = SM_COMMAND_KV_OP,
                                      .op = {.verb = SM_KV_LOCK,
                                             .key = bytes_of("k"),
                                             .value = bytes_of("body"),
                                             .index = fence,
                                             .has_session = true,
                                             .session = id_of(1)}});
}

START_TEST(late_copy_takes_no_lock_after_a_release)
{
    const struct sm_result taken = join_after(20, 1, false);

    release("k", 1);
    reload();
    ck_assert_int_eq(join_after(10, 1, false).reason, SM_STALE_INDEX);
    ck_assert_int_eq(join_after(25, taken.index, false).reason,
                     SM_STALE_INDEX); /* an overlapping one */
    ck_assert_uint_eq(holder("k"), 0);
    ck_assert_uint_ne(join_after(30, last_index, false).fence, 0);
    const struct sm_command_queue late = {.ticket = 10, .after = 1};
    ck_assert_int_eq(queue_do(SM_COMMAND_QUEUE_LEAVE, "k", 1, late).reason, SM_STALE_INDEX);
    destroy(1);
    ck_assert_uint_eq(omap_total(sm_publish(sm).queues).count, 1); /* the owner's lease */
}
END_TEST

START_TEST(earlier_copy_neither_takes_the_place_nor_regains_it_after_false)
{
    join_all("k", "2");
    const raft_index first = join_after(10, 1, false).index;
    ck_assert(join_after(10, 1, false).accepted); /* as after an unknown outcome */
    ck_assert(join_after(20, last_index, false).accepted);
    ck_assert_int_eq(join_after(5, 1, false).reason, SM_STALE_INDEX);
    ck_assert(join_after(10, first, true).accepted);
    (void)leave("k", 1, 20, false);
    ck_assert_int_eq(join_after(10, first, true).reason, SM_STALE_INDEX);
    ck_assert_str_eq(line("k"), "");
}
END_TEST

START_TEST(failed_release_voids_a_request_that_is_on_its_way)
{
    level_raise(14 + (uint32_t)_i);
    ck_assert(!lock_do(SM_KV_UNLOCK, "k", "", 1).accepted);
    ck_assert_int_eq(join_after(10, 1, false).accepted, _i == 0);
}
END_TEST

START_TEST(body_keeps_the_grant_and_takes_no_lock)
{
    const raft_index fence = join("k", 1).fence;

    ck_assert_uint_eq(body_store(fence).fence, fence);
    reload();
    (void)leave("k", 1, 1, true);
    ck_assert_uint_eq(holder("k"), 0);
    ck_assert_int_eq(body_store(fence).reason, SM_LOCK_HELD);
    join_all("k", "1");
    ck_assert_int_eq(body_store(fence).reason, SM_LOCK_HELD);
}
END_TEST

START_TEST(release_without_a_value_keeps_one_that_no_acquire_has_stored)
{
    enum { QUEUED, ASKED_TWICE, WITH_BODY, ACQUIRED_AGAIN, LEVEL_14 };
    struct sm_kv_entry entry;

    level_raise(_i == LEVEL_14 ? 14 : 15);
    (void)put_key("k", "kept");
    const raft_index fence = join("k", 1).fence;
    if (_i == ASKED_TWICE) {
        ck_assert(join_after(10, 0, false).accepted);
    } else if (_i == WITH_BODY) {
        ck_assert(body_store(fence).accepted);
    } else if (_i == ACQUIRED_AGAIN) {
        ck_assert(lock_do(SM_KV_LOCK, "k", "own", 1).accepted);
    }
    ck_assert(lock_do(SM_KV_UNLOCK, "k", "", 1).accepted);
    ck_assert(get_key("k", &entry));
    ck_assert_uint_eq(entry.value.size, _i <= ASKED_TWICE ? 4 : 0);
}
END_TEST

/* --- random sequences --- */

static const char *const keys[] = {"a/1", "a/2", "b"};

/* What the clients of one key expect. */
struct expectation {
    char line[SESSIONS + 1];
    uint8_t holder;
    raft_index fence;
    uint64_t free_since_ms;
};

static void line_remove(struct expectation *it, uint8_t session)
{
    char *at = strchr(it->line, '0' + session);

    if (at != NULL) {
        memmove(at, at + 1, strlen(at));
    }
}

static void random_step(struct rk_prng *prng, struct expectation *all)
{
    const uint8_t session = (uint8_t)(1 + rk_prng_below(prng, SESSIONS));
    struct expectation *it = &all[rk_prng_below(prng, 3)];
    const char *key = keys[it - all];
    const uint64_t choice = rk_prng_below(prng, 20);

    if (choice < 8) {
        if (it->holder != session && strchr(it->line, '0' + session) == NULL) {
            it->line[strlen(it->line)] = (char)('0' + session);
        }
        quick_assert(join(key, session).accepted);
    } else if (choice < 12) {
        (void)lock_do(SM_KV_UNLOCK, key, "", it->holder);
    } else if (choice < 14) {
        line_remove(it, session);
        (void)leave(key, session, session, choice == 12);
    } else if (choice == 14 && lock_do(SM_KV_LOCK, key, "", session).accepted) {
        line_remove(it, session);
        it->holder = session;
    } else if (choice == 15) {
        (void)(session % 2 == 0 ? delete_key(key) : delete_prefix("a/"));
    } else if (choice == 16) {
        destroy(session);
        create_with(session, session % 2 == 0 ? SESSION_RELEASE : SESSION_DELETE);
        for (size_t i = 0; i < 3; i++) {
            line_remove(&all[i], session);
        }
    } else if (choice == 17) {
        reload();
    } else {
        pass(rk_prng_below(prng, 300));
    }
}

static void expectation_check(struct expectation *it, const char *key)
{
    const uint8_t now = holder(key);
    const struct sm_root root = sm_publish(sm);
    const struct rk_uuid id = id_of(now);

    if (now != 0 && now != it->holder) {
        quick_assert(*it->line == '0' + now);
        quick_assert(sm_lock_fence(&root, bytes_of(key), &id) > it->fence);
        line_remove(it, now);
    }
    it->holder = now;
    it->fence = now != 0 ? sm_lock_fence(&root, bytes_of(key), &id) : it->fence;
    it->free_since_ms = now != 0 || *it->line == '\0' ? sm_now_ms : it->free_since_ms;
    quick_assert(sm_now_ms - it->free_since_ms <= DELAY_MS + SM_QUEUE_WANTED_GAP_MS);
    quick_assert(strcmp(line(key), it->line) == 0);
}

START_TEST(random_clients_get_their_turns_in_order)
{
    struct expectation all[3] = {{.fence = 0}};
    struct rk_prng prng;

    rk_prng_seed(&prng, (uint64_t)_i);
    for (uint32_t step = 0; step < 2000; step++) {
        random_step(&prng, all);
        for (size_t i = 0; i < 3; i++) {
            expectation_check(&all[i], keys[i]);
        }
    }
    for (uint32_t session = 1; session <= SESSIONS; session++) {
        destroy(session);
    }
    pass(DELAY_MS + SM_QUEUE_WANTED_GAP_MS);
    ck_assert_uint_eq(omap_total(sm_publish(sm).queues).count, 1); /* the owner's lease */
}

TEST_SUITE(sm_queue)
{
    tcase_add_checked_fixture(tcase, setup, state_close);
    tcase_add_test(tcase, release_hands_over_in_its_own_entry_and_keeps_the_value);
    tcase_add_test(tcase, transaction_is_not_interrupted_by_a_hand_over);
    tcase_add_loop_test(tcase, queue_waits_for_the_delay_of_a_holder_that_did_not_release, 0, 4);
    tcase_add_test(tcase, delay_after_a_deletion_outlasts_the_last_waiter);
    tcase_add_test(tcase, first_waiter_observes_a_delay_that_began_without_a_queue);
    tcase_add_loop_test(tcase, write_that_precedes_a_hand_over_cannot_replace_the_holders_version,
                        0, 2);
    tcase_add_test(tcase, only_the_newest_request_ends_a_place);
    tcase_add_loop_test(tcase, hang_up_gives_back_only_a_lock_that_nobody_was_told_of, 0, 4);
    tcase_add_test(tcase, hand_over_skips_the_places_of_an_owner_that_fell_silent);
    tcase_add_loop_test(tcase, busy_queue_leaves_a_gap_for_plain_acquires, 0, 2);
    tcase_add_test(tcase, competing_plain_clients_get_a_few_gaps_in_a_row);
    tcase_add_test(tcase, two_clients_that_take_turns_leave_a_gap_too);
    tcase_add_test(tcase, queues_are_bounded);
    tcase_add_test(tcase, longest_key_has_a_queue_in_an_image);
    tcase_add_test(tcase, hand_over_wakes_only_the_next_holder);
    tcase_add_test(tcase, late_copy_takes_no_lock_after_a_release);
    tcase_add_test(tcase, earlier_copy_neither_takes_the_place_nor_regains_it_after_false);
    tcase_add_loop_test(tcase, failed_release_voids_a_request_that_is_on_its_way, 0, 2);
    tcase_add_test(tcase, body_keeps_the_grant_and_takes_no_lock);
    tcase_add_loop_test(tcase, release_without_a_value_keeps_one_that_no_acquire_has_stored, 0, 5);
    tcase_add_test(tcase, commands_keep_their_encoding);
    tcase_add_loop_test(tcase, random_clients_get_their_turns_in_order, 0, 8);
}
