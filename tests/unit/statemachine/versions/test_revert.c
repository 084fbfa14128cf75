/* Reverts: their guard, their limits, batches, and keys whose history was erased. Most tests run once for each of the
 * three keys, so that the deciding key is the first, the middle and the last one. */
#include <stdio.h>

#include "statemachine/growth.h"
#include "statemachine/levels.h"
#include "support/run.h"
#include "versions_fixture.h"

enum { KEYS_COUNT = 3 };

static const char *const keys[KEYS_COUNT] = {"app/a", "app/b", "app/c"};
static const uint8_t zeros[RK_VALUE_SIZE_MAX];
static const struct rk_uuid session = {{1}};
static struct replica replica;
static raft_index good; /* all keys hold "good" at this index, and "bad" now */

static void put_bytes(const char *key, struct rk_bytes value, uint64_t ttl_ms)
{
    const struct sm_command command = {
        .type = ttl_ms > 0 ? SM_COMMAND_KV_PUT_TTL : SM_COMMAND_KV_PUT,
        .put = {.key = bytes_of(key), .value = value, .ttl_ms = ttl_ms}};

    ck_assert_int_eq(replica_apply(&replica, &command, ""), SM_DONE);
}

static void put(const char *key, const char *value)
{
    put_bytes(key, bytes_of(value), 0);
}

static void operate(enum sm_kv_verb verb, const char *key)
{
    const bool is_lock = verb != SM_KV_DELETE;
    const struct sm_command lock = {.type = SM_COMMAND_KV_OP,
                                    .op = {.verb = verb,
                                           .key = bytes_of(key),
                                           .value = bytes_of("theirs"),
                                           .has_session = true,
                                           .session = session}};
    const struct sm_command delete = {.type = SM_COMMAND_KV_DELETE, .delete.key = bytes_of(key)};

    ck_assert_int_eq(replica_apply(&replica, is_lock ? &lock : &delete, ""), SM_DONE);
}

/* A name that ends with a slash is a prefix. */
static void forget(const char *name)
{
    const struct sm_command command = {
        .type = SM_COMMAND_KV_FORGET,
        .forget = {.key = bytes_of(name), .is_prefix = name[strlen(name) - 1] == '/'}};

    ck_assert_int_eq(replica_apply(&replica, &command, NULL), SM_DONE);
}

static void open_at_level(uint32_t level)
{
    const struct sm_command create = {.type = SM_COMMAND_SESSION_CREATE,
                                      .session = {.id = session, .record.node = bytes_of("n1")}};

    sm_free(replica.sm);
    replica = replica_at_level(level);
    (void)replica_apply(&replica, &create, NULL);
    for (uint32_t i = 0; i < KEYS_COUNT; i++) {
        put(keys[i], "good");
    }
    good = replica.index;
    for (uint32_t i = 0; i < KEYS_COUNT; i++) {
        put(keys[i], "bad");
    }
}

static void setup(void)
{
    open_at_level(SM_REVERT_LEVEL);
}

static void teardown(void)
{
    sm_free(replica.sm);
    replica.sm = NULL;
}

static struct sm_command_revert revert_of(raft_index guard)
{
    return (struct sm_command_revert){
        .key = bytes_of("app/"), .is_prefix = true, .to = good, .guard = guard};
}

static enum sm_reason revert(raft_index guard)
{
    return replica_apply(
        &replica, &(struct sm_command){.type = SM_COMMAND_KV_REVERT, .revert = revert_of(guard)},
        "");
}

static bool holds(const char *key, const char *value)
{
    const struct sm_root root = view_of(&replica);
    struct sm_kv_entry entry;

    return sm_kv_get(&root, bytes_of(key), &entry) &&
           omap_bytes_compare(entry.value, bytes_of(value)) == 0;
}

static void expect_values(int deciding, const char *of_deciding, const char *of_others)
{
    for (int i = 0; i < KEYS_COUNT; i++) {
        ck_assert_msg(holds(keys[i], i == deciding ? of_deciding : of_others), "%s", keys[i]);
    }
}

