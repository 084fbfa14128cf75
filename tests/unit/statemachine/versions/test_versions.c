/* The key history: what is recorded, retained, reverted and forgotten. */
#include <stdio.h>

#include "base/equal.h"
#include "base/heap.h"
#include "statemachine/growth.h"
#include "support/run.h"
#include "versions_fixture.h"

enum { LOG_MAX = 128, MANY = 10000 };

static const uint8_t zeros[RK_VALUE_SIZE_MAX];
static const struct rk_uuid session = {{1}};
static struct replica replica;
static struct sm_version versions[LOG_MAX];
static struct sm_versions_point oldest;

static void setup(void)
{
    replica = replica_new();
}

static void teardown(void)
{
    sm_free(replica.sm);
}

static raft_index put_bytes(const char *key, struct rk_bytes value, uint64_t ttl_ms)
{
    const struct sm_command command = {
        .type = ttl_ms > 0 ? SM_COMMAND_KV_PUT_TTL : SM_COMMAND_KV_PUT,
        .put = {.key = bytes_of(key), .value = value, .ttl_ms = ttl_ms}};

    (void)replica_apply(&replica, &command, "why");
    return replica.index;
}

static raft_index put(const char *key, const char *value)
{
    return put_bytes(key, bytes_of(value), 0);
}

/* Consecutive calls write different values. */
static void put_numbered(const char *prefix, uint32_t number, uint32_t size)
{
    char key[64];

    (void)snprintf(key, sizeof(key), "%s%u", prefix, number);
    (void)put_bytes(key, (struct rk_bytes){zeros, size + (uint32_t)(replica.index % 7)}, 0);
}

static void delete_prefix(const char *prefix, const char *message)
{
    (void)replica_apply(&replica,
                        &(struct sm_command){.type = SM_COMMAND_KV_DELETE_PREFIX,
                                             .delete_prefix.prefix = bytes_of(prefix)},
                        message);
}

static void lock_operation(enum sm_kv_verb verb, const char *key)
{
    const struct sm_command create = {.type = SM_COMMAND_SESSION_CREATE,
                                      .session = {.id = session, .record.node = bytes_of("n1")}};
    const struct sm_command command = {
        .type = SM_COMMAND_KV_OP,
        .op = {.verb = verb, .key = bytes_of(key), .has_session = true, .session = session}};

    if (view_of(&replica).sessions == NULL) {
        (void)replica_apply(&replica, &create, NULL);
    }
    ck_assert_int_eq(replica_apply(&replica, &command, NULL), SM_DONE);
}

static enum sm_reason revert(struct sm_command_revert command)
{
    command.is_prefix = true;
    command.guard = command.guard != 0 ? command.guard : replica.index;
    return replica_apply(&replica,
                         &(struct sm_command){.type = SM_COMMAND_KV_REVERT, .revert = command}, "");
}

static void limit_size(uint64_t size)
{
    replica_configure(&replica, (struct sm_command_versions_config){
                                    .fields = SM_VERSIONS_FIELD_SIZE | SM_VERSIONS_FIELD_VERSIONS,
                                    .max_size = size});
}

/* A name that ends with a slash, or is empty, is a prefix. */
static struct sm_versions_scope scope_of(const char *name)
{
    return (struct sm_versions_scope){bytes_of(name), *name == 0 || name[strlen(name) - 1] == '/'};
}

static uint32_t list(const char *name)
{
    const struct sm_root root = view_of(&replica);

    return sm_versions_log(&root, &(struct sm_versions_query){.scope = scope_of(name)}, versions,
                           LOG_MAX);
}

static enum sm_versions_status check(const char *name, raft_index index)
{
    const struct sm_root root = view_of(&replica);

    return sm_versions_check(&root, scope_of(name), index, &oldest);
}

static struct sm_versions_usage usage(void)
{
    const struct sm_root root = view_of(&replica);

    return sm_versions_usage(&root);
}

static uint64_t count_keys(const char *prefix)
{
    const struct sm_root root = view_of(&replica);

    return sm_kv_count(&root, bytes_of(prefix));
}

