/* The quotas of folders in the state machine. The integration test quotas_limit_folders covers reverts, queues and restores. */
#include "base/array.h"
#include "base/prng.h"
#include "registry/registry.h"
#include "support/run.h"
#include "support/sm_commands.h"

static const uint8_t zeros[2000];
static struct sm *sm;
static raft_index last;

static void setup(void)
{
    sm = sm_new();
    last = 0;
}

static void teardown(void)
{
    sm_free(sm);
}

static enum sm_reason apply(struct sm_command command)
{
    return sm_do(sm, ++last, &command).reason;
}

static enum sm_reason limit(const char *prefix, uint64_t max_size, uint64_t max_keys)
{
    return apply((struct sm_command){
        .type = (max_size | max_keys) != 0 ? SM_COMMAND_QUOTA_SET : SM_COMMAND_QUOTA_DELETE,
        .quota = {.prefix = bytes_of(prefix), .max_size = max_size, .max_keys = max_keys}});
}

static struct sm_command put(const char *key, uint32_t size)
{
    return (struct sm_command){.type = SM_COMMAND_KV_PUT,
                               .put = {.key = bytes_of(key), .value = {zeros, size}}};
}

static struct sm_kv_op op_of(enum sm_kv_verb verb, const char *key, uint32_t size)
{
    return (struct sm_kv_op){.verb = verb,
                             .key = bytes_of(key),
                             .value = {zeros, size},
                             .has_session = verb == SM_KV_LOCK || verb == SM_KV_UNLOCK,
                             .session = {{1}}};
}

static enum sm_reason lock(enum sm_kv_verb verb, const char *key, uint32_t size)
{
    return apply((struct sm_command){.type = SM_COMMAND_KV_OP, .op = op_of(verb, key, size)});
}

static enum sm_reason rename_key(const char *from, const char *to)
{
    return apply((struct sm_command){.type = SM_COMMAND_KV_RENAME,
                                     .rename = {.key = bytes_of(from), .new_key = bytes_of(to)}});
}

static enum sm_reason txn_in(struct sm *target, const struct sm_kv_op *ops, uint32_t count)
{
    struct rk_buf buf;

    rk_buf_init(&buf, RK_COMMAND_SIZE_MAX);
    for (uint32_t i = 0; i < count; i++) {
        sm_kv_op_append(&ops[i], &buf);
    }
    const struct sm_command command = {.type = SM_COMMAND_TXN,
                                       .txn = {.count = count, .ops = rk_buf_bytes(&buf)}};
    const enum sm_reason reason = sm_do(target, ++last, &command).reason;
    rk_buf_done(&buf);
    return reason;
}

static void session_create(void)
{
    ck_assert_int_eq(
        apply((struct sm_command){.type = SM_COMMAND_SESSION_CREATE,
                                  .session = {.id = {{1}}, .record.node = bytes_of("n1")}}),
        SM_DONE);
}

static struct omap_total total_of(const struct sm *of, const char *prefix)
{
    return omap_prefix_total(sm_view(of).kv, bytes_of(prefix));
}

START_TEST(commands_have_a_fixed_encoding)
{
    struct sm_command command = {
        .type = SM_COMMAND_QUOTA_SET,
        .quota = {.prefix = bytes_of("a/"), .max_size = 0x102, .max_keys = 3}};
    struct rk_buf buf;

    rk_buf_init(&buf, RK_COMMAND_SIZE_MAX);
    ck_encoded(&command, "8d01000002010000000000000300000000000000612f", &buf);
    ck_assert_int_eq(sm_command_decode(rk_buf_bytes(&buf), &command), RK_OK);
    ck_assert(command.quota.max_size == 0x102 && command.quota.max_keys == 3);
    buf.data[buf.size - 1] = 'b';
    ck_assert_int_eq(sm_command_decode(rk_buf_bytes(&buf), &command), RK_CORRUPT);

    command = (struct sm_command){.type = SM_COMMAND_QUOTA_DELETE, .quota.prefix = bytes_of("a/")};
    ck_encoded(&command, "8e01000000000000000000000000000000000000612f", &buf);
    buf.data[0] = SM_COMMAND_QUOTA_SET; /* without a limit */
    ck_assert_int_eq(sm_command_decode(rk_buf_bytes(&buf), &command), RK_CORRUPT);

    command = put("a", 0);
    command.put.is_hotfix = true;
    ck_encoded(&command, "0101020001000000000000000000000000000000000000000000000061", &buf);
    rk_buf_done(&buf);
}
END_TEST