/* Returns the skipped keys of the plan, each followed by a space. */
static const char *skipped(void)
{
    static char text[256];
    const struct sm_root root = view_of(&replica);
    const struct sm_command_revert command = revert_of(replica.index);
    struct sm_revert_change change;
    struct sm_revert_plan plan;
    size_t size = 0;

    *text = '\0';
    ck_assert_int_eq(sm_revert_plan_init(&plan, &root, &command), SM_VERSIONS_AVAILABLE);
    while (sm_revert_plan_next(&plan, &change)) {
        if (change.action == SM_REVERT_SKIP) {
            size += (size_t)snprintf(text + size, sizeof(text) - size, "%.*s ",
                                     (int)change.key.size, (const char *)change.key.data);
        }
    }
    return text;
}

/* -- the guard -- */

START_TEST(write_to_any_key_after_the_plan_fails_the_revert)
{
    const raft_index guard = replica.index;

    put(keys[_i], "theirs");
    ck_assert_int_eq(revert(guard), SM_STALE_INDEX);
    expect_values(_i, "theirs", "bad");
}
END_TEST

START_TEST(deletion_of_any_key_after_the_plan_fails_the_revert)
{
    const raft_index guard = replica.index;

    operate(SM_KV_DELETE, keys[_i]);
    ck_assert_int_eq(revert(guard), SM_STALE_INDEX);
    ck_assert(!holds(keys[_i], "good"));
}
END_TEST

START_TEST(unrecorded_write_after_the_plan_fails_the_revert)
{
    const int deciding = _i % KEYS_COUNT;
    const int kind = _i / KEYS_COUNT;

    operate(SM_KV_DELETE, keys[deciding]);
    const raft_index guard = replica.index;
    if (kind == 0) {
        put_bytes(keys[deciding], bytes_of("theirs"), 60000);
    } else {
        operate(SM_KV_LOCK, keys[deciding]);
    }
    if (kind == 2) {
        operate(SM_KV_UNLOCK, keys[deciding]);
    }
    ck_assert_int_eq(revert(guard), SM_STALE_INDEX);
    expect_values(deciding, "theirs", "bad");
}
END_TEST

START_TEST(lock_that_the_plan_skips_may_change_hands)
{
    operate(SM_KV_LOCK, keys[_i]);
    const raft_index guard = replica.index;
    operate(SM_KV_UNLOCK, keys[_i]);
    operate(SM_KV_LOCK, keys[_i]);
    ck_assert_int_eq(revert(guard), SM_DONE);
    expect_values(_i, "theirs", "good");
}
END_TEST

/* Nodes replay their logs, so the old rules must stay. */
START_TEST(lower_level_keeps_its_rules)
{
    open_at_level(SM_REVERT_LEVEL - 1);
    operate(SM_KV_DELETE, keys[0]);
    const raft_index guard = replica.index;
    put_bytes(keys[0], bytes_of("theirs"), 60000);
    ck_assert_int_eq(revert(guard), SM_DONE);
    expect_values(0, "good", "good");
    forget(keys[1]);
    ck_assert_int_eq(revert(replica.index), SM_HISTORY_GONE);
}
END_TEST

/* -- slices -- */

static void put_large(uint32_t count)
{
    char key[32];

    for (uint32_t i = 0; i < count; i++) {
        (void)snprintf(key, sizeof(key), "app/b%u", i);
        put_bytes(key, (struct rk_bytes){zeros, sizeof(zeros)}, 0);
    }
}