static bool has_value(const char *key, const char *value)
{
    const struct sm_root root = view_of(&replica);
    struct sm_kv_entry entry;

    return sm_kv_get(&root, bytes_of(key), &entry) && rk_bytes_equal_text(entry.value, value);
}

/* -- recording -- */

START_TEST(log_has_value_author_time_and_cause)
{
    const raft_index first = put("k", "one");
    const uint64_t first_ms = EPOCH_MS + replica.time_ms;

    (void)put("k", "two");
    delete_prefix("k", NULL);
    ck_assert_uint_eq(list("k"), 3);
    ck_assert(versions[0].is_deleted && versions[0].cause == SM_CAUSE_DELETE_PREFIX);
    ck_assert(!versions[0].author.has_accessor && versions[0].wall_ms == first_ms + 20);
    ck_assert(rk_bytes_equal_text(versions[1].value, "two") &&
              rk_bytes_equal_text(versions[2].value, "one"));
    ck_assert(versions[2].index == first && versions[2].wall_ms == first_ms);
    ck_assert(rk_bytes_equal_text(versions[2].author.description, "alice"));
    ck_assert(rk_bytes_equal_text(versions[2].author.address, "192.0.2.1"));
    ck_assert(rk_bytes_equal_text(versions[2].author.message, "why") &&
              versions[2].author.accessor.bytes[0] == 7);
}
END_TEST

START_TEST(value_from_before_the_history_is_kept)
{
    replica_enable(&replica, false);
    const raft_index before = put("app/k", "old");
    ck_assert_int_eq(check("app/", before), SM_VERSIONS_DISABLED);
    replica_enable(&replica, true);
    const raft_index enabled = replica.index;
    (void)put("app/k", "new");

    ck_assert_uint_eq(list("app/k"), 2);
    ck_assert(rk_bytes_equal_text(versions[1].value, "old") && versions[1].cause == SM_CAUSE_NONE);
    ck_assert_int_eq(check("app/k", before), SM_VERSIONS_AVAILABLE);
    ck_assert_int_eq(check("app/", before), SM_VERSIONS_GONE);
    ck_assert_uint_eq(oldest.index, enabled);
    ck_assert_int_eq(check("app/", replica.index + 1), SM_VERSIONS_FUTURE);
}
END_TEST

START_TEST(times_never_decrease)
{
    replica.time_ms += 5000;
    (void)put("k", "one");
    replica.time_ms -= 3000;
    (void)put("k", "two");
    ck_assert_uint_eq(list("k"), 2);
    ck_assert_uint_eq(versions[0].wall_ms, versions[1].wall_ms);
}
END_TEST

START_TEST(locks_and_ttl_keys_leave_no_records_and_no_gap)
{
    const raft_index start = put("app/config", "v");

    lock_operation(SM_KV_LOCK, "app/leader");
    const raft_index locked = replica.index;
    lock_operation(SM_KV_UNLOCK, "app/leader");
    (void)put_bytes("app/lease", bytes_of("x"), 1000);
    delete_prefix("app/lease", NULL);
    ck_assert_uint_eq(usage().count, 1);
    ck_assert_int_eq(check("app/", start), SM_VERSIONS_AVAILABLE);
    ck_assert_int_eq(check("app/leader", locked), SM_VERSIONS_EXCLUDED);

    (void)put_bytes("app/config", bytes_of("mistake"), 1000);
    ck_assert_int_eq(revert((struct sm_command_revert){.to = start}), SM_DONE);
    ck_assert(has_value("app/config", "v") && count_keys("app/leader") == 1);
    ck_assert_ptr_null(view_of(&replica).ttls);
}
END_TEST

