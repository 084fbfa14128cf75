/* The table of schemas, and the rejection of writes whose validation is outdated. */
#include <check.h>
#include <stdio.h>

#include "base/prng.h"
#include "statemachine/schemas.h"
#include "statemachine/sm.h"
#include "support/run.h"
#include "support/sm_commands.h"
#include "unit/statemachine/versions/versions_fixture.h"

static struct sm *sm;
static raft_index last_index;

static void setup(void)
{
    sm = sm_new();
    last_index = 10;
}

static void teardown(void)
{
    sm_free(sm);
}

static enum sm_reason run(const struct sm_command *command)
{
    return sm_do(sm, ++last_index, command).reason;
}

static enum sm_reason schema_set(const char *prefix, const char *text)
{
    return run(&(struct sm_command){
        .type = SM_COMMAND_SCHEMA, .schema = {.prefix = bytes_of(prefix), .text = bytes_of(text)}});
}

static struct sm_command put_of(const char *key, const char *value)
{
    return (struct sm_command){.type = SM_COMMAND_KV_PUT,
                               .put = {.key = bytes_of(key), .value = bytes_of(value)}};
}

static enum sm_reason run_validated(struct sm_command command, raft_index validated_index)
{
    struct rk_buf inner;

    rk_buf_init(&inner, RK_COMMAND_SIZE_MAX);
    sm_command_encode(&command, &inner);
    const enum sm_reason reason = run(&(struct sm_command){
        .type = SM_COMMAND_ANNOTATED,
        .annotated = {.validated_index = validated_index, .command = rk_buf_bytes(&inner)}});
    rk_buf_done(&inner);
    return reason;
}

START_TEST(write_must_be_validated_against_the_current_schema)
{
    ck_assert_int_eq(schema_set("app/", "{}"), SM_DONE);
    const raft_index set_index = last_index;
    const struct sm_command put = put_of("app/a", "1");

    ck_assert_int_eq(run(&put), SM_VALIDATION_OUTDATED);
    ck_assert_int_eq(run_validated(put, set_index - 1), SM_VALIDATION_OUTDATED);
    ck_assert_int_eq(run_validated(put, set_index), SM_DONE);
    ck_assert_int_eq(schema_set("other/", "{}"), SM_DONE);
    ck_assert_int_eq(run_validated(put, set_index), SM_DONE);
    ck_assert_int_eq(schema_set("ap", "{}"), SM_DONE);
    ck_assert_int_eq(run_validated(put, set_index), SM_VALIDATION_OUTDATED);
}
END_TEST

START_TEST(other_keys_and_folders_need_no_validation)
{
    ck_assert_int_eq(schema_set("app/", "{}"), SM_DONE);
    ck_assert_int_eq(run_validated(put_of("app2/a", "x"), 0), SM_DONE);
    ck_assert_int_eq(run_validated(put_of("app/db/", ""), 0), SM_DONE);
    ck_assert_int_eq(run_validated(put_of("app/db/", "x"), 0), SM_VALIDATION_OUTDATED);
    ck_assert_int_eq(schema_set("app/", ""), SM_DONE);
    ck_assert_int_eq(run_validated(put_of("app/a", "x"), 0), SM_DONE);
    ck_assert_int_eq(schema_set("app/", ""), SM_KEY_MISSING);
}
END_TEST

START_TEST(rename_is_outdated_once_its_source_changes)
{
    const struct sm_command rename = {
        .type = SM_COMMAND_KV_RENAME,
        .rename = {.key = bytes_of("draft"), .new_key = bytes_of("app/a")}};

    ck_assert_int_eq(schema_set("app/", "{}"), SM_DONE);
    ck_assert_int_eq(run_validated(put_of("draft", "1"), 0), SM_DONE);
    const raft_index validated_index = last_index;
    ck_assert_int_eq(run_validated(put_of("draft", "broken"), 0), SM_DONE);
    ck_assert_int_eq(run_validated(rename, validated_index), SM_VALIDATION_OUTDATED);
    ck_assert_int_eq(run_validated(rename, last_index), SM_DONE);
}
END_TEST

