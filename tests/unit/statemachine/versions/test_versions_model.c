/* Random commands under small limits, compared with a model that keeps every state. A second replica is reloaded
 * from its snapshots and must keep the same digest. */
#include <stdio.h>

#include "base/prng.h"
#include "support/run.h"
#include "versions_fixture.h"

enum { KEYS = 48, STEPS = 1500, INDEXES = 2 * STEPS, SEEDS = 12, LOG_MAX = 1024 };

struct state {
    bool exists;
    bool is_plain; /* neither a lock key nor a TTL key */
    uint64_t hash; /* hash of everything that a reader sees */
    uint64_t value_hash;
};

static const char *const prefixes[] = {"", "a", "a/", "a/1", "a2/", "b/x/", "b/", "c-"};
enum { PREFIXES = sizeof(prefixes) / sizeof(prefixes[0]) };
static const struct rk_uuid session = {{1}};

static struct rk_prng prng;
static struct replica replica;
static struct replica twin;
static char names[KEYS][16];
static struct state states[INDEXES][KEYS];
static uint64_t times_ms[INDEXES];
static bool includes_all;
static uint32_t available_count;
static uint32_t gone_count;

static uint32_t below(uint64_t bound)
{
    return (uint32_t)rk_prng_below(&prng, bound);
}

static uint64_t hash_value(struct rk_bytes value, uint64_t flags)
{
    return omap_entry_hash(&(struct omap_entry){.value = value, .flags = flags});
}

static struct state state_of(const struct sm_kv_entry *entry)
{
    const struct omap_entry all = {.key = entry->key,
                                   .value = entry->value,
                                   .flags = entry->flags + 100 * entry->ttl_ms +
                                            (entry->is_locked ? 10U : 0U) + entry->session.bytes[0],
                                   .create_index = entry->create_index,
                                   .modify_index = entry->modify_index,
                                   .lock_index = entry->lock_index};

    return (struct state){.exists = true,
                          .is_plain = entry->ttl_ms == 0 && entry->lock_index == 0,
                          .hash = omap_entry_hash(&all),
                          .value_hash = hash_value(entry->value, entry->flags)};
}

static void remember(void)
{
    const struct sm_root root = view_of(&replica);
    struct sm_kv_entry entry;

    quick_assert(replica.index < INDEXES);
    for (uint32_t i = 0; i < KEYS; i++) {
        states[replica.index][i] =
            sm_kv_get(&root, bytes_of(names[i]), &entry) ? state_of(&entry) : (struct state){0};
    }
    times_ms[replica.index] = EPOCH_MS + replica.time_ms;
}

static uint32_t number_of(struct rk_bytes key)
{
    uint32_t i = 0;

    while (i < KEYS && omap_bytes_compare(key, bytes_of(names[i])) != 0) {
        i++;
    }
    return i;
}

static bool is_in(struct sm_versions_scope scope, uint32_t i)
{
    return scope.is_prefix ? rk_bytes_has_prefix(bytes_of(names[i]), scope.key)
                           : number_of(scope.key) == i;
}

/* -- commands -- */

static struct rk_bytes random_key(void)
{
    return bytes_of(names[below(3) == 0 ? below(3) : below(KEYS)]);
}

static struct sm_versions_scope random_scope(void)
{
    return below(3) == 0 ? (struct sm_versions_scope){random_key(), false}
                         : (struct sm_versions_scope){bytes_of(prefixes[below(PREFIXES)]), true};
}

static struct rk_bytes random_value(void)
{
    static uint8_t text[1024];

    for (uint32_t i = 0; i < sizeof(text) && text[sizeof(text) - 1] == 0; i++) {
        text[i] = (uint8_t)(1 + i % 251);
    }
    return (struct rk_bytes){.data = &text[below(20)], .size = below(8) == 0 ? 900 : below(4)};
}

static raft_index random_index(void)
{
    const uint32_t back = below(below(4) == 0 ? 300 : 20);

    return back < replica.index ? replica.index - back : 1;
}

