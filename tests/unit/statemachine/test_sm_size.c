/* The size of the state as max-state-size counts it, and which commands add to it. */
#include "statemachine/size.h"

#include <stdio.h>

#include "statemachine/growth.h"
#include "support/registrations.h"
#include "support/run.h"
#include "unit/statemachine/sm_fixture.h"

enum { MANY = 5000 };

static const uint8_t zeros[RK_KEY_SIZE_MAX];
static struct rk_buf inner;
static struct registration_parts parts;

static void setup(void)
{
    state_open_timed();
    rk_buf_init(&inner, RK_COMMAND_SIZE_MAX);
    registration_parts_init(&parts);
}

static void teardown(void)
{
    sm_free(sm);
    rk_buf_done(&inner);
    registration_parts_done(&parts);
}

static uint64_t size(void)
{
    const struct sm_root root = sm_view(sm);

    return sm_size(&root);
}

static uint64_t growth(struct sm_command command)
{
    const struct sm_root root = sm_view(sm);
    struct rk_buf buf;

    rk_buf_init(&buf, RK_COMMAND_SIZE_MAX);
    sm_command_encode(&command, &buf);
    const uint64_t bytes = sm_size_growth(&root, rk_buf_bytes(&buf));
    rk_buf_done(&buf);
    return bytes;
}

static void apply(struct sm_command command)
{
    quick_assert(sm_do(sm, ++last_index, &command).accepted);
}

static struct sm_command put(const char *key, uint32_t value_size, uint64_t ttl_ms)
{
    return (struct sm_command){
        .type = ttl_ms > 0 ? SM_COMMAND_KV_PUT_TTL : SM_COMMAND_KV_PUT,
        .put = {.key = bytes_of(key), .value = {zeros, value_size}, .ttl_ms = ttl_ms}};
}

static struct sm_command removal(const char *key)
{
    return (struct sm_command){.type = SM_COMMAND_KV_DELETE, .delete.key = bytes_of(key)};
}

static struct sm_command session(enum sm_command_type type, uint32_t number)
{
    struct sm_command command = {.type = type};

    if (type == SM_COMMAND_SESSION_CREATE) {
        command.session.record = (struct session_record){.node = bytes_of("n1"), .ttl_ms = 10000};
    }
    memcpy(command.session.id.bytes, &number, sizeof(number));
    return command;
}

static struct sm_command lock(enum sm_kv_verb verb, uint32_t value_size)
{
    return (struct sm_command){.type = SM_COMMAND_KV_OP,
                               .op = {.verb = verb,
                                      .key = bytes_of("k"),
                                      .value = {zeros, value_size},
                                      .has_session = true,
                                      .session = session(SM_COMMAND_SESSION_RENEW, 1).session.id}};
}

static struct sm_command once(const char *token, struct sm_command command)
{
    rk_buf_reset(&inner);
    sm_command_encode(&command, &inner);
    return (struct sm_command){
        .type = SM_COMMAND_ONCE,
        .once = {.token = bytes_of(token), .window_ms = 1000, .command = rk_buf_bytes(&inner)}};
}

static struct sm_command registration(const char *id)
{
    struct sm_command command = {.type = SM_COMMAND_REGISTER};

    command.registration = registration_begin(&parts, "host", "10.0.0.1");
    registration_service(&parts, &command.registration, id, "web", 80);
    registration_check(&parts, &command.registration, id, id, REGISTRY_PASSING);
    return command;
}

/* Uses the buffer of `parts`, so that once() can wrap it. */
static struct sm_command txn(enum sm_kv_verb verb, const char *key)
{
    rk_buf_reset(&parts.checks);
    sm_kv_op_append(&(struct sm_kv_op){.verb = verb, .key = bytes_of(key)}, &parts.checks);
    return (struct sm_command){.type = SM_COMMAND_TXN,
                               .txn = {.count = 1, .ops = rk_buf_bytes(&parts.checks)}};
}