START_TEST(outdated_write_does_not_use_up_its_idempotency_key)
{
    const struct sm_command put = put_of("app/a", "1");
    struct rk_buf inner;

    rk_buf_init(&inner, RK_COMMAND_SIZE_MAX);
    sm_command_encode(&put, &inner);
    const struct sm_command once = {
        .type = SM_COMMAND_ONCE,
        .once = {.token = bytes_of("t"), .window_ms = 1000, .command = rk_buf_bytes(&inner)}};
    ck_assert_int_eq(schema_set("app/", "{}"), SM_DONE);
    ck_assert_int_eq(run(&once), SM_VALIDATION_OUTDATED);
    ck_assert_int_eq(run_validated(once, last_index), SM_DONE);
    ck_assert_int_eq(run(&once), SM_DONE); /* the recorded result */
    rk_buf_done(&inner);
}
END_TEST

static void name_draw(struct rk_prng *prng, char name[8])
{
    const size_t size = 1 + rk_prng_below(prng, 6);

    for (size_t i = 0; i < size; i++) {
        name[i] = (char)('a' + rk_prng_below(prng, 3));
    }
    name[size] = '\0';
}

START_TEST(every_prefix_of_a_key_is_found_longest_first)
{
    struct rk_prng prng;
    char name[8];

    rk_prng_seed(&prng, 23);
    for (uint32_t round = 0; round < 200; round++) {
        name_draw(&prng, name);
        ck_assert_int_eq(schema_set(name, "{}"), SM_DONE);
        name_draw(&prng, name);
        const struct sm_root root = sm_publish(sm);
        const struct sm_schema_value value = {.key = bytes_of(name)};
        struct sm_schema found;
        struct sm_schema expected;
        bool exists = sm_schema_first_of(&root, &value, &found);
        for (struct rk_bytes prefix = value.key; prefix.size > 0; prefix.size--) {
            if (sm_schema_get(&root, prefix, &expected)) {
                ck_assert(exists && found.prefix.data == expected.prefix.data);
                exists = sm_schema_next_of(&root, &value, &found);
            }
        }
        ck_assert(!exists);
    }
}
END_TEST

START_TEST(full_table_still_allows_replacing_a_schema)
{
    char prefix[16];

    for (uint32_t i = 0; i <= SM_SCHEMAS_MAX; i++) {
        (void)snprintf(prefix, sizeof(prefix), "p%u/", i);
        ck_assert_int_eq(schema_set(prefix, "{}"),
                         i < SM_SCHEMAS_MAX ? SM_DONE : SM_TOO_MANY_SERVICES);
    }
    ck_assert_int_eq(schema_set("p0/", "true"), SM_DONE);
}
END_TEST

START_TEST(largest_schema_needs_the_extended_command_and_survives_a_backup)
{
    static uint8_t text[768 << 10];
    struct replica replica = replica_at_level(9);
    struct sm_command command = {.type = SM_COMMAND_SCHEMA_EXTENDED,
                                 .schema = {.prefix = bytes_of("a/"), .text = {text, 65000}}};
    struct sm_schema schema;
    struct rk_buf encoded;

    ck_assert_int_eq(replica_apply(&replica, &command, NULL), SM_DONE); /* almost fills a record */
    command.schema.prefix = bytes_of("b/");
    command.schema.text.size = sizeof(text);
    ck_assert_int_eq(replica_apply(&replica, &command, NULL), SM_DONE);
    replica_reload(&replica);
    replica_restore(&replica, &replica);
    const struct sm_root root = view_of(&replica);
    ck_assert(sm_schema_get(&root, bytes_of("b/"), &schema));
    ck_assert_uint_eq(schema.text.size, sizeof(text));
    sm_free(replica.sm);

    command.type = SM_COMMAND_SCHEMA;
    command.schema.text.size = (256 << 10) + 1;
    rk_buf_init(&encoded, RK_COMMAND_SIZE_MAX);
    sm_command_encode(&command, &encoded);
    ck_assert_int_eq(sm_command_decode(rk_buf_bytes(&encoded), &command), RK_CORRUPT);
    rk_buf_done(&encoded);
}
END_TEST

TEST_SUITE(sm_schemas)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, write_must_be_validated_against_the_current_schema);
    tcase_add_test(tcase, other_keys_and_folders_need_no_validation);
    tcase_add_test(tcase, rename_is_outdated_once_its_source_changes);
    tcase_add_test(tcase, outdated_write_does_not_use_up_its_idempotency_key);
    tcase_add_test(tcase, every_prefix_of_a_key_is_found_longest_first);
    tcase_add_test(tcase, largest_schema_needs_the_extended_command_and_survives_a_backup);
    tcase_add_test(tcase, full_table_still_allows_replacing_a_schema);
}