START_TEST(excluded_prefix_has_no_history)
{
    struct sm_command_versions_config config = {.fields = SM_VERSIONS_FIELD_EXCLUDES};
    const raft_index start = put("secret/a", "one");
    struct rk_buf excludes;

    rk_buf_init(&excludes, 100);
    sm_versions_exclude_append(bytes_of("secret/"), &excludes);
    config.excludes = rk_buf_bytes(&excludes);
    replica_configure(&replica, config);
    rk_buf_done(&excludes);
    replica_reload(&replica);
    (void)put("secret/a", "two");
    ck_assert_uint_eq(usage().count, 0);
    ck_assert_int_eq(check("secret/", start), SM_VERSIONS_EXCLUDED);
    ck_assert_int_eq(check("", start), SM_VERSIONS_AVAILABLE);

    config.excludes.size = 0;
    replica_configure(&replica, config);
    ck_assert_int_eq(check("secret/", start), SM_VERSIONS_GONE);
    ck_assert_int_eq(check("app/", start), SM_VERSIONS_AVAILABLE);
}
END_TEST

START_TEST(largest_key_and_value_survive_a_snapshot)
{
    char key[RK_KEY_SIZE_MAX + 1] = {0};

    memset(key, 0xff, RK_KEY_SIZE_MAX);
    (void)put_bytes(key, (struct rk_bytes){zeros, RK_VALUE_SIZE_MAX}, 0);
    (void)put(key, "small");
    replica_reload(&replica);
    ck_assert_uint_eq(list(key), 2);
    ck_assert_uint_eq(versions[1].value.size, RK_VALUE_SIZE_MAX);
    (void)replica_apply(
        &replica, &(struct sm_command){.type = SM_COMMAND_KV_FORGET, .forget.key = bytes_of(key)},
        NULL);
    replica_reload(&replica);
    ck_assert_int_eq(check("", 3), SM_VERSIONS_GONE);
}
END_TEST

/* -- retention -- */

static void hammer_one_key(uint32_t i)
{
    (void)i;
    put_numbered("config/busy", 0, 500);
}

static void hammer_many_keys(uint32_t i)
{
    const char prefix[] = {(char)('a' + i % 26), '/', 0};

    put_numbered(prefix, i % 52, 100);
}

static void churn_keys(uint32_t i)
{
    put_numbered("jobs/", i * 2654435761U, 100);
    delete_prefix("jobs/", "done");
}

START_TEST(busy_keys_do_not_evict_quiet_keys)
{
    static void (*const loads[])(uint32_t) = {hammer_one_key, hammer_many_keys, churn_keys};
    const raft_index start = replica.index;

    limit_size(256 << 10);
    for (uint32_t i = 0; i < 200; i++) {
        put_numbered("config/quiet/", i % 100, 20);
    }
    for (uint32_t i = 0; i < 6000; i++) {
        loads[_i](i);
        quick_assert(usage().size <= 256 << 10);
    }
    ck_assert_uint_gt(usage().evictions, 4000);
    ck_assert_uint_gt(usage().size, 200 << 10);
    ck_assert_int_eq(check("config/quiet/", start), SM_VERSIONS_AVAILABLE);
    ck_assert_int_eq(check("", start), SM_VERSIONS_GONE);
}
END_TEST

/* No prefix separates the two kinds of keys. With small values, each busy key has room for about twelve records. With
 * large values, the history is full before any busy key has five. */
START_TEST(busy_keys_do_not_evict_their_neighbours)
{
    static const struct {
        uint32_t history_size;
        uint32_t value_size;
    } cases[] = {{288 << 10, 40}, {512 << 10, 1500}};
    const raft_index start = replica.index;

    limit_size(cases[_i].history_size);
    for (uint32_t i = 0; i < 200; i++) {
        put_numbered("config/", 2 * (i % 100), 20);
    }
    for (uint32_t i = 0; i < 4000; i++) {
        put_numbered("config/", 2 * (i % 100) + 1, cases[_i].value_size);
    }
    ck_assert_uint_gt(usage().evictions, 1000);
    for (uint32_t i = 0; i < 100; i++) {
        char key[32];
        (void)snprintf(key, sizeof(key), "config/%u", 2 * i);
        ck_assert_int_eq(check(key, start), SM_VERSIONS_AVAILABLE);
    }
}
END_TEST