static enum sm_reason apply(const struct sm_command *command)
{
    const char *message = sm_command_changes_keys(command->type) && below(4) > 0 ? "m" : NULL;

    (void)replica_apply(&twin, command, message);
    const enum sm_reason reason = replica_apply(&replica, command, message);
    remember();
    return reason;
}

static struct sm_kv_op random_op(void)
{
    static const enum sm_kv_verb verbs[] = {SM_KV_SET, SM_KV_SET, SM_KV_SET, SM_KV_DELETE};
    struct sm_kv_op op = {.verb = verbs[below(4)], .key = random_key(), .value = random_value()};

    if (below(60) == 0) {
        op = (struct sm_kv_op){.verb = SM_KV_DELETE_TREE, .key = random_scope().key};
    } else if (below(40) == 0) {
        op.verb = SM_KV_LOCK;
        op.has_session = true;
        op.session = session;
    }
    return op;
}

static void transact(void)
{
    struct sm_command command = {.type = SM_COMMAND_TXN, .txn.count = 1 + below(40)};
    struct rk_buf ops;

    rk_buf_init(&ops, RK_COMMAND_SIZE_MAX);
    for (uint32_t i = 0; i < command.txn.count; i++) {
        const struct sm_kv_op op = random_op();
        sm_kv_op_append(&op, &ops);
    }
    command.txn.ops = rk_buf_bytes(&ops);
    (void)apply(&command);
    rk_buf_done(&ops);
}

static void revert(void)
{
    const struct sm_versions_scope scope = random_scope();
    const raft_index to = random_index();
    const struct sm_command command = {
        .type = SM_COMMAND_KV_REVERT,
        .revert = {
            .key = scope.key, .is_prefix = scope.is_prefix, .to = to, .guard = replica.index}};
    const bool is_done = apply(&command) == SM_DONE;

    for (uint32_t i = 0; i < KEYS; i++) {
        const struct state *before = &states[replica.index - 1][i];
        const struct state *now = &states[replica.index][i];
        const struct state *then = &states[to][i];
        if (!is_done || !is_in(scope, i)) {
            quick_assert(now->hash == before->hash);
        } else if ((!before->exists || before->is_plain) && (!then->exists || then->is_plain)) {
            quick_assert(now->exists == then->exists && now->value_hash == then->value_hash);
        }
    }
}

static void end_and_create_session(void)
{
    const struct session_record record = {
        .node = bytes_of("n1"), .behavior = below(2) == 0 ? SESSION_DELETE : SESSION_RELEASE};

    (void)apply(&(struct sm_command){.type = SM_COMMAND_SESSION_DESTROY, .session.id = session});
    (void)apply(&(struct sm_command){.type = SM_COMMAND_SESSION_CREATE,
                                     .session = {.id = session, .record = record}});
}

static void expire(void)
{
    const struct sm_place now = {.term = 1, .time_ms = replica.time_ms};
    struct sm_command command;
    struct rk_buf items;

    rk_buf_init(&items, RK_COMMAND_SIZE_MAX);
    if (sm_find_expired(replica.sm, &now, &items, &command)) {
        (void)apply(&command);
    }
    rk_buf_done(&items);
}

static void configure(void)
{
    static const uint64_t versions[] = {0, 0, 2, 5, 20};
    const struct sm_command_versions_config config = {.fields = SM_VERSIONS_FIELDS_ALL,
                                                      .is_enabled = true,
                                                      .includes_locks = includes_all,
                                                      .includes_ttl = includes_all,
                                                      .max_size = (uint64_t)SM_VERSIONS_SIZE_MIN
                                                                  << below(3),
                                                      .max_versions = versions[below(5)],
                                                      .max_age_ms = below(3) == 0 ? 1000 : 0};

    replica_configure(&replica, config);
    replica_configure(&twin, config);
    remember();
}