START_TEST(size_follows_puts_and_deletions_at_once)
{
    char key[16];

    for (uint32_t i = 0; i < MANY; i++) {
        (void)snprintf(key, sizeof(key), "%c/%04u", i % 2 == 0 ? 'a' : 'b', i);
        apply(put(key, 10, 0));
    }
    ck_assert_uint_eq(size(), MANY * omap_size_of(6, 10));
    apply(put("b/0001", 110, 0));
    ck_assert_uint_eq(size(), MANY * omap_size_of(6, 10) + 100);
    apply(removal("b/0001"));
    (void)sm_do_delete_prefix(sm, ++last_index, bytes_of("a/"));
    ck_assert_uint_eq(size(), (MANY / 2 - 1) * omap_size_of(6, 10));
}
END_TEST

/* Small items are mostly overhead. Both the size and the estimate must cover what is allocated. */
START_TEST(small_items_count_for_their_memory)
{
    uint64_t estimate = 0;
    char name[16];

    for (uint32_t i = 1; i <= 2000; i++) {
        (void)snprintf(name, sizeof(name), "%u", i);
        const struct sm_command commands[] = {put(name, 0, 0), put(name, 0, 1000),
                                              session(SM_COMMAND_SESSION_CREATE, i),
                                              registration(name), once(name, put(name, 0, 0))};
        estimate += growth(commands[_i]);
        apply(commands[_i]);
    }
    const struct sm_root root = sm_publish(sm);
    ck_assert(!sm_reclaim(sm, root.version, UINT32_MAX));
    const uint64_t history = _i == 2 || _i == 3 ? 0 : 2 * 64 * 1024;
    ck_assert_uint_ge(size(), sm_memory(sm) - history);
    ck_assert_uint_le(size(), 3 * sm_memory(sm));
    ck_assert_uint_ge(estimate, size() / 10 * 9);
}
END_TEST

START_TEST(tombstones_of_long_keys_count)
{
    static char key[RK_KEY_SIZE_MAX + 1];

    for (uint32_t i = 0; i < MANY; i++) {
        (void)snprintf(key, sizeof(key), "%0*u", (int)RK_KEY_SIZE_MAX, i);
        apply(put(key, 0, 0));
        apply(removal(key));
    }
    ck_assert_uint_eq(size(), MANY * omap_size_of(RK_KEY_SIZE_MAX, 0) - SM_SIZE_FREE_TOMBSTONES);
}
END_TEST

START_TEST(overwrite_adds_only_what_the_value_gains)
{
    apply(put("k", 10, 0));
    ck_assert_uint_eq(growth(put("k", 9, 0)), 0);
    ck_assert_uint_eq(growth(put("k", 10, 0)), 0);
    ck_assert_uint_eq(growth(put("k", 11, 0)), 1);
    ck_assert_uint_gt(growth(put("k", 10, 1000)), 0);
    apply(put("k", 10, 1000));
    ck_assert_uint_eq(growth(put("k", 10, 2000)), 0);
}
END_TEST

START_TEST(held_lock_can_be_kept_and_released)
{
    apply(session(SM_COMMAND_SESSION_CREATE, 1));
    apply(put("k", 0, 0));
    ck_assert_uint_gt(growth(lock(SM_KV_LOCK, 0)), 0);
    apply(lock(SM_KV_LOCK, 0));
    ck_assert_uint_eq(growth(lock(SM_KV_LOCK, 0)), 0);
    ck_assert_uint_eq(growth(session(SM_COMMAND_SESSION_RENEW, 1)), 0);
    ck_assert_uint_eq(growth(lock(SM_KV_UNLOCK, 1024)), 0);
    ck_assert_uint_eq(growth(lock(SM_KV_UNLOCK, 1025)), 1025);
    ck_assert_uint_eq(growth(session(SM_COMMAND_SESSION_DESTROY, 1)), 0);
}
END_TEST

START_TEST(repeated_registration_adds_nothing)
{
    apply(registration("a"));
    ck_assert_uint_eq(growth(registration("a")), 0);
    ck_assert_uint_gt(growth(registration("b")), 0);
}
END_TEST