START_TEST(key_keeps_at_most_max_versions)
{
    const uint32_t max = _i == 0 ? 3 : 40;

    for (uint32_t i = 0; i < 50; i++) {
        put_numbered("idle", 0, 1);
    }
    replica_configure(&replica, (struct sm_command_versions_config){
                                    .fields = SM_VERSIONS_FIELD_VERSIONS, .max_versions = max});
    ck_assert_uint_le(list("idle0"), max);
    for (uint32_t i = 1; i < 100; i++) {
        put_numbered("k", 0, 1);
        ck_assert_uint_le(list("k0"), max);
        ck_assert_uint_ge(list("k0"), i < max - max / 8 ? i : max - max / 8);
    }
}
END_TEST

START_TEST(trim_removes_versions_that_are_too_old)
{
    replica_configure(&replica, (struct sm_command_versions_config){.fields = SM_VERSIONS_FIELD_AGE,
                                                                    .max_age_ms = 600000});
    for (uint32_t i = 0; i < 3000; i++) {
        put_numbered("old/", i, 1);
    }
    const raft_index last_old = put("k", "old");
    replica.time_ms += 500000;
    (void)put("k", "new");
    replica.time_ms += 200000;
    uint32_t trims = 0;
    for (struct sm_root root = view_of(&replica);
         sm_versions_sweep_due_ms(&root.versions) <= EPOCH_MS + replica.time_ms;
         root = view_of(&replica)) {
        replica_trim(&replica, SM_VERSIONS_SIZE_MAX);
        replica_reload(&replica);
        ck_assert_uint_le(++trims, 2);
    }
    ck_assert_uint_eq(usage().count, 1);
    ck_assert(list("k") == 2 && rk_bytes_equal_text(versions[1].value, "old"));
    ck_assert_int_eq(check("", last_old - 1), SM_VERSIONS_GONE);
    ck_assert_int_eq(check("", last_old), SM_VERSIONS_AVAILABLE);
}
END_TEST

START_TEST(size_cap_shrinks_the_history)
{
    for (uint32_t i = 0; i < 500; i++) {
        put_numbered("k/", i % 50, 100);
    }
    replica_trim(&replica, 0);
    ck_assert_uint_eq(usage().size, 0);
    delete_prefix("k/", NULL);
    ck_assert_uint_eq(usage().size, 0);
    ck_assert_int_eq(check("k/", replica.index - 1), SM_VERSIONS_GONE);
}
END_TEST

/* -- revert, forget and restore -- */

START_TEST(revert_undoes_a_large_recursive_delete)
{
    char message[SM_AUTHOR_MESSAGE_SIZE_MAX + 1] = {0};

    for (uint32_t i = 0; i < MANY; i++) {
        put_numbered("app/", i, 10);
    }
    const raft_index before = replica.index;
    const uint64_t size = usage().size;
    memset(message, 'm', SM_AUTHOR_MESSAGE_SIZE_MAX);
    delete_prefix("app/", message);
    ck_assert_uint_lt(usage().size - size, MANY * 200);
    ck_assert(list("app/9999") == 2 && rk_bytes_equal_text(versions[0].author.message, message));

    (void)put("app/new", "x");
    const struct sm_command command = {
        .type = SM_COMMAND_KV_REVERT,
        .revert = {.key = bytes_of("app/"), .is_prefix = true, .to = before}};
    const struct sm_root root = view_of(&replica);
    struct rk_buf encoded;
    rk_buf_init(&encoded, 100);
    sm_command_encode(&command, &encoded);
    ck_assert_uint_gt(sm_size_growth(&root, rk_buf_bytes(&encoded)), MANY * 90);
    rk_buf_done(&encoded);

    ck_assert_int_eq(revert(command.revert), SM_DONE);
    ck_assert(count_keys("app/") == MANY && count_keys("app/new") == 0);
    ck_assert(list("app/1") == 3 && versions[0].cause == SM_CAUSE_REVERT);
}
END_TEST