/* Applies at most `slices_max` slices of a revert before sm_apply(), and returns the digest of the result. */
static uint64_t revert_in_slices(bool deletes, uint32_t slices_max, uint32_t *ret_slices)
{
    struct sm_revert_outcome outcome;
    struct sm_result result;
    struct rk_buf encoded;

    open_at_level(SM_REVERT_LEVEL);
    put_large(12);
    if (!deletes) {
        const raft_index with_large = replica.index;
        ck_assert_int_eq(revert(replica.index), SM_DONE);
        good = with_large;
    }
    rk_buf_init(&encoded, RK_COMMAND_SIZE_MAX);
    sm_command_encode(&(struct sm_command){.type = SM_COMMAND_ANNOTATED,
                                           .annotated.wall_ms = replica_wall_ms(&replica) + 10},
                      &encoded);
    sm_command_encode(
        &(struct sm_command){.type = SM_COMMAND_KV_REVERT, .revert = revert_of(replica.index)},
        &encoded);
    const struct sm_place place = {
        .term = 1, .index = replica.index + 2, .time_ms = replica.time_ms};
    (void)sm_do(
        replica.sm, replica.index + 1,
        &(struct sm_command){.type = SM_COMMAND_KV_PUT, .put.key = bytes_of("unpublished")});
    const uint64_t before = sm_digest_now(replica.sm);
    for (*ret_slices = 0;
         *ret_slices < slices_max && sm_apply_slice(replica.sm, &place, rk_buf_bytes(&encoded));
         ++*ret_slices) {
        const struct sm_root root = sm_publish(replica.sm);
        (void)sm_reclaim(replica.sm, root.version, UINT32_MAX);
        ck_assert(sm_digest(&root) == before && root.last_applied == place.index - 1);
        ck_assert(holds(keys[0], deletes ? "bad" : "good"));
    }
    ck_assert_int_eq(sm_apply(replica.sm, &place, rk_buf_bytes(&encoded), &result), RK_OK);
    ck_assert_int_eq(sm_revert_outcome_decode(rk_buf_bytes(&result.body), &outcome), RK_OK);
    ck_assert(result.accepted && outcome.changes_count == 12 + KEYS_COUNT);
    ck_assert(holds(keys[2], deletes ? "good" : "bad"));
    sm_result_done(&result);
    rk_buf_done(&encoded);
    return sm_digest_now(replica.sm);
}

START_TEST(slices_are_invisible_and_do_not_change_the_result)
{
    uint32_t slices = 0;
    const uint64_t digest = revert_in_slices(_i == 0, 0, &slices);

    ck_assert_uint_eq(revert_in_slices(_i == 0, 1, &slices), digest);
    ck_assert_uint_eq(revert_in_slices(_i == 0, UINT32_MAX, &slices), digest);
    ck_assert_uint_eq(slices, 3);
}
END_TEST

/* The snapshot begins after slice number _i. It reads tree nodes that the revert has already replaced, and that the
 * previous snapshot could not reach. */
START_TEST(snapshot_that_begins_between_slices_keeps_its_state)
{
    struct sm_result result;
    struct rk_buf encoded;

    (void)sm_publish_pinned(replica.sm);
    put_large(12);
    (void)sm_reclaim(replica.sm, sm_publish(replica.sm).version, UINT32_MAX);
    const uint64_t digest = sm_digest_now(replica.sm);
    const struct sm_place place = {.term = 1, .index = replica.index + 1};
    rk_buf_init(&encoded, RK_COMMAND_SIZE_MAX);
    sm_command_encode(
        &(struct sm_command){.type = SM_COMMAND_KV_REVERT, .revert = revert_of(replica.index)},
        &encoded);
    for (int i = 0; i < _i; i++) {
        ck_assert(sm_apply_slice(replica.sm, &place, rk_buf_bytes(&encoded)));
    }
    const struct sm_root snapshot = sm_publish_pinned(replica.sm);
    ck_assert_int_eq(sm_apply(replica.sm, &place, rk_buf_bytes(&encoded), &result), RK_OK);
    const uint64_t memory = sm_memory(replica.sm);
    (void)sm_reclaim_unpinned(replica.sm, sm_publish(replica.sm).version, UINT32_MAX);
    ck_assert_uint_eq(sm_memory(replica.sm), memory);
    ck_assert_uint_eq(sm_digest(&snapshot), digest);
    sm_result_done(&result);
    rk_buf_done(&encoded);
}
END_TEST

/* -- batches -- */

static struct sm_command batch_plan(struct rk_buf *changes)
{
    const struct sm_root root = view_of(&replica);
    struct sm_command command = {.type = SM_COMMAND_KV_REVERT_BATCH,
                                 .revert = revert_of(replica.index)};
    struct sm_revert_change change;
    struct sm_revert_plan plan;

    rk_buf_init(changes, SM_REVERT_BATCH_SIZE_MAX);
    ck_assert_int_eq(sm_revert_plan_init(&plan, &root, &command.revert), SM_VERSIONS_AVAILABLE);
    while (sm_revert_plan_next(&plan, &change)) {
        sm_revert_change_encode(&change, changes);
    }
    command.revert.changes = rk_buf_bytes(changes);
    return command;
}