START_TEST(row_needs_a_folder_and_a_limit)
{
    uint8_t value[QUOTA_ROW_VALUE_SIZE] = {1};
    struct omap_entry row = {.key = bytes_of("xqa/"), .value = {value, sizeof(value)}};

    ck_assert(registry_row_is_legal(&row));
    row.key.size -= _i == 0;
    row.value.size -= _i == 1;
    value[0] = _i != 2;
    value[7] = _i == 3;
    ck_assert(!registry_row_is_legal(&row));
}
END_TEST

START_TEST(omitted_limit_is_kept)
{
    struct sm_quota quota;

    ck_assert_int_eq(limit("a/", 7, 7), SM_DONE);
    ck_assert_int_eq(limit("a/b/", 0, SM_QUOTA_KEPT), SM_KEY_MISSING);
    ck_assert_int_eq(limit("a/b/", 500, SM_QUOTA_KEPT), SM_DONE);
    ck_assert_int_eq(limit("a/b/", SM_QUOTA_KEPT, 3), SM_DONE);
    ck_assert(sm_quota_above(sm_view(sm).registry.rows, bytes_of("a/b/"), &quota));
    ck_assert(quota.max_size == 500 && quota.max_keys == 3);
    ck_assert_int_eq(limit("a/b/", 0, SM_QUOTA_KEPT), SM_DONE);
    ck_assert_int_eq(limit("a/b/", SM_QUOTA_KEPT, 0), SM_KEY_MISSING);
}
END_TEST

START_TEST(folder_fills_to_the_byte)
{
    ck_assert_int_eq(limit("a/", 183, 0), SM_DONE);
    ck_assert_int_eq(apply(put("a/1", 101)), SM_QUOTA_EXCEEDED);
    ck_assert_uint_eq(total_of(sm, "").count, 0);
    ck_assert_int_eq(apply(put("a/1", 100)), SM_DONE);
    ck_assert_int_eq(apply(put("ab/1", 1000)), SM_DONE);
    ck_assert_int_eq(limit("a/", 0, 0), SM_DONE);
    ck_assert_int_eq(apply(put("a/1", 101)), SM_DONE);
    ck_assert_int_eq(limit("a/", 0, 0), SM_KEY_MISSING);
}
END_TEST

START_TEST(folder_above_its_quota_accepts_what_does_not_grow_it)
{
    session_create();
    ck_assert_int_eq(apply(put("a/1", 1000)), SM_DONE);
    ck_assert_int_eq(lock(SM_KV_LOCK, "a/lock", 0), SM_DONE);
    ck_assert_int_eq(limit("a/", 100, 1), SM_DONE);
    ck_assert_int_eq(apply(put("a/1", 999)), SM_DONE);
    ck_assert_int_eq(apply(put("a/1", 1000)), SM_QUOTA_EXCEEDED);
    ck_assert_int_eq(rename_key("a/1", "a/2"), SM_DONE);
    ck_assert_int_eq(rename_key("a/2", "a/22"), SM_QUOTA_EXCEEDED);
    ck_assert_int_eq(lock(SM_KV_UNLOCK, "a/lock", 1025), SM_QUOTA_EXCEEDED);
    ck_assert_int_eq(lock(SM_KV_UNLOCK, "a/lock", 1024), SM_DONE);
    ck_assert_int_eq(lock(SM_KV_LOCK, "a/lock", 1024), SM_DONE);
    ck_assert_int_eq(rename_key("a/2", "b/2"), SM_DONE);
    ck_assert_int_eq(rename_key("b/2", "a/2"), SM_QUOTA_EXCEEDED);
}
END_TEST

START_TEST(failed_condition_is_reported_before_the_quota)
{
    const struct sm_kv_op ops[] = {op_of(SM_KV_SET, "a/1", 0), op_of(SM_KV_GET, "missing", 0)};
    struct sm_command command = put("a/1", 0);

    ck_assert_int_eq(limit("a/", 1, 0), SM_DONE);
    command.put.has_cas = true;
    ck_assert_int_eq(apply(command), SM_QUOTA_EXCEEDED);
    command.put.cas = 7;
    ck_assert_int_eq(apply(command), SM_STALE_INDEX);
    ck_assert_int_eq(txn_in(sm, ops, 2), SM_ROLLED_BACK);
    ck_assert_int_eq(lock(SM_KV_LOCK, "a/1", 0), SM_SESSION_UNKNOWN);
}
END_TEST