START_TEST(too_large_delete_leaves_a_gap_and_revert_needs_batches)
{
    const raft_index start = put("other/k", "v");

    for (uint32_t i = 0; i <= SM_REVERT_CHANGES_MAX; i++) {
        put_numbered("app/", i, 0);
    }
    struct sm_command_revert command = {.key = bytes_of("app/"), .to = start};
    ck_assert_int_eq(revert(command), SM_RESULT_TOO_LARGE);
    ck_assert_uint_eq(count_keys("app/"), SM_REVERT_CHANGES_MAX + 1);
    command.limit = 2;
    command.after = bytes_of("app/9997");
    ck_assert_int_eq(revert(command), SM_DONE);
    ck_assert(count_keys("app/9997") == 1 && count_keys("app/999") == 9);

    (void)put("app/a", "v");
    (void)put("app/b", "v");
    delete_prefix("app/", "oops");
    ck_assert(list("app/") > 0 && versions[0].is_prefix &&
              rk_bytes_equal_text(versions[0].key, "app/"));
    ck_assert(rk_bytes_equal_text(versions[0].author.message, "oops") && !versions[1].has_value);
    ck_assert_int_eq(check("other/", start), SM_VERSIONS_AVAILABLE);
    command.to = replica.index - 1;
    ck_assert_int_eq(revert(command), SM_HISTORY_GONE);
}
END_TEST

START_TEST(excluded_keys_do_not_make_a_delete_too_large_from_level_15_on)
{
    struct sm_command_versions_config config = {.fields = SM_VERSIONS_FIELD_EXCLUDES};
    const bool is_new = _i == 15;
    struct rk_buf excludes;

    teardown();
    replica = replica_at_level((uint32_t)_i);
    rk_buf_init(&excludes, 100);
    sm_versions_exclude_append(bytes_of("app/cache/"), &excludes);
    config.excludes = rk_buf_bytes(&excludes);
    replica_configure(&replica, config);
    rk_buf_done(&excludes);
    for (uint32_t i = 0; i <= SM_REVERT_CHANGES_MAX; i++) {
        put_numbered("app/cache/", i, 0);
    }
    (void)put("app/a", "first");
    const struct sm_command_revert command = {.key = bytes_of("app/"), .to = put("app/z", "last")};
    const struct sm_root root = view_of(&replica);
    ck_assert(sm_versions_would_lose_all(&root) != is_new);
    delete_prefix("app/", "oops");
    ck_assert_int_eq(revert(command), is_new ? SM_DONE : SM_HISTORY_GONE);
    ck_assert_uint_eq(count_keys("app/"), is_new ? 2 : 0);
}
END_TEST

START_TEST(revert_fails_if_someone_wrote_in_between)
{
    struct sm_command_revert command = {.key = bytes_of("app/"), .to = put("app/a", "good")};

    command.guard = put("app/a", "bad");
    (void)put("app/b", "in between");
    ck_assert_int_eq(revert(command), SM_STALE_INDEX);
    ck_assert(has_value("app/a", "bad"));

    command.guard = replica.index;
    (void)put("app2/a", "elsewhere");
    lock_operation(SM_KV_LOCK, "app/leader");
    ck_assert_int_eq(revert(command), SM_DONE);
    ck_assert(has_value("app/a", "good") && count_keys("app/b") == 0 && count_keys("app2/") == 1);
}
END_TEST

START_TEST(revert_leaves_a_locked_key_alone)
{
    const raft_index start = put("k", "plain");

    lock_operation(SM_KV_LOCK, "k");
    ck_assert_int_eq(revert((struct sm_command_revert){.to = start}), SM_DONE);
    ck_assert(has_value("k", ""));
}
END_TEST