START_TEST(batch_needs_no_history_and_is_recorded_as_a_revert)
{
    struct rk_buf changes;
    struct rk_buf encoded;
    struct sm_version version;

    operate(SM_KV_DELETE, keys[_i]);
    put("app/new", "bad");
    const struct sm_command batch = batch_plan(&changes);
    replica_enable(&replica, false);
    replica_enable(&replica, true);
    struct sm_root root = view_of(&replica);
    rk_buf_init(&encoded, RK_COMMAND_SIZE_MAX);
    sm_command_encode(&batch, &encoded);
    ck_assert_int_eq(sm_size_balance(&root, rk_buf_bytes(&encoded)).bytes[SM_USAGE_DATA], 1);

    for (int attempt = 0; attempt < 2; attempt++) {
        ck_assert_int_eq(replica_apply(&replica, &batch, "undo"), SM_DONE);
        expect_values(0, "good", "good");
        ck_assert(!holds("app/new", "bad"));
    }
    root = view_of(&replica);
    ck_assert_uint_eq(sm_versions_log(&root,
                                      &(struct sm_versions_query){.scope.key = bytes_of(keys[_i])},
                                      &version, 1),
                      1);
    ck_assert(version.cause == SM_CAUSE_REVERT && version.index == replica.index - 1);
    rk_buf_done(&encoded);
    rk_buf_done(&changes);
}
END_TEST

START_TEST(batch_leaves_later_writes_alone)
{
    const int deciding = _i % KEYS_COUNT;
    const int kind = _i / KEYS_COUNT;
    struct rk_buf changes;
    const struct sm_command batch = batch_plan(&changes);

    if (kind == 0) {
        put(keys[deciding], "theirs");
    } else {
        operate(SM_KV_DELETE, keys[deciding]);
    }
    ck_assert_int_eq(replica_apply(&replica, &batch, ""), SM_DONE);
    for (int i = 0; i < KEYS_COUNT; i++) {
        ck_assert(holds(keys[i], "good") == (i != deciding));
    }
    rk_buf_done(&changes);
}
END_TEST

START_TEST(current_values_count_towards_the_limit_of_a_batch)
{
    struct rk_buf changes;

    put_large(SM_REVERT_BATCH_BYTES_MAX / sizeof(zeros));
    const struct sm_command batch = batch_plan(&changes);
    ck_assert_int_eq(replica_apply(&replica, &batch, ""), SM_RESULT_TOO_LARGE);
    expect_values(0, "bad", "bad");
    operate(SM_KV_DELETE, "app/b0");
    ck_assert_int_eq(replica_apply(&replica, &batch, ""), SM_DONE);
    rk_buf_done(&changes);
}
END_TEST

START_TEST(batch_is_rejected_after_a_restore)
{
    struct rk_buf changes;
    const struct sm_command batch = batch_plan(&changes);

    replica_restore(&replica, &replica);
    ck_assert_int_eq(replica_apply(&replica, &batch, ""), SM_STALE_INDEX);
    rk_buf_done(&changes);
}
END_TEST

/* A token is authorized for the prefix, so no change may leave it. */
START_TEST(batch_has_distinct_keys_of_its_prefix)
{
    static const char *const batches[][KEYS_COUNT] = {{"ap/a", "app/b", "app/c"},
                                                      {"app/a", "app/b", "app2/c"},
                                                      {"app/a", "app/a", "app/c"},
                                                      {"app/a", "app/c", "app/b"}};
    struct sm_command_revert command = revert_of(1);
    struct rk_buf changes;

    rk_buf_init(&changes, SM_REVERT_BATCH_SIZE_MAX);
    for (uint32_t i = 0; i < KEYS_COUNT; i++) {
        sm_revert_change_encode(
            &(struct sm_revert_change){.action = SM_REVERT_DELETE, .key = bytes_of(batches[_i][i])},
            &changes);
    }
    command.changes = rk_buf_bytes(&changes);
    ck_assert(!sm_revert_batch_is_legal(&command));
    rk_buf_done(&changes);
}
END_TEST

/* -- erased keys -- */

START_TEST(erased_key_is_skipped_and_listed)
{
    char expected[16];

    forget(keys[_i]);
    replica_reload(&replica);
    (void)snprintf(expected, sizeof(expected), "%s ", keys[_i]);
    ck_assert_str_eq(skipped(), expected);
    ck_assert_int_eq(revert(replica.index), SM_DONE);
    expect_values(_i, "bad", "good");
}
END_TEST