START_TEST(hotfix_and_acquire_get_a_tenth_more)
{
    session_create();
    ck_assert_int_eq(limit("a/", 1000, 0), SM_DONE);
    for (uint32_t size = 1101; size >= 1100; size--) {
        const struct sm_kv_op op = op_of(SM_KV_LOCK, "a/1", size - 83);
        struct sm_command hotfix = put("a/1", size - 83);
        hotfix.put.is_hotfix = true;
        const enum sm_reason reason = _i == 0   ? apply(hotfix)
                                      : _i == 1 ? lock(SM_KV_LOCK, "a/1", size - 83)
                                                : txn_in(sm, &op, 1);
        ck_assert_int_eq(reason, size == 1100 ? SM_DONE : SM_QUOTA_EXCEEDED);
    }
}
END_TEST

START_TEST(margin_of_a_lowered_quota_begins_at_the_use_that_it_found)
{
    ck_assert_int_eq(apply(put("a/1", 1000 - 83)), SM_DONE);
    ck_assert_int_eq(limit("a/", 100, 0), SM_DONE);
    for (uint32_t size = 1050; size <= 1150; size += 50) {
        struct sm_command hotfix = put("a/1", size - 83);
        ck_assert_int_eq(apply(hotfix), SM_QUOTA_EXCEEDED);
        hotfix.put.is_hotfix = true;
        ck_assert_int_eq(apply(hotfix), size <= 1100 ? SM_DONE : SM_QUOTA_EXCEEDED);
        /* A pipeline that repeats the quota must not move the margin. */
        ck_assert_int_eq(limit("a/", 100, 0), SM_DONE);
    }
}
END_TEST

START_TEST(consul_semaphore_gets_the_margin_of_an_acquire)
{
    ck_assert_int_eq(limit("a/", 1000, 0), SM_DONE);
    for (uint32_t size = 1101; size >= 1100; size--) {
        struct sm_command holders = put("a/.lock", size - 87);
        holders.put.flags = UINT64_C(0xe0f69a2baa414de0);
        ck_assert_int_eq(apply(holders), size == 1100 ? SM_DONE : SM_QUOTA_EXCEEDED);
    }
}
END_TEST

START_TEST(lock_lends_its_margin_to_no_other_operation)
{
    const struct sm_kv_op ops[] = {op_of(SM_KV_LOCK, "a/1", 0), op_of(SM_KV_SET, "a/2", 900)};

    session_create();
    ck_assert_int_eq(limit("a/", 1000, 0), SM_DONE);
    ck_assert_int_eq(txn_in(sm, ops, 2), SM_QUOTA_EXCEEDED);
}
END_TEST

START_TEST(release_that_refills_its_key_earns_no_room)
{
    const struct sm_kv_op ops[] = {op_of(SM_KV_LOCK, "a/1", 0), op_of(SM_KV_UNLOCK, "a/1", 900),
                                   op_of(SM_KV_SET, "a/2", 500)};

    session_create();
    ck_assert_int_eq(limit("a/", 1000, 0), SM_DONE);
    ck_assert_int_eq(apply(put("a/1", 900)), SM_DONE);
    ck_assert_int_eq(txn_in(sm, ops, 3), SM_QUOTA_EXCEEDED);
}
END_TEST

START_TEST(number_of_quotas_is_bounded)
{
    char prefix[16];

    for (uint32_t i = 0; i <= SM_QUOTAS_MAX; i++) {
        (void)snprintf(prefix, sizeof(prefix), "%u/", i);
        ck_assert_int_eq(limit(prefix, 1, 0), i < SM_QUOTAS_MAX ? SM_DONE : SM_TOO_MANY_SERVICES);
    }
    ck_assert_int_eq(limit("0/", 2, 0), SM_DONE);
}
END_TEST

static const char *const folders[] = {"a/", "a/a/", "a/a/a/", "a/b/", "b/"};
static const char *const keys[] = {"a",    "a/",    "a/1",     "a/a/1", "a/a/2", "a/a/a/1",
                                   "a/a0", "a/b/1", "a/b/c/1", "a/c/1", "b/1",   "c/1"};