START_TEST(forget_removes_old_values_and_their_events)
{
    const raft_index secret = put("db/password", "leaked");
    struct sm_event_cursor cursor;

    (void)put("db/password", "rotated");
    const raft_index last = put("db/password2", "x");
    (void)replica_apply(
        &replica,
        &(struct sm_command){.type = SM_COMMAND_KV_FORGET, .forget.key = bytes_of("db/password")},
        NULL);
    replica_reload(&replica);
    ck_assert(list("db/password") == 1 && rk_bytes_equal_text(versions[0].value, "rotated"));
    ck_assert(list("db/") == 1 && rk_bytes_equal_text(versions[0].key, "db/password2"));
    ck_assert_int_eq(check("db/password", secret), SM_VERSIONS_GONE);
    ck_assert_int_eq(check("db/password2", secret), SM_VERSIONS_AVAILABLE);

    const struct sm_root root = view_of(&replica);
    ck_assert(!sm_events_seek(&cursor, &root,
                              (struct sm_event_place){secret - 1, SM_EVENT_SEQUENCE_LAST}));
    ck_assert(
        sm_events_seek(&cursor, &root, (struct sm_event_place){last, SM_EVENT_SEQUENCE_LAST}));
}
END_TEST

START_TEST(restore_keeps_the_versions_but_not_their_indexes)
{
    replica.index = 1000;
    (void)put("k", "one");
    (void)put("k", "two");
    struct replica source = replica;
    replica = replica_new();
    replica_restore(&replica, &source);
    sm_free(source.sm);
    const raft_index restored = replica.index;
    (void)put("k", "three");
    replica_reload(&replica);

    ck_assert_uint_eq(list("k"), 3);
    ck_assert(versions[0].index == restored + 1 && versions[1].index == 0);
    ck_assert(rk_bytes_equal_text(versions[1].value, "two") &&
              rk_bytes_equal_text(versions[2].value, "one"));
    ck_assert(rk_bytes_equal_text(versions[2].author.description, "alice"));
    ck_assert_int_eq(check("k", restored - 1), SM_VERSIONS_GONE);
    ck_assert_uint_eq(oldest.index, restored);
    ck_assert_int_eq(revert((struct sm_command_revert){.to = restored}), SM_DONE);
    ck_assert(has_value("k", "two"));
}
END_TEST

START_TEST(restore_of_an_older_backup_keeps_the_settings)
{
    struct replica source = {.sm = sm_new()};

    (void)replica_apply(
        &source, &(struct sm_command){.type = SM_COMMAND_KV_PUT, .put.key = bytes_of("k")}, NULL);
    limit_size(1 << 20);
    (void)put("gone", "v");
    replica_restore(&replica, &source);
    sm_free(source.sm);
    ck_assert(usage().count == 0 && usage().limit == 1 << 20);
    ck_assert_int_eq(check("", replica.index - 1), SM_VERSIONS_GONE);
    ck_assert_int_eq(check("", replica.index), SM_VERSIONS_AVAILABLE);
}
END_TEST

/* -- the wrapper -- */

static enum rk_status decode_wrapped(enum sm_command_type outer, enum sm_command_type middle,
                                     const struct sm_command *command)
{
    struct sm_command decoded;
    struct rk_buf buf;

    rk_buf_init(&buf, 1000);
    sm_command_encode(&(struct sm_command){.type = outer, .annotated.wall_ms = 0}, &buf);
    sm_command_encode(&(struct sm_command){.type = middle, .annotated.wall_ms = 0}, &buf);
    sm_command_encode(command, &buf);
    const enum rk_status status = sm_command_decode(rk_buf_bytes(&buf), &decoded);
    if (status == RK_OK) {
        ck_assert_uint_eq(*sm_command_unguarded(rk_buf_bytes(&buf)).data, command->type);
        ck_assert(sm_command_shows_tokens(rk_buf_bytes(&buf)));
    }
    rk_buf_done(&buf);
    return status;
}

START_TEST(annotation_is_the_outermost_wrapper_of_a_key_write)
{
    const struct sm_command write = {.type = SM_COMMAND_KV_PUT, .put.key = bytes_of("k")};
    const struct sm_command other = {.type = SM_COMMAND_TTL_CLOCK};

    ck_assert_int_eq(decode_wrapped(SM_COMMAND_ANNOTATED, SM_COMMAND_GUARDED, &write), RK_OK);
    ck_assert_int_eq(decode_wrapped(SM_COMMAND_ANNOTATED, SM_COMMAND_GUARDED, &other), RK_CORRUPT);
    ck_assert_int_eq(decode_wrapped(SM_COMMAND_GUARDED, SM_COMMAND_ANNOTATED, &write), RK_CORRUPT);
    ck_assert_int_eq(decode_wrapped(SM_COMMAND_ANNOTATED, SM_COMMAND_ANNOTATED, &write),
                     RK_CORRUPT);
}
END_TEST