static void administer(void)
{
    const struct sm_versions_scope scope = random_scope();
    const uint32_t choice = below(20);

    if (choice < 3) {
        configure();
    } else if (choice < 6) {
        (void)apply(&(struct sm_command){.type = SM_COMMAND_KV_FORGET,
                                         .forget = {scope.key, scope.is_prefix}});
    } else if (choice < 12) {
        replica_trim(&replica, SM_VERSIONS_SIZE_MAX);
        replica_trim(&twin, SM_VERSIONS_SIZE_MAX);
    } else if (choice < 19) {
        replica_reload(&twin);
    } else {
        replica_restore(&twin, &replica);
        replica_restore(&replica, &replica);
    }
    remember();
}

static void write_something(void)
{
    const uint32_t choice = below(100);
    struct sm_command command = {
        .type = SM_COMMAND_KV_PUT,
        .put = {.key = random_key(), .value = random_value(), .flags = below(2)}};

    if (choice < 6) {
        command.type = SM_COMMAND_KV_PUT_TTL;
        command.put.ttl_ms = 100;
    } else if (choice < 20) {
        command = (struct sm_command){.type = SM_COMMAND_KV_DELETE, .delete.key = random_key()};
    } else if (choice < 22) {
        command = (struct sm_command){.type = SM_COMMAND_KV_DELETE_PREFIX,
                                      .delete_prefix.prefix = random_scope().key};
    } else if (choice < 28) {
        command = (struct sm_command){.type = SM_COMMAND_KV_RENAME, .rename.key = random_key()};
        command.rename.new_key = random_key();
    } else if (choice < 36) {
        command = (struct sm_command){.type = SM_COMMAND_KV_OP,
                                      .op = {.verb = choice < 32 ? SM_KV_LOCK : SM_KV_UNLOCK,
                                             .key = random_key(),
                                             .has_session = true,
                                             .session = session}};
    }
    (void)apply(&command);
}

static void step(void)
{
    static void (*const rare[])(void) = {
        transact, transact, revert, expire, end_and_create_session, administer};
    const uint32_t choice = below(24);

    if (choice < sizeof(rare) / sizeof(rare[0])) {
        rare[choice]();
    } else {
        write_something();
    }
}

/* -- checks -- */

/* Reading at `index` must give the state after `expected`, except that it may omit excluded keys. */
static void compare(struct sm_versions_scope scope, raft_index index, raft_index expected)
{
    const struct sm_root root = view_of(&replica);
    struct state seen[KEYS + 1] = {{0}};
    struct sm_versions_cursor cursor;
    struct sm_kv_entry entry;

    sm_versions_cursor_init(&cursor, &root, scope.key, index);
    for (enum sm_versions_step result = SM_VERSIONS_SKIPPED;
         scope.is_prefix && result != SM_VERSIONS_END;) {
        result = sm_versions_cursor_next(&cursor, &entry);
        if (result == SM_VERSIONS_FOUND) {
            quick_assert(!seen[number_of(entry.key)].exists);
            seen[number_of(entry.key)] = state_of(&entry);
        }
    }
    if (!scope.is_prefix && sm_versions_get(&root, scope.key, index, &entry)) {
        seen[number_of(entry.key)] = state_of(&entry);
    }
    for (uint32_t i = 0; i < KEYS; i++) {
        const struct state *then = &states[expected][i];
        if (seen[i].exists || (is_in(scope, i) && (includes_all || then->is_plain))) {
            quick_assert(is_in(scope, i) && seen[i].hash == then->hash);
        }
    }
}

static void check_reads(void)
{
    const struct sm_root root = view_of(&replica);
    const struct sm_versions_scope scope = random_scope();
    const raft_index index = random_index();
    struct sm_versions_point point;
    const enum sm_versions_status status = sm_versions_check(&root, scope, index, &point);

    if (status == SM_VERSIONS_AVAILABLE) {
        available_count++;
        compare(scope, index, index);
    } else if (status == SM_VERSIONS_GONE) {
        gone_count++;
        quick_assert(point.index > index);
        const enum sm_versions_status oldest = sm_versions_check(&root, scope, point.index, &point);
        quick_assert(oldest == SM_VERSIONS_AVAILABLE || oldest == SM_VERSIONS_EXCLUDED);
    } else {
        quick_assert(status == SM_VERSIONS_EXCLUDED && !includes_all);
    }
    if (times_ms[index] != 0 &&
        sm_versions_resolve_time(&root, scope, times_ms[index] + 5, &point) ==
            SM_VERSIONS_AVAILABLE &&
        (includes_all || point.index <= index)) {
        compare(scope, point.index, index);
    }
}

