/* The deadline index of the state machine, and the bytes and limits of the commands that expire things. */
#include <stdio.h>

#include "base/heap.h"
#include "base/le.h"
#include "statemachine/sm_internal.h"
#include "support/run.h"
#include "unit/statemachine/sm_fixture.h"

#define BYTES(text) {.data = (const uint8_t *)(text), .size = sizeof(text) - 1}

static void setup(void)
{
    sm = sm_new();
    last_index = 0;
    sm_now_ms = 1000;
}

/* Decodes a copy of the exact size, so that AddressSanitizer detects a read past its end. */
static bool decodes(const void *data, size_t size)
{
    uint8_t *copy = memcpy(rk_heap_alloc(size), data, size);
    struct sm_command command;
    const enum rk_status status =
        sm_command_decode((struct rk_bytes){.data = copy, .size = (uint32_t)size}, &command);

    rk_heap_free(copy);
    return status == RK_OK;
}

/* clang-format off */
#define U64(low) low "\0\0\0\0\0\0\0"
#define PUT(size) size "\0\0\0" "\1\0\0\0" U64("\0") U64("\0")

static const struct {
    enum sm_command_type type;
    struct rk_bytes body; /* after the four bytes of the head */
    const char *shown;
} commands[] = {
    {SM_COMMAND_EXPIRE, BYTES("\0\0\0\0" U64("\7")), "\"term\":7,\"count\":0"},
    {SM_COMMAND_EXPIRE, BYTES("\1\0\0\0" U64("\7") "0123456789abcdef" U64("\5")), "\"count\":1"},
    {SM_COMMAND_EXPIRE_KEYS, BYTES("\0\0\0\0" U64("\7")), "\"term\":7,\"count\":0"},
    {SM_COMMAND_EXPIRE_KEYS, BYTES("\2\0\0\0" U64("\7") "\1\0\0\0" U64("\5") "a" "\2\0\0\0" U64("\6") "bc"),
     "\"count\":2"},
    {SM_COMMAND_KV_PUT_TTL, BYTES(PUT("\1") U64("\1") "kv"), "\"ttl_ms\":1}"},
    {SM_COMMAND_SESSION_PAUSE, BYTES(U64("\11") "0123456789abcdef" "fedcba9876543210"), "\"duration_ms\":9"},
    {SM_COMMAND_TTL_CLOCK, BYTES(U64("\11")), "\"elapsed_ms\":9"},
    {SM_COMMAND_REMOVAL_CLOCK, BYTES(U64("\4") U64("\3") U64("\2") U64("\1")),
     "\"elapsed_ms\":4,\"instances_ms\":3,\"hosts_ms\":2,\"outage_ms\":1"},
};
/* clang-format on */

START_TEST(command_has_exactly_these_bytes)
{
    uint8_t data[128] = {(uint8_t)commands[_i].type, 1};
    const struct rk_bytes bytes = {.data = data, .size = 4 + commands[_i].body.size};
    struct sm_command command;
    struct rk_json json;
    struct rk_buf buf;

    rk_bytes_copy(data + 4, commands[_i].body);
    for (size_t size = 1; size <= bytes.size + 1; size++) {
        ck_assert(decodes(data, size) == (size == bytes.size));
    }
    ck_assert_int_eq(sm_command_decode(bytes, &command), RK_OK);
    rk_buf_init(&buf, 1024);
    sm_command_encode(&command, &buf);
    ck_assert_int_eq(omap_bytes_compare(rk_buf_bytes(&buf), bytes), 0);
    rk_buf_reset(&buf);
    rk_json_init(&json, &buf, false);
    sm_command_show(bytes, &json);
    rk_buf_append_byte(&buf, '\0');
    ck_assert_msg(strstr((const char *)buf.data, commands[_i].shown) != NULL, "%s", buf.data);
    rk_buf_done(&buf);
}
END_TEST

static bool expiry_decodes(enum sm_command_type type, uint32_t count, uint32_t key_size)
{
    static uint8_t data[16384];
    const size_t item_size = type == SM_COMMAND_EXPIRE ? RK_UUID_SIZE + 8 : 12 + key_size;

    memset(data, 0, sizeof(data));
    data[0] = (uint8_t)type;
    data[1] = 1;
    rk_le_put_u32(data + 4, count);
    for (size_t i = 0; i < count; i++) {
        rk_le_put_u32(data + 16 + i * item_size, key_size);
    }
    return decodes(data, 16 + count * item_size);
}

static bool ttl_decodes(uint64_t ttl_ms)
{
    uint8_t data[] = "?\1\0\0" PUT("\1") U64("\0") "kv";

    data[0] = SM_COMMAND_KV_PUT_TTL;
    rk_le_put_u64(data + 28, ttl_ms);
    return decodes(data, sizeof(data) - 1);
}