/* Each command has a buffer of its exact size, so that a sanitizer detects a read beyond its end. */
static void prefetch_copies(struct rk_bytes command)
{
    uint8_t *copy = memcpy(rk_heap_alloc(command.size), command.data, command.size);
    struct rk_bytes commands[SM_PREFETCH_MAX];

    for (uint32_t i = 0; i < SM_PREFETCH_MAX; i++) {
        commands[i] = (struct rk_bytes){.data = copy, .size = command.size};
    }
    sm_prefetch(replica.sm, commands, SM_PREFETCH_MAX);
    rk_heap_free(copy);
}

START_TEST(prefetching_tolerates_truncated_commands_and_the_longest_keys)
{
    static const enum sm_command_type wrappers[] = {SM_COMMAND_ANNOTATED, SM_COMMAND_ANNOTATED,
                                                    SM_COMMAND_GUARDED};
    static char key[RK_KEY_SIZE_MAX + 1];
    struct rk_buf buf;

    memset(key, 'k', RK_KEY_SIZE_MAX);
    (void)put(key, "old");
    const uint64_t digest = sm_digest_now(replica.sm);
    rk_buf_init(&buf, RK_COMMAND_SIZE_MAX);
    for (size_t i = (size_t)_i; i < sizeof(wrappers) / sizeof(wrappers[0]); i++) {
        sm_command_encode(&(struct sm_command){.type = wrappers[i]}, &buf);
    }
    sm_command_encode(&(struct sm_command){.type = SM_COMMAND_KV_PUT, .put.key = bytes_of(key)},
                      &buf);
    for (uint32_t size = 0; size <= buf.size; size++) {
        prefetch_copies((struct rk_bytes){.data = buf.data, .size = size});
    }
    ck_assert_uint_eq(sm_digest_now(replica.sm), digest);
    rk_buf_done(&buf);
}
END_TEST

TEST_SUITE(versions)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, log_has_value_author_time_and_cause);
    tcase_add_test(tcase, value_from_before_the_history_is_kept);
    tcase_add_test(tcase, times_never_decrease);
    tcase_add_test(tcase, locks_and_ttl_keys_leave_no_records_and_no_gap);
    tcase_add_test(tcase, excluded_prefix_has_no_history);
    tcase_add_test(tcase, largest_key_and_value_survive_a_snapshot);
    tcase_add_loop_test(tcase, busy_keys_do_not_evict_quiet_keys, 0, 3);
    tcase_add_loop_test(tcase, busy_keys_do_not_evict_their_neighbours, 0, 2);
    tcase_add_loop_test(tcase, key_keeps_at_most_max_versions, 0, 2);
    tcase_add_test(tcase, trim_removes_versions_that_are_too_old);
    tcase_add_test(tcase, size_cap_shrinks_the_history);
    tcase_add_test(tcase, revert_undoes_a_large_recursive_delete);
    tcase_add_test(tcase, too_large_delete_leaves_a_gap_and_revert_needs_batches);
    tcase_add_loop_test(tcase, excluded_keys_do_not_make_a_delete_too_large_from_level_15_on, 14,
                        16);
    tcase_add_test(tcase, revert_fails_if_someone_wrote_in_between);
    tcase_add_test(tcase, revert_leaves_a_locked_key_alone);
    tcase_add_test(tcase, forget_removes_old_values_and_their_events);
    tcase_add_test(tcase, restore_keeps_the_versions_but_not_their_indexes);
    tcase_add_test(tcase, restore_of_an_older_backup_keeps_the_settings);
    tcase_add_test(tcase, annotation_is_the_outermost_wrapper_of_a_key_write);
    tcase_add_loop_test(tcase, prefetching_tolerates_truncated_commands_and_the_longest_keys, 0, 4);
}