START_TEST(transaction_adds_what_its_operations_add)
{
    apply(put("k", 100, 0));
    ck_assert_uint_eq(growth(txn(SM_KV_SET, "n")), omap_size_of(1, 0));
    ck_assert_uint_eq(growth(txn(SM_KV_SET, "k")), 0);
    ck_assert_uint_eq(growth(txn(SM_KV_GET, "k")), 0);
    ck_assert_uint_eq(growth(once("t", txn(SM_KV_DELETE_TREE, "k"))), 0);
    ck_assert_uint_gt(growth(once("t", txn(SM_KV_GET_TREE, "k"))), 100); /* the result is kept */
}
END_TEST

START_TEST(idempotency_key_blocks_neither_a_deletion_nor_a_retry)
{
    apply(once("t", put("k", 10, 0)));
    ck_assert_uint_eq(growth(once("u", removal("k"))), 0);
    apply(removal("k"));
    ck_assert_uint_eq(growth(once("t", put("k", 10, 0))), 0);
    sm_now_ms += 1000;
    apply(removal("k"));
    ck_assert_uint_gt(growth(once("t", put("k", 10, 0))), 0);
}
END_TEST

static struct sm_balance balance(struct sm_command command)
{
    const struct sm_root root = sm_view(sm);
    struct rk_buf buf;

    rk_buf_init(&buf, RK_COMMAND_SIZE_MAX);
    sm_command_encode(&command, &buf);
    const struct sm_balance result = sm_size_balance(&root, rk_buf_bytes(&buf));
    rk_buf_done(&buf);
    return result;
}

static void apply_as_predicted(struct sm_command command)
{
    const struct sm_balance it = balance(command);
    const int64_t before = (int64_t)size();

    apply(command);
    ck_assert_int_eq((int64_t)size() - before,
                     it.bytes[SM_USAGE_DATA] + it.bytes[SM_USAGE_NEW_LOCK] +
                         it.bytes[SM_USAGE_HANDOVER] + it.bytes[SM_USAGE_SERVICE]);
}

/* Every sequence of three operations on keys that overlap, of which one has a TTL and one a lock. */
START_TEST(balance_of_a_transaction_is_exact)
{
    static const struct {
        enum sm_kv_verb verb;
        const char *key;
        uint32_t size;
    } ops[] = {{SM_KV_SET, "k", 5},         {SM_KV_SET, "ka", 500},     {SM_KV_SET, "kab", 50},
               {SM_KV_SET, "z", 0},         {SM_KV_DELETE, "k", 0},     {SM_KV_DELETE, "ka", 0},
               {SM_KV_DELETE, "kab", 0},    {SM_KV_DELETE_TREE, "", 0}, {SM_KV_DELETE_TREE, "k", 0},
               {SM_KV_DELETE_TREE, "ka", 0}};
    const uint32_t count = sizeof(ops) / sizeof(ops[0]);

    apply_as_predicted(session(SM_COMMAND_SESSION_CREATE, 1));
    for (uint32_t n = 0; n < count * count * count; n++) {
        apply(txn(SM_KV_DELETE_TREE, ""));
        apply_as_predicted(lock(SM_KV_LOCK, 100));
        apply_as_predicted(put("ka", 200, 1000));
        apply(put("z", 300, 0));
        rk_buf_reset(&inner);
        for (uint32_t i = 0, rest = n; i < 3; i++, rest /= count) {
            const uint32_t at = rest % count;
            sm_kv_op_append(&(struct sm_kv_op){.verb = ops[at].verb,
                                               .key = bytes_of(ops[at].key),
                                               .value = {zeros, ops[at].size}},
                            &inner);
        }
        apply_as_predicted((struct sm_command){.type = SM_COMMAND_TXN,
                                               .txn = {.count = 3, .ops = rk_buf_bytes(&inner)}});
    }
}
END_TEST