START_TEST(counts_sizes_and_ttls_are_limited)
{
    ck_assert(expiry_decodes(SM_COMMAND_EXPIRE, SM_EXPIRE_ITEMS_MAX, 0));
    ck_assert(!expiry_decodes(SM_COMMAND_EXPIRE, SM_EXPIRE_ITEMS_MAX + 1, 0));
    ck_assert(expiry_decodes(SM_COMMAND_EXPIRE_KEYS, SM_EXPIRE_KEYS_MAX, 1));
    ck_assert(!expiry_decodes(SM_COMMAND_EXPIRE_KEYS, SM_EXPIRE_KEYS_MAX + 1, 1));
    ck_assert(expiry_decodes(SM_COMMAND_EXPIRE_KEYS, 1, RK_KEY_SIZE_MAX));
    ck_assert(!expiry_decodes(SM_COMMAND_EXPIRE_KEYS, 1, RK_KEY_SIZE_MAX + 1));
    ck_assert(!expiry_decodes(SM_COMMAND_EXPIRE_KEYS, 1, 0));
    ck_assert(ttl_decodes(SM_KEY_TTL_MS_MAX));
    ck_assert(!ttl_decodes(SM_KEY_TTL_MS_MAX + 1) && !ttl_decodes(0));
}
END_TEST

static void deadline_add(enum sm_deadline_kind kind, uint64_t time_ms)
{
    sm_deadline_follow(sm, kind, &(struct omap_entry){.key = bytes_of("name"), .flags = time_ms});
}

START_TEST(deadlines_are_ordered_by_every_bit_of_their_time)
{
    struct sm_deadline deadline;

    deadline_add(SM_DEADLINE_KEY, 5);
    deadline_add(SM_DEADLINE_SESSION, 0); /* never */
    for (int bit = 63; bit >= 0; bit--) {
        deadline_add(SM_DEADLINE_SESSION, UINT64_C(1) << bit);
    }
    ck_assert(sm_deadline_first(sm, SM_DEADLINE_SESSION, &deadline));
    for (int bit = 0; bit < 64; bit++) {
        ck_assert_uint_eq(deadline.time_ms, UINT64_C(1) << bit);
        ck_assert(sm_deadline_next(sm, &deadline, &deadline) == (bit < 63));
    }
}
END_TEST

START_TEST(lock_delays_and_idempotency_keys_are_swept_one_second_late)
{
    deadline_add(_i == 0 ? SM_DEADLINE_DELAY : SM_DEADLINE_TOKEN, 5000);
    ck_assert_uint_eq(sm_next_deadline_ms(sm), 6000);
}
END_TEST

static void put_numbered(const char *prefix, uint32_t number, uint64_t ttl_ms)
{
    char key[64];

    (void)snprintf(key, sizeof(key), "%s%05u", prefix, number);
    (void)sm_do(sm, ++last_index,
                &(struct sm_command){.type = ttl_ms > 0 ? SM_COMMAND_KV_PUT_TTL : SM_COMMAND_KV_PUT,
                                     .put = {.key = bytes_of(key), .ttl_ms = ttl_ms}});
}

static void put_keys(const char *prefix, uint32_t count, uint64_t ttl_ms)
{
    for (uint32_t i = 0; i < count; i++) {
        put_numbered(prefix, i, ttl_ms);
    }
}

static uint64_t obsolete_count(void)
{
    return omap_total(sm->deadlines.root).count - omap_total(sm->ttls.root).count;
}

static struct sm_command expire_now(void)
{
    const struct sm_place now = {.term = 1, .time_ms = sm_now_ms};
    struct sm_command command;
    struct rk_buf items;

    rk_buf_init(&items, RK_COMMAND_SIZE_MAX / 2);
    ck_assert(sm_find_expired(sm, &now, &items, &command));
    (void)sm_do(sm, ++last_index, &command);
    rk_buf_done(&items);
    return command;
}

START_TEST(each_command_removes_at_most_512_obsolete_deadlines_from_the_front)
{
    put_keys("gone/", 2000, 100);
    put_numbered("kept/", 0, 9000);
    (void)sm_do_delete_prefix(sm, ++last_index, bytes_of("gone/"));
    ck_assert_uint_eq(obsolete_count(), 2000 - 512);
    (void)sm_do_delete_prefix(sm, ++last_index, bytes_of("none/"));
    ck_assert_uint_eq(obsolete_count(), 2000 - 512);
    put_numbered("kept/", 0, 0);
    ck_assert_uint_eq(obsolete_count(), 2000 - 2 * 512);
    sm_now_ms += 100;
    ck_assert_uint_eq(expire_now().expire.count, 0);
    ck_assert_uint_eq(obsolete_count(), 2000 - 3 * 512);
}
END_TEST