static void check_log(void)
{
    static struct sm_version all[LOG_MAX];
    const struct sm_root root = view_of(&replica);
    struct sm_versions_query query = {.scope = random_scope(),
                                      .since_index = below(2) == 0 ? 0 : random_index()};
    const uint32_t count = sm_versions_log(&root, &query, all, LOG_MAX);
    struct sm_version page[7];
    uint32_t paged = 0;

    for (uint32_t i = 0; i < count; i++) {
        const struct sm_version *version = &all[i];
        const uint32_t key = number_of(version->key);
        quick_assert(i == 0 || version->position <= all[i - 1].position);
        quick_assert(query.since_index == 0 || version->index > query.since_index);
        if (version->index != 0 && version->has_value && key < KEYS) {
            quick_assert(states[version->index][key].value_hash ==
                         hash_value(version->value, version->flags));
        }
        quick_assert(version->index == 0 || version->cause == SM_CAUSE_NONE ||
                     version->wall_ms == times_ms[version->index]);
    }
    for (uint32_t size = sm_versions_log(&root, &query, page, 7); size > 0;
         size = sm_versions_log(&root, &query, page, 7)) {
        for (uint32_t i = 0; i < size; i++, paged++) {
            quick_assert(paged < count && page[i].position == all[paged].position &&
                         omap_bytes_compare(page[i].key, all[paged].key) == 0);
        }
        query.after_position = page[size - 1].position;
        query.after_key = page[size - 1].key;
    }
    quick_assert(paged == count);
}

START_TEST(reads_at_an_index_match_the_model)
{
    static const char *const folders[] = {"a/", "a/1", "a2/", "b/x/", "b/", "c-"};

    rk_prng_seed(&prng, (uint64_t)_i + 1);
    includes_all = _i % 2 == 0;
    memset(states, 0, sizeof(states));
    memset(times_ms, 0, sizeof(times_ms));
    for (uint32_t i = 0; i < KEYS; i++) {
        (void)snprintf(names[i], sizeof(names[i]), "%s%c", folders[i % 6], 'a' + i / 6);
    }
    (void)snprintf(names[1], sizeof(names[1]), "a/"); /* a key that is also a prefix */
    replica = replica_new();
    twin = replica_new();
    configure();
    for (uint32_t i = 0; i < STEPS; i++) {
        step();
        const struct sm_root root = view_of(&replica);
        const struct sm_versions_usage usage = sm_versions_usage(&root);
        quick_assert(usage.size <= usage.limit);
        quick_assert(sm_digest_now(replica.sm) == sm_digest_now(twin.sm));
        check_reads();
        check_reads();
        if (i % 16 == 0) {
            check_log();
        }
    }
    ck_assert_uint_gt(available_count, STEPS / 2);
    ck_assert_uint_gt(gone_count, STEPS / 10);

    /* Forgetting all records must also remove their shared authors and eviction markers. */
    (void)apply(&(struct sm_command){.type = SM_COMMAND_KV_FORGET, .forget.is_prefix = true});
    const struct sm_root root = view_of(&replica);
    ck_assert_uint_eq(omap_prefix_total(root.versions.notes, bytes_of("a")).count, 0);
    ck_assert_uint_eq(omap_prefix_total(root.versions.notes, bytes_of("f")).count, 0);
    sm_free(replica.sm);
    sm_free(twin.sm);
}
END_TEST

TEST_SUITE(versions_model)
{
    tcase_add_loop_test(tcase, reads_at_an_index_match_the_model, 0, SEEDS);
    /* With this seed, a forget adds more to a full history than it removes. */
    tcase_add_loop_test(tcase, reads_at_an_index_match_the_model, 39, 40);
}
