/* Records of state.bin that Consul 1.7 does not write: those of later versions, and invalid ones. */
#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "backup/consul_state.h"
#include "base/buf.h"
#include "support/run.h"

/* In these strings, \2xx starts a map (\200), an array (\220) or a string (\240) of a small size. */
#define BYTES(text) {(const uint8_t *)(text), sizeof(text) - 1}
#define KEY_RECORD  "\002\201\243Key\241k"
#define TOKEN(time) BYTES("\021\202\250SecretID\241s\252CreateTime" time)

static struct rk_buf state;
static size_t state_offset;
static struct rk_buf seen;
static struct consul_snapshot_summary summary;
static char message[CONSUL_SNAPSHOT_MESSAGE_SIZE];

static void setup(void)
{
    rk_buf_init(&state, SIZE_MAX);
    rk_buf_init(&seen, SIZE_MAX);
    state_offset = 0;
    rk_buf_append_text(&state, "\201\251LastIndex\007");
}

static void teardown(void)
{
    rk_buf_done(&state);
    rk_buf_done(&seen);
}

static enum rk_status read_state(void *context, uint8_t *to, size_t size, size_t *ret_size)
{
    (void)context;
    *ret_size = rk_buf_read(&state, &state_offset, to, size);
    return RK_OK;
}

static enum rk_status note_key(void *context, const struct consul_key *key)
{
    (void)context;
    rk_buf_append(&seen, key->key.data, key->key.size);
    rk_buf_append(&seen, key->value.data, key->value.size);
    return RK_OK;
}

static enum rk_status note_object(void *context, enum consul_object_kind kind, json_t *object)
{
    char *text = json_dumps(object, JSON_COMPACT | JSON_ENSURE_ASCII);

    (void)context;
    (void)kind;
    rk_buf_append_text(&seen, text);
    free(text);
    return RK_OK;
}

static enum rk_status note_other(void *context, const struct consul_other *other)
{
    (void)context;
    rk_buf_append_u64(&seen, other->type);
    rk_buf_append_text(&seen, other->name);
    return RK_OK;
}

static enum rk_status read_with(struct rk_bytes records)
{
    static const struct consul_snapshot_visitor visitor = {NULL, note_key, note_object, note_other};

    rk_buf_append(&state, records.data, records.size);
    const enum rk_status status = consul_state_read(read_state, NULL, &visitor, &summary, message);
    rk_buf_append_byte(&seen, '\0');
    return status;
}

static const struct {
    struct rk_bytes records;
    const char *expected;
} valid[] = {
    {BYTES(""), ""},
    {BYTES("\002\203\243Key\331\001k\245Value\304\001v\243New\221\324\005x"), "kv"},
    {BYTES("\005\201\243Key\241k"), "5tombstone"},
    {BYTES("\052\243abc" KEY_RECORD), "42resourcek"},
    {BYTES("\143\334\000\013\300\303\377\312abcd\317abcdefgh\321ab\330\001abcdefghijklmnop"
           "\307\001\001a\305\000\001a\333\000\000\000\001a\336\000\001\001\002" KEY_RECORD),
     "99unknown recordk"},
    {TOKEN("\326\377\145\123\361\000"), "\"CreateTime\":\"2023-11-14T22:13:20Z\""},
    {TOKEN("\250\167\065\224\000\145\123\361\000"), "\"2023-11-14T22:13:20.5Z\""},
    {TOKEN("\307\014\377\000\000\000\001\377\377\377\377\377\377\377\377"),
     "\"1969-12-31T23:59:59.000000001Z\""},
    {TOKEN("\304\020\002\000\000\000\016\334\345\350\000\000\000\000\000\000\074\001"),
     "\"2023-11-14T22:13:20Z\""},
    {TOKEN("\300"), "{\"SecretID\":\"s\"}"},
    {BYTES("\033\202\244Name\241m\253MaxTokenTTL\317\000\000\000\015\370\107\130\000"),
     "{\"Name\":\"m\",\"MaxTokenTTL\":\"1m0s\"}"},
    {BYTES("\033\202\244Name\241m\253MaxTokenTTL\005"), "\"MaxTokenTTL\":\"5ns\""},
    {BYTES("\000\202\244Node\242n\377\250PeerName\241p"),
     "{\"Node\":\"n\\uFFFD\",\"PeerName\":\"p\"}"},
    {BYTES("\007\204\242ID\241q\001\002\241a\324\005x\241b\312\177\300\000\000"),
     "{\"ID\":\"q\",\"a\":null,\"b\":null}"},
};