START_TEST(rename_adds_only_what_the_name_gains)
{
    const struct sm_command rename = {.type = SM_COMMAND_KV_RENAME,
                                      .rename = {.key = bytes_of("a"), .new_key = bytes_of("bc")}};

    apply(put("a", 100, _i == 0 ? 0 : 1000));
    ck_assert_int_eq(balance(once("t", rename)).bytes[SM_USAGE_DATA], _i == 0 ? 1 : 3);
    apply_as_predicted(rename);
}
END_TEST

START_TEST(replaced_checks_pay_for_new_ones)
{
    static const char *const ids[] = {"first", "2nd", "the-third"};

    apply(registration("a"));
    apply((struct sm_command){
        .type = SM_COMMAND_DEREGISTER,
        .deregister = {.kind = REGISTRY_CHECK, .node = bytes_of("host"), .id = bytes_of("a")}});
    for (size_t i = 0; i < 3; i++) {
        struct sm_command command = registration("a");
        registration_check(&parts, &command.registration, ids[i], "a", REGISTRY_PASSING);
        command.registration.replaces_checks = true;
        command.registration.keeps_status = true;
        apply_as_predicted(command);
    }
}
END_TEST

/* Otherwise each lock handover would free quota for a new key. */
START_TEST(space_of_a_lock_is_not_freed_for_data)
{
    apply(session(SM_COMMAND_SESSION_CREATE, 1));
    apply(lock(SM_KV_LOCK, 1000));
    ck_assert_int_eq(balance(put("k", 0, 0)).bytes[SM_USAGE_HANDOVER], -1000);
    ck_assert_int_eq(balance(put("k", 0, 0)).bytes[SM_USAGE_DATA], 0);
}
END_TEST

static void overwrite_all(uint32_t value_size)
{
    char key[16];

    for (uint32_t i = 0; i < MANY; i++) {
        (void)snprintf(key, sizeof(key), "%u", i);
        apply(put(key, value_size, 0));
        quick_assert(!sm_reclaim_unpinned(sm, sm_publish(sm).version, UINT32_MAX));
    }
}

/* Without sm_reclaim_unpinned(), each write would leave about 4 KiB until the snapshot ends. */
START_TEST(pinned_root_keeps_its_own_nodes_and_no_newer_ones)
{
    overwrite_all(1);
    ck_assert(!sm_reclaim(sm, UINT64_MAX, UINT32_MAX));
    const struct sm_root pinned = sm_publish_pinned(sm);
    const uint64_t before = sm_memory(sm);

    overwrite_all(2);

    ck_assert_uint_lt(sm_memory(sm) - before, MANY * 400);
    uint32_t count = 0;
    for (struct omap_place at = omap_first_after(pinned.kv, (struct omap_cut){.side = OMAP_BEFORE});
         at.item != NULL; at = omap_next(pinned.kv, at)) {
        struct omap_entry entry;
        omap_item_read(at.item, &entry);
        count += entry.value.size == 1;
    }
    ck_assert_uint_eq(count, MANY);
}
END_TEST

TEST_SUITE(sm_size)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, size_follows_puts_and_deletions_at_once);
    tcase_add_loop_test(tcase, small_items_count_for_their_memory, 0, 5);
    tcase_add_test(tcase, tombstones_of_long_keys_count);
    tcase_add_test(tcase, overwrite_adds_only_what_the_value_gains);
    tcase_add_test(tcase, held_lock_can_be_kept_and_released);
    tcase_add_test(tcase, repeated_registration_adds_nothing);
    tcase_add_test(tcase, transaction_adds_what_its_operations_add);
    tcase_add_test(tcase, idempotency_key_blocks_neither_a_deletion_nor_a_retry);
    tcase_add_test(tcase, balance_of_a_transaction_is_exact);
    tcase_add_test(tcase, replaced_checks_pay_for_new_ones);
    tcase_add_test(tcase, space_of_a_lock_is_not_freed_for_data);
    tcase_add_loop_test(tcase, rename_adds_only_what_the_name_gains, 0, 2);
    tcase_add_test(tcase, pinned_root_keeps_its_own_nodes_and_no_newer_ones);
}