/* The only remaining record says that the key was created after the target index. */
START_TEST(erased_key_is_not_deleted_on_a_guess)
{
    put("app/secrets/kept", "good");
    put("app/secrets/lost", "good");
    good = replica.index;
    operate(SM_KV_DELETE, "app/secrets/lost");
    operate(SM_KV_DELETE, keys[_i]);
    forget("app/secrets/");
    forget(keys[_i]);
    put("app/secrets/kept", "bad");
    put("app/secrets/lost", "new");
    put(keys[_i], "new");

    ck_assert_ptr_nonnull(strstr(skipped(), " app/secrets/ app/secrets/lost "));
    ck_assert_int_eq(revert(replica.index), SM_DONE);
    ck_assert(holds(keys[_i], "new") && holds("app/secrets/lost", "new") &&
              holds("app/secrets/kept", "good"));
}
END_TEST

START_TEST(erasure_before_the_target_does_not_matter)
{
    struct sm_versions_point point;

    put(keys[0], "good");
    put(keys[2], "good");
    put(keys[1], "good");
    const uint64_t wall_ms = EPOCH_MS + replica.time_ms;
    forget(keys[1]);
    put(keys[1], "bad");
    put(keys[2], "bad");
    forget(keys[2]);

    const struct sm_root root = view_of(&replica);
    const struct sm_versions_scope scope = {.key = bytes_of("app/"), .is_prefix = true};
    ck_assert_int_eq(sm_versions_resolve_time(&root, scope, wall_ms, &point),
                     SM_VERSIONS_AVAILABLE);
    good = point.index;
    ck_assert_str_eq(skipped(), "app/c ");
    ck_assert_int_eq(revert(replica.index), SM_DONE);
    expect_values(2, "bad", "good");
}
END_TEST

START_TEST(erased_folder_cannot_be_reverted)
{
    forget(keys[0]);
    forget("app/");
    ck_assert_int_eq(revert(replica.index), SM_HISTORY_GONE);
}
END_TEST

START_TEST(oldest_of_too_many_erasures_becomes_a_gap)
{
    char key[32];

    forget(keys[1]);
    for (uint32_t i = 0; i < 1023; i++) {
        (void)snprintf(key, sizeof(key), "%s/%u", i % 2 == 0 ? "a" : "z", i);
        put(key, "");
        forget(key);
    }
    ck_assert_str_eq(skipped(), "app/b ");
    put("other", "");
    forget("other");
    ck_assert_int_eq(revert(replica.index), SM_HISTORY_GONE);
}
END_TEST

TEST_SUITE(revert)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, write_to_any_key_after_the_plan_fails_the_revert, 0, KEYS_COUNT);
    tcase_add_loop_test(tcase, deletion_of_any_key_after_the_plan_fails_the_revert, 0, KEYS_COUNT);
    tcase_add_loop_test(tcase, unrecorded_write_after_the_plan_fails_the_revert, 0, 3 * KEYS_COUNT);
    tcase_add_loop_test(tcase, lock_that_the_plan_skips_may_change_hands, 0, KEYS_COUNT);
    tcase_add_test(tcase, lower_level_keeps_its_rules);
    tcase_add_loop_test(tcase, slices_are_invisible_and_do_not_change_the_result, 0, 2);
    tcase_add_loop_test(tcase, snapshot_that_begins_between_slices_keeps_its_state, 0, 3);
    tcase_add_test(tcase, current_values_count_towards_the_limit_of_a_batch);
    tcase_add_loop_test(tcase, batch_needs_no_history_and_is_recorded_as_a_revert, 0, KEYS_COUNT);
    tcase_add_loop_test(tcase, batch_leaves_later_writes_alone, 0, 2 * KEYS_COUNT);
    tcase_add_test(tcase, batch_is_rejected_after_a_restore);
    tcase_add_loop_test(tcase, batch_has_distinct_keys_of_its_prefix, 0, 4);
    tcase_add_loop_test(tcase, erased_key_is_skipped_and_listed, 0, KEYS_COUNT);
    tcase_add_loop_test(tcase, erased_key_is_not_deleted_on_a_guess, 0, KEYS_COUNT);
    tcase_add_test(tcase, erasure_before_the_target_does_not_matter);
    tcase_add_test(tcase, erased_folder_cannot_be_reverted);
    tcase_add_test(tcase, oldest_of_too_many_erasures_becomes_a_gap);
}