START_TEST(each_new_ttl_examines_eight_deadlines_in_a_cycle)
{
    put_numbered("first/", 0, 1);
    put_keys("gone/", 20, 100);
    (void)sm_do_delete_prefix(sm, ++last_index, bytes_of("gone/"));
    put_numbered("last/", 0, 9000);
    ck_assert_uint_eq(obsolete_count(), 20 - 7);
    put_numbered("last/", 1, 9000);
    ck_assert_uint_eq(obsolete_count(), 20 - 15);
    put_numbered("last/", 2, 9000);
    ck_assert_uint_eq(obsolete_count(), 0);

    put_keys("early/", 10, 50);
    (void)sm_do_delete_prefix(sm, ++last_index, bytes_of("early/"));
    put_numbered("last/", 3, 9000); /* four to the end, one step to wrap around, and "first/" */
    ck_assert_uint_eq(obsolete_count(), 10 - 2);
}
END_TEST

START_TEST(expiry_stops_at_64_kib_of_keys)
{
    char prefix[256] = "";
    char key[256];

    memset(prefix, 'k', 256 - 12 - 5); /* items of 256 bytes */
    for (uint32_t i = 0; i < 300; i++) {
        (void)snprintf(key, sizeof(key), "%.239s%05u", prefix, i);
        (void)sm_do(sm, ++last_index,
                    &(struct sm_command){.type = SM_COMMAND_KV_PUT_TTL,
                                         .put = {.key = bytes_of(key), .ttl_ms = 1}});
    }
    sm_now_ms++;
    ck_assert_uint_eq(expire_now().expire.count, 256);
}
END_TEST

static const struct {
    uint64_t ttl_ms;
    const char *old_value;
    const char *value;
    uint64_t flags;
    bool is_change;
} sets[] = {
    {0, "ab", "ab", 0, false}, {0, "", "", 0, false},   {1, "ab", "ab", 0, true},
    {0, "a", "b", 0, true},    {0, "ab", "a", 0, true}, {0, "ab", "ab", 1, true},
};

/* The validation of a transaction has to predict the index that its application will assign. */
START_TEST(set_changes_the_index_only_with_the_value_the_flags_or_the_ttl)
{
    const struct rk_bytes key = bytes_of("key");
    const struct sm_kv_op set = {
        .verb = SM_KV_SET, .key = key, .value = bytes_of(sets[_i].value), .flags = sets[_i].flags};
    const raft_index expected = sets[_i].is_change ? 2 : 1;
    struct rk_buf ops;

    (void)sm_do(
        sm, 1,
        &(struct sm_command){
            .type = sets[_i].ttl_ms > 0 ? SM_COMMAND_KV_PUT_TTL : SM_COMMAND_KV_PUT,
            .put = {.key = key, .value = bytes_of(sets[_i].old_value), .ttl_ms = sets[_i].ttl_ms}});
    rk_buf_init(&ops, 256);
    sm_kv_op_append(&set, &ops);
    sm_kv_op_append(&(struct sm_kv_op){.verb = SM_KV_CHECK_INDEX, .key = key, .index = expected},
                    &ops);
    const struct sm_command txn = {.type = SM_COMMAND_TXN,
                                   .txn = {.count = 2, .ops = rk_buf_bytes(&ops)}};
    ck_assert(sm_do(sm, 2, &txn).accepted);
    ck_assert_uint_eq(omap_total(sm->kv.root).index_max, expected);
    rk_buf_done(&ops);
}
END_TEST

START_TEST(session_expires_before_a_key_with_the_same_deadline)
{
    const struct sm_command create = {
        .type = SM_COMMAND_SESSION_CREATE,
        .session = {.id = {{1}},
                    .record = {.behavior = SESSION_RELEASE, .node = bytes_of("n"), .ttl_ms = 50}}};

    put_numbered("key", 0, 100);
    (void)sm_do(sm, ++last_index, &create);
    sm_now_ms += 100;
    ck_assert_int_eq(expire_now().type, SM_COMMAND_EXPIRE);
    ck_assert_int_eq(expire_now().type, SM_COMMAND_EXPIRE_KEYS);
}
END_TEST

TEST_SUITE(sm_deadlines)
{
    tcase_add_checked_fixture(tcase, setup, state_close);
    tcase_add_loop_test(tcase, command_has_exactly_these_bytes, 0,
                        sizeof(commands) / sizeof(commands[0]));
    tcase_add_test(tcase, counts_sizes_and_ttls_are_limited);
    tcase_add_test(tcase, deadlines_are_ordered_by_every_bit_of_their_time);
    tcase_add_loop_test(tcase, lock_delays_and_idempotency_keys_are_swept_one_second_late, 0, 2);
    tcase_add_test(tcase, each_command_removes_at_most_512_obsolete_deadlines_from_the_front);
    tcase_add_test(tcase, each_new_ttl_examines_eight_deadlines_in_a_cycle);
    tcase_add_test(tcase, expiry_stops_at_64_kib_of_keys);
    tcase_add_loop_test(tcase, set_changes_the_index_only_with_the_value_the_flags_or_the_ttl, 0,
                        sizeof(sets) / sizeof(sets[0]));
    tcase_add_test(tcase, session_expires_before_a_key_with_the_same_deadline);
}