START_TEST(encodings_and_members_of_later_versions_are_read)
{
    ck_assert_msg(read_with(valid[_i].records) == RK_OK, "%s", message);
    ck_assert_msg(strstr((const char *)seen.data, valid[_i].expected) != NULL, "%s", seen.data);
    ck_assert_uint_eq(summary.index, 7);
}
END_TEST

static const struct {
    struct rk_bytes records;
    enum rk_status status;
    const char *cause;
} invalid[] = {
    {BYTES(KEY_RECORD "\002"), RK_CORRUPT, "record 2 of state.bin (type 2, key): it is truncated"},
    {BYTES("\002\201\243Key\245k"), RK_CORRUPT, "it is truncated"},
    {BYTES("\143\301"), RK_CORRUPT, "it is not valid MessagePack"},
    {BYTES("\002\007"), RK_CORRUPT, "a member is missing"},
    {BYTES("\002\202\243Key\241k\245Value\007"), RK_CORRUPT, "invalid value"},
    {BYTES("\002\202\243Key\241k\245Flags\377"), RK_CORRUPT, "invalid value"},
    {BYTES("\000\202\244Node\241n\247Service\007"), RK_CORRUPT, "invalid value"},
    {BYTES("\023\200"), RK_CORRUPT, "(type 19, policy): a member is missing"},
    {TOKEN("\243now"), RK_CORRUPT, "invalid value"},
    {TOKEN("\254\000\000\000\000\177\377\377\377\377\377\377\377"), RK_CORRUPT, "invalid value"},
    {BYTES("\002\335\377\377\377\377"), RK_TOO_LARGE, "more than 262144 elements"},
    {BYTES("\002\337\000\002\000\000"), RK_TOO_LARGE, "more than 262144 elements"},
    {BYTES("\002\333\377\377\377\377"), RK_TOO_LARGE, "larger than 64 MiB"},
};

START_TEST(invalid_record_is_reported_with_its_cause)
{
    ck_assert_int_eq(read_with(invalid[_i].records), invalid[_i].status);
    ck_assert_msg(strstr(message, invalid[_i].cause) != NULL, "%s", message);
}
END_TEST

START_TEST(deep_nesting_is_rejected)
{
    rk_buf_append_byte(&state, 7);
    memset(rk_buf_extend(&state, 100000), 0221, 100000);
    ck_assert_int_eq(read_with((struct rk_bytes)BYTES("\300")), RK_TOO_LARGE);
    ck_assert_ptr_nonnull(strstr(message, "nested too deeply"));
}
END_TEST

START_TEST(state_without_a_header_is_rejected)
{
    rk_buf_reset(&state);
    ck_assert_int_eq(read_with((struct rk_bytes)BYTES(KEY_RECORD)), RK_CORRUPT);
    ck_assert_ptr_nonnull(strstr(message, "the header of state.bin"));
}
END_TEST

START_TEST(buffer_does_not_grow_with_the_stream)
{
    enum { VALUES_COUNT = 100000 };
    struct msgpack_reader reader;
    struct rk_bytes value;
    uint32_t count = 0;

    rk_buf_reset(&state);
    for (uint32_t i = 0; i < VALUES_COUNT; i++) {
        rk_buf_append_text(&state, "\201\243Key\241k");
    }
    msgpack_reader_init(&reader, read_state, NULL);
    const size_t capacity = reader.capacity;
    while (msgpack_reader_value(&reader, &value) == RK_OK && value.size == 7) {
        count++;
    }
    ck_assert_uint_eq(count, VALUES_COUNT);
    ck_assert_uint_eq(reader.capacity, capacity);
    msgpack_reader_done(&reader);
}
END_TEST

TEST_SUITE(consul_state)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, encodings_and_members_of_later_versions_are_read, 0,
                        sizeof(valid) / sizeof(valid[0]));
    tcase_add_loop_test(tcase, invalid_record_is_reported_with_its_cause, 0,
                        sizeof(invalid) / sizeof(invalid[0]));
    tcase_add_test(tcase, deep_nesting_is_rejected);
    tcase_add_test(tcase, state_without_a_header_is_rejected);
    tcase_add_test(tcase, buffer_does_not_grow_with_the_stream);
}