static struct sm_kv_op op_draw(struct rk_prng *prng)
{
    static const char *const trees[] = {"", "a", "a/a", "a/a/", "a/a/a/", "a/b/c", "b/"};
    const uint64_t dice = rk_prng_next(prng) % 10;
    const char *key = keys[rk_prng_next(prng) % RK_COUNT_OF(keys)];

    if (dice == 0) {
        return op_of(SM_KV_DELETE_TREE, trees[rk_prng_next(prng) % RK_COUNT_OF(trees)], 0);
    }
    return dice < 3 ? op_of(SM_KV_DELETE, key, 0)
                    : op_of(SM_KV_SET, key, (uint32_t)(rk_prng_next(prng) % 200));
}

/* Returns a state machine with the keys of `sm`, but without its quotas. */
static struct sm *twin_new(void)
{
    const struct sm_root root = sm_view(sm);
    struct sm *twin = sm_new();
    struct sm_kv_entry entry;

    for (size_t i = 0; i < RK_COUNT_OF(keys); i++) {
        if (sm_kv_get(&root, bytes_of(keys[i]), &entry)) {
            (void)sm_do_put(twin, ++last,
                            &(struct sm_command_put){.key = entry.key, .value = entry.value});
        }
    }
    return twin;
}

START_TEST(transaction_is_refused_exactly_if_its_net_effect_exceeds_a_quota)
{
    uint64_t limits[RK_COUNT_OF(folders)][2] = {{0}};
    struct sm_kv_op ops[6];
    struct rk_prng prng;
    uint32_t refused_count = 0;

    rk_prng_seed(&prng, 1);
    for (uint32_t round = 0; round < 3000; round++) {
        const uint32_t count = 1 + round % RK_COUNT_OF(ops);
        struct sm *twin = twin_new();
        bool exceeds = false;
        uint64_t *changed = limits[round % RK_COUNT_OF(folders)];
        changed[0] = rk_prng_next(&prng) % 6 * 250;
        changed[1] = rk_prng_next(&prng) % 7;
        (void)limit(folders[round % RK_COUNT_OF(folders)], changed[0], changed[1]);
        for (uint32_t i = 0; i < count; i++) {
            ops[i] = op_draw(&prng);
        }
        quick_assert(txn_in(twin, ops, count) == SM_DONE);
        for (size_t i = 0; i < RK_COUNT_OF(folders); i++) {
            const struct omap_total before = total_of(sm, folders[i]);
            const struct omap_total after = total_of(twin, folders[i]);
            exceeds |= limits[i][0] > 0 && after.size > limits[i][0] && after.size > before.size;
            exceeds |= limits[i][1] > 0 && after.count > limits[i][1] && after.count > before.count;
        }
        const uint64_t size = total_of(exceeds ? sm : twin, "").size;
        quick_assert(txn_in(sm, ops, count) == (exceeds ? SM_QUOTA_EXCEEDED : SM_DONE));
        quick_assert(total_of(sm, "").size == size);
        refused_count += exceeds;
        sm_free(twin);
    }
    ck_assert_msg(refused_count > 300 && refused_count < 2700, "%u were refused", refused_count);
}
END_TEST

TEST_SUITE(sm_quotas)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, commands_have_a_fixed_encoding);
    tcase_add_loop_test(tcase, row_needs_a_folder_and_a_limit, 0, 4);
    tcase_add_test(tcase, omitted_limit_is_kept);
    tcase_add_test(tcase, folder_fills_to_the_byte);
    tcase_add_test(tcase, folder_above_its_quota_accepts_what_does_not_grow_it);
    tcase_add_test(tcase, failed_condition_is_reported_before_the_quota);
    tcase_add_loop_test(tcase, hotfix_and_acquire_get_a_tenth_more, 0, 3);
    tcase_add_test(tcase, margin_of_a_lowered_quota_begins_at_the_use_that_it_found);
    tcase_add_test(tcase, consul_semaphore_gets_the_margin_of_an_acquire);
    tcase_add_test(tcase, lock_lends_its_margin_to_no_other_operation);
    tcase_add_test(tcase, release_that_refills_its_key_earns_no_room);
    tcase_add_test(tcase, number_of_quotas_is_bounded);
    tcase_add_test(tcase, transaction_is_refused_exactly_if_its_net_effect_exceeds_a_quota);
}
